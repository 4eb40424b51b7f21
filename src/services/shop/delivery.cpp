#include "shop/delivery.h"

#include <fmt/format.h>

#include <algorithm>

namespace zef::shop {

WebhookAttempt judge_attempt(const http::TransferResult& outcome) {
  using enum WebhookAttempt::Kind;
  if (!outcome) {
    const http::TransferErrorKind kind = outcome.error().kind;
    const bool unsent = kind == http::TransferErrorKind::never_sent || kind == http::TransferErrorKind::untrusted;
    return {.kind = unsent ? unreachable : rejected, .error = outcome.error().message};
  }
  const int status = outcome->status;
  if (status / 100 == 2) return {};
  const bool is_busy = status == 429 || (status >= 502 && status <= 504);
  return {.kind = status == 410 ? gone : (is_busy ? busy : rejected),
          .retry_after = std::min(outcome->retry_after, retry_after_max),
          .error = fmt::format("status {}{}", status, status / 100 == 3 ? "; redirects are not followed" : "")};
}

void record_attempt(WebhookDelivery& delivery, const WebhookAttempt& attempt, const WebhookRetryPolicy& policy,
                    WallTime now) {
  using enum WebhookAttempt::Kind;
  constexpr std::uint64_t doublings_max = 20;
  delivery.error = attempt.error;
  if (attempt.kind == gone) return;
  if (attempt.kind == unreachable) {
    delivery.next_attempt = now + policy.queue_delay_max;
    return;
  }
  const Duration delay = policy.delay_min * (std::int64_t{1} << std::min(delivery.attempts, doublings_max));
  delivery.next_attempt = now + std::max(std::min(delay, policy.delay_max), attempt.retry_after);
  ++delivery.attempts;
  const bool keeps_position = attempt.kind == busy && delivery.status == DeliveryStatus::pending &&
                              delivery.attempts < policy.busy_attempts_max;
  if (attempt.kind == delivered)
    delivery.status = DeliveryStatus::delivered;
  else if (delivery.attempts >= policy.attempts_max)
    delivery.status = DeliveryStatus::failed;
  else if (!keeps_position)
    delivery.status = DeliveryStatus::retrying;
}

}  // namespace zef::shop
