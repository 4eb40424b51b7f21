#include "gateway/batch_requests.h"

#include <utility>

namespace zef::gateway {

struct BatchRequests::Open {
  Executor& executor;
  Respond respond;  // empty once it has been called
  protocol::EncodedBatch responses{};
  std::size_t missing = 1;  // serve() counts as one
  std::size_t bytes = 0;
  std::optional<Error> error{};
  TimerId timer = TimerId::none;

  Open(Executor& its_executor, Respond its_respond) : executor(its_executor), respond(std::move(its_respond)) {}
  Open(const Open&) = delete;
  Open& operator=(const Open&) = delete;
  ~Open() { executor.cancel(timer); }

  void finish() {
    Respond once = std::exchange(respond, nullptr);
    if (!once) return;
    if (error && bytes == 0) return once(std::unexpected(std::move(*error)));
    once(std::move(responses));
  }
};

void BatchRequests::serve(const std::string& peer, protocol::EncodedBatch queries, Respond respond) {
  const auto batch = std::make_shared<Open>(executor_, std::move(respond));
  batch->responses.items.resize(queries.items.size());
  for (std::size_t i = 0; i < queries.items.size(); ++i) {
    if (!protocol::may_share_request(queries.items[i])) continue;
    ++batch->missing;
    scope_.spawn(collect(batch, i, ask_(peer, std::move(queries.items[i]))));
  }
  if (--batch->missing == 0) batch->finish();
}

Task<> BatchRequests::collect(std::shared_ptr<Open> batch, std::size_t position, Task<Result<Bytes>> asking) {
  Result<Bytes> response = co_await std::move(asking);
  if (!batch->respond) co_return;
  if (!response) {
    batch->error = std::move(response.error());
  } else if (batch->bytes + response->size() <= response_bytes_max) {
    batch->bytes += response->size();
    batch->responses.items[position] = std::move(*response);
  }
  if (--batch->missing == 0) co_return batch->finish();
  if (batch->bytes > 0 && batch->timer == TimerId::none)
    batch->timer = executor_.after(straggler_time, [open = batch.get()] { open->finish(); });
}

}  // namespace zef::gateway
