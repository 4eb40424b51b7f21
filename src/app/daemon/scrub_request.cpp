#include "daemon/scrub_request.h"

#include "store/errors.h"
#include "store/watched_store.h"

namespace zef::daemon {
namespace {

constexpr const char* scrub_request_key = "scrub-request";

}  // namespace

Task<Result<void>> request_scrub(store::ObjectStore& store) {
  const auto put = co_await store.put_if_absent(scrub_request_key, store::content(to_bytes("1")));
  if (!put) co_return std::unexpected(store::to_error(put.error()));
  co_return Result<void>{};
}

Task<> serve_scrub_requests(Executor& executor, store::ObjectStore& store, std::function<void()> scrub) {
  for (;;) {
    co_await sleep_for(executor, store::WatchedStore::look_every);  // this read then replaces an idle store's test
    const auto request = co_await store.get(scrub_request_key);
    if (request && *request && co_await store.del(scrub_request_key)) scrub();
  }
}

}  // namespace zef::daemon
