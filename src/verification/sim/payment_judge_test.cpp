// The oracle for payments with a reference, with a planted violation of each promise.
#include "sim/payment_judge.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"

namespace zef::sim {
namespace {

using namespace protocol;
using Report = PaymentJudge::Report;

struct JudgedPayments : ::testing::Test {
  JudgedPayments() { judge.requested("rent"); }

  static Request paying(std::string_view reference, std::uint64_t number) {
    Payment payment{Burn{}, Amount(5), {}};
    payment.memo.assign(reference.begin(), reference.end());
    return {first_epoch, Uid::genesis(0), SequenceNumber(number), {}, Transfer{{payment}}};
  }
  [[nodiscard]] bool is_violated() const { return !journal.violations().empty(); }

  zef::testing::ManualExecutor clock;
  Journal journal{clock, false};
  PaymentJudge judge{Uid::genesis(0), journal};
};

TEST_F(JudgedPayments, sees_a_reference_that_is_paid_twice) {
  judge.executed(paying("rent", 0));
  judge.executed(paying("rent", 0));  // by another validator
  EXPECT_FALSE(is_violated());
  judge.executed(paying("rent", 1));
  EXPECT_TRUE(is_violated());
}

TEST_F(JudgedPayments, sees_an_unreported_payment_that_is_paid_later) {
  judge.reported("rent", Report::unknown);
  EXPECT_FALSE(is_violated());
  judge.executed(paying("rent", 0));
  EXPECT_TRUE(is_violated());
}

TEST_F(JudgedPayments, accepts_an_unreported_payment_that_is_requested_again) {
  judge.reported("rent", Report::unknown);
  judge.requested("rent");
  judge.executed(paying("rent", 0));
  judge.reported("rent", Report::done);
  EXPECT_FALSE(is_violated());
}

TEST_F(JudgedPayments, sees_a_release_that_is_not_pending_before_its_number_is_used) {
  judge.released(paying("rent", 0));
  judge.reported("rent", Report::pending);
  judge.executed(paying("other", 0));
  judge.reported("rent", Report::unknown);
  EXPECT_FALSE(is_violated());
  judge.released(paying("rent", 1));
  judge.reported("rent", Report::unknown);
  EXPECT_TRUE(is_violated());
}

TEST_F(JudgedPayments, sees_a_payment_that_its_wallet_has_forgotten) {
  judge.executed(paying("rent", 0));
  judge.reported("rent", Report::unknown);
  EXPECT_TRUE(is_violated());
}

TEST_F(JudgedPayments, sees_an_unpaid_payment_reported_as_done) {
  judge.reported_done("rent");
  EXPECT_TRUE(is_violated());
}

}  // namespace
}  // namespace zef::sim
