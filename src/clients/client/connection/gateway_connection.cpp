#include "client/connection/gateway_connection.h"

#include <fmt/core.h>

#include "base/task.h"
#include "client/connection/relayed_end.h"
#include "client/connection/retry.h"
#include "client/connection/transport.h"
#include "http/client.h"
#include "net/rpc_frame.h"
#include "protocol/batch_request.h"
#include "protocol/refusal_prefixes.h"

namespace zef::client {
namespace {

constexpr const char* binary = "application/octet-stream";
constexpr std::uint32_t retry_after_ms = 500;
constexpr Duration retry_after_max = std::chrono::minutes(1);
// Without batch requests: briefly after one has failed, as a proxy may block them, and long after one was refused.
constexpr Duration batch_pause_min = std::chrono::seconds(5);
constexpr Duration batch_pause_max = std::chrono::minutes(10);
constexpr std::size_t open_queries_max = 16384;

struct Call {
  std::uint64_t id = 0;
  std::shared_ptr<const Bytes> query;
};

template <class Kind>
bool is_query(const Call& call) {
  static const std::size_t index = protocol::Query(std::in_place_type<Kind>).index();
  return call.query->front() == index;
}

bool is_binary(const http::Response& response) { return response.header("content-type").starts_with(binary); }
bool is_transient_status(int status) { return status == 408 || status == 429 || status >= 500; }

class HttpEnd final : public RelayedEnd {
 public:
  HttpEnd(Executor& executor, const net::Limits& limits, const net::Address& address,
          std::unique_ptr<http::Client> http)
      : RelayedEnd(executor, limits, address), http_(std::move(http)) {}

  void send(ByteView frame) override {
    const auto sent = net::read_rpc_frame(frame);
    if (!sent || ended()) return;
    if (executor().now() < paused_until_) return refuse(sent->request_id, pause_reason_);
    if (queries_ >= open_queries_max || bytes_ + frame.size() > limits().queued_bytes_max)
      return refuse(sent->request_id, protocol::Overloaded{retry_after_ms});
    ++queries_;
    bytes_ += sent->body.size();
    Call call{sent->request_id, std::make_shared<const Bytes>(to_bytes(sent->body))};
    if (!protocol::may_share_request(sent->body) || executor().now() < batches_from_)
      return posts_.spawn(post_alone(std::move(call)));
    waiting_.push_back(std::move(call));
    if (waiting_.size() == 1) executor().at_turn_end(if_alive([this] { flush(); }));
  }
  [[nodiscard]] std::uint64_t queued_bytes() const override { return bytes_; }

 private:
  void tell_other_of_end() override {}

  void flush() {
    const std::vector<Call> waiting = std::exchange(waiting_, {});
    for (std::span<const Call> rest = waiting; !rest.empty() && !ended();) {
      std::size_t count = std::min(rest.size(), protocol::batch_request_queries_max);
      // In a request of its own, an attempt could overtake the certificate that it follows.
      if (count < rest.size() && is_query<protocol::SubmitProof>(rest[count - 1]) &&
          is_query<protocol::SubmitAttempt>(rest[count]))
        --count;
      const auto calls = rest.first(count);
      posts_.spawn(count == 1 ? post_alone(calls.front()) : post_together({calls.begin(), calls.end()}));
      rest = rest.subspan(count);
    }
  }

  Task<http::TransferResult> post(const char* path, std::shared_ptr<const Bytes> body) {
    const http::Request request{.method = http::Method::post,
                                .url = peer() + path,
                                .headers = {{"Content-Type", binary}, {"Accept", binary}},
                                .body = std::move(body),
                                .total_timeout = cold_start_time_max};
    const MonotonicTime began = executor().now();
    http::TransferResult outcome = co_await http_->send(request);
    // The server may have closed an idle connection at the moment when it was used again.
    if (!outcome && outcome.error().kind == http::TransferErrorKind::unknown &&
        executor().now() - began < resume_time_max)
      outcome = co_await http_->send(request);
    co_return outcome;
  }

  // A gateway sends the validator's response with any status.
  Task<> post_alone(Call call) {
    const http::TransferResult outcome = co_await post("/v1/queries", call.query);
    if (outcome && is_binary(*outcome)) co_return complete(call, outcome->body);
    fail_call(call, outcome);
  }

  Task<> post_together(std::vector<Call> calls) {
    protocol::EncodedBatch batch;
    for (const Call& call : calls) batch.items.push_back(*call.query);
    const http::TransferResult outcome =
        co_await post("/v1/batch", std::make_shared<const Bytes>(codec::encode(batch)));
    const auto responses = codec::decode<protocol::EncodedBatch>(outcome ? ByteView(outcome->body) : ByteView());
    const bool is_batch = responses && is_binary(*outcome) && responses->items.size() == calls.size();
    const bool is_busy = !is_batch && outcome && is_transient_status(outcome->status);
    if (is_batch)
      batch_pause_ = batch_pause_min;
    else
      pause_batches(outcome && !is_busy);
    if (is_busy || (!outcome && outcome.error().kind != http::TransferErrorKind::unknown)) {
      for (const Call& call : calls) fail_call(call, outcome);
      co_return;
    }
    for (std::size_t i = 0; i < calls.size(); ++i) {
      if (is_batch && !responses->items[i].empty())
        complete(calls[i], responses->items[i]);
      else
        posts_.spawn(post_alone(std::move(calls[i])));
    }
  }

  void pause_batches(bool was_refused) {
    if (executor().now() < batches_from_) return;  // requests that were in flight together count once
    batches_from_ = executor().now() + (was_refused ? batch_pause_max : batch_pause_);
    batch_pause_ = std::min(2 * batch_pause_, batch_pause_max);
  }

  // A response comes from the gateway itself, or from a platform in front of it. Until its Retry-After has passed, further
  // queries get the same refusal without a request.
  void fail_call(const Call& call, const http::TransferResult& outcome) {
    if (!outcome) {
      const auto& [kind, message] = outcome.error();
      if (kind == http::TransferErrorKind::never_sent) return end({ErrorKind::unavailable, message});
      if (kind == http::TransferErrorKind::untrusted) return end({ErrorKind::refused, message});
      return complete(call, encoded(protocol::Unavailable{message}));
    }
    const protocol::Refusal why = refusal_for(outcome->status);
    const Duration pause = std::min(outcome->retry_after, retry_after_max);
    if (executor().now() + pause > paused_until_) {
      paused_until_ = executor().now() + pause;
      pause_reason_ = why;
    }
    complete(call, encoded(why));
  }
  [[nodiscard]] protocol::Refusal refusal_for(int status) const {
    if (status == 429) return protocol::Overloaded{retry_after_ms};
    std::string text = fmt::format("{} returned HTTP status {}", peer(), status);
    if (is_transient_status(status)) return protocol::Unavailable{std::move(text)};
    const std::string_view advice = status >= 400   ? "; check the URL, and that it needs no login"
                                    : status >= 300 ? "; redirects are not followed, so use the final URL"
                                                    : ", but it is not a gateway; check the URL";
    return protocol::Unavailable{fmt::format("{}{}{}", no_gateway_prefix, text, advice)};
  }

  static Bytes encoded(protocol::Refusal why) {
    return codec::encode(protocol::Answer(protocol::Refused{std::move(why)}));
  }
  void refuse(std::uint64_t id, protocol::Refusal why) { respond(id, encoded(std::move(why))); }
  void complete(const Call& call, ByteView answer) {
    --queries_;
    bytes_ -= call.query->size();
    respond(call.id, answer);
  }
  void respond(std::uint64_t id, ByteView answer) {
    Bytes frame;
    net::write_rpc_frame(frame, id, answer);
    receive(frame);
  }

  std::unique_ptr<http::Client> http_;
  MonotonicTime paused_until_ = MonotonicTime::min();
  protocol::Refusal pause_reason_;
  MonotonicTime batches_from_ = MonotonicTime::min();
  Duration batch_pause_ = batch_pause_min;
  std::vector<Call> waiting_;  // for the next batch request
  std::size_t queries_ = 0;    // without a response
  std::uint64_t bytes_ = 0;    // of those
  TaskScope posts_;            // last: its tasks use everything above
};

}  // namespace

Result<std::unique_ptr<net::Connection>> connect_to_gateway(Executor& executor, const net::Address& address,
                                                            const net::Limits& limits) {
  ZEF_TRY_ASSIGN(auto& http, http::Client::make(executor, {.ca_file = {},
                                                           .connect_timeout = limits.connect_time_max,
                                                           .total_timeout = std::chrono::seconds(45),
                                                           .body_max = limits.frame_bytes_max - net::request_id_bytes,
                                                           .external_url = address.host,
                                                           .also_system_cas = false,
                                                           .public_only = limits.public_only}));
  return std::make_unique<net::MemoryConnection>(std::make_shared<HttpEnd>(executor, limits, address, std::move(http)));
}

}  // namespace zef::client
