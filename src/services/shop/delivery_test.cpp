#include "shop/delivery.h"

#include <gtest/gtest.h>

namespace zef::shop {
namespace {

using namespace std::chrono_literals;

class DeliveryTest : public ::testing::Test {
 protected:
  WebhookAttempt respond(int status, Duration retry_after = {}) {
    return record(http::Response{.status = status, .retry_after = retry_after});
  }
  WebhookAttempt record(const http::TransferResult& outcome) {
    WebhookAttempt attempt = judge_attempt(outcome);
    record_attempt(delivery_, attempt, {}, now_);
    return attempt;
  }
  const WallTime now_{1'700'000'000s};
  WebhookDelivery delivery_;
};

TEST_F(DeliveryTest, a_rejected_event_is_set_aside_at_once_and_fails_after_three_days) {
  Duration waited{};
  for (respond(400); delivery_.status == DeliveryStatus::retrying; respond(500))
    waited += delivery_.next_attempt - now_;
  EXPECT_EQ(delivery_.status, DeliveryStatus::failed);
  EXPECT_EQ(std::chrono::round<std::chrono::days>(waited).count(), 3);
}

TEST_F(DeliveryTest, an_event_keeps_its_place_at_a_busy_receiver_for_five_attempts) {
  for (int i = 0; i < 4; ++i) respond(503);
  EXPECT_EQ(delivery_.status, DeliveryStatus::pending);
  respond(503);
  EXPECT_EQ(delivery_.status, DeliveryStatus::retrying);
  respond(204);
  EXPECT_EQ(delivery_.status, DeliveryStatus::delivered);
  EXPECT_EQ(delivery_.error, "");
}

TEST_F(DeliveryTest, an_absent_receiver_uses_no_attempt_but_a_hanging_one_does) {
  EXPECT_EQ(respond(410).kind, WebhookAttempt::Kind::gone);
  record(std::unexpected(http::TransferError{http::TransferErrorKind::never_sent, "refused"}));
  EXPECT_EQ(delivery_.attempts, 0U);
  EXPECT_EQ(delivery_.status, DeliveryStatus::pending);
  record(std::unexpected(http::TransferError{http::TransferErrorKind::unknown, "timeout"}));
  EXPECT_EQ(delivery_.status, DeliveryStatus::retrying);
}

TEST_F(DeliveryTest, retry_after_delays_the_next_attempt_and_is_bounded) {
  respond(500, 120s);
  EXPECT_EQ(delivery_.next_attempt, now_ + 120s);
  EXPECT_EQ(respond(429, 1000h).retry_after, retry_after_max);
}

}  // namespace
}  // namespace zef::shop
