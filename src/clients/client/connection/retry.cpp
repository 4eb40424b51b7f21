#include "client/connection/retry.h"

#include "base/backoff.h"
#include "base/mutant.h"
#include "protocol/refusal_prefixes.h"

namespace zef::client {
namespace {

// The delay that a transient refusal states. Empty for any other response.
std::optional<Duration> stated_delay(const Result<Bytes>& response) {
  static const std::size_t refused = Answer(std::in_place_type<Refused>).index();
  if (!response || response->empty() || response->front() != refused) return std::nullopt;
  const auto refusal = codec::decode<Refusal>(ByteView(*response).subspan(1));
  if (!refusal || !is_transient(*refusal)) return std::nullopt;
  const auto* unavailable = std::get_if<Unavailable>(&*refusal);
  // A refusal has no field for its cause, so the protocol specifies this prefix.
  if (unavailable != nullptr && unavailable->why.starts_with(no_gateway_prefix)) return std::nullopt;
  return asked_delay(*refusal);
}

}  // namespace

Task<Result<Bytes>> call_with_retries(Executor& executor, net::RpcClient& validator, std::shared_ptr<const Bytes> query,
                                      Duration timeout, Retries retries) {
  const MonotonicTime began = executor.now();
  const auto time_left = [&] { return std::max(timeout, retries.time_max) - (executor.now() - began); };
  Backoff delays(std::chrono::milliseconds(50), std::chrono::seconds(1));
  while (true) {
    auto response = co_await from_callback<Result<Bytes>>([&](auto done) {
      validator.call(*query, std::clamp(time_left(), Duration::zero(), timeout), std::move(done));
    });
    const auto stated = stated_delay(response);
    if (!stated || mutant("queries_not_retried")) co_return response;
    const Duration delay = std::max(delays.take(), *stated);
    if (delay >= time_left()) co_return response;
    co_await sleep_for(executor, delay);
    if (retries.abandoned && retries.abandoned()) co_return response;
  }
}

}  // namespace zef::client
