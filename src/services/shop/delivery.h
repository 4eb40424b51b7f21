// The retry policy of webhooks: what a response means, and what becomes of the delivery. Pure; any thread.
#pragma once

#include <string>

#include "http/client.h"
#include "shop/shop_file.h"

namespace zef::shop {

struct WebhookRetryPolicy {
  Duration delay_min = std::chrono::seconds(1);  // doubles with each attempt
  Duration delay_max = std::chrono::minutes(10);
  Duration queue_delay_max = std::chrono::seconds(30);  // while the receiver as a whole is unavailable
  std::uint64_t attempts_max = 440;                     // three days
  std::uint64_t busy_attempts_max = 5;                  // for which an event keeps its place at a busy receiver
};

struct WebhookAttempt {
  enum class Kind {
    delivered,    // 2xx
    rejected,     // any other status, or no response: this event may be the cause
    busy,         // 429, 502, 503, 504
    unreachable,  // nothing was sent
    gone,         // 410
  };
  Kind kind = Kind::delivered;
  Duration retry_after{};
  std::string error{};
};

inline constexpr Duration retry_after_max = std::chrono::hours(24);

[[nodiscard]] WebhookAttempt judge_attempt(const http::TransferResult& outcome);
// An unreachable or gone receiver uses up no attempt, so an outage of any length loses no event.
void record_attempt(WebhookDelivery& delivery, const WebhookAttempt& attempt, const WebhookRetryPolicy& policy,
                    WallTime now);

}  // namespace zef::shop
