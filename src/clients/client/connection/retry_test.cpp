#include <gtest/gtest.h>

#include "client/testing/local_network.h"

namespace zef::client::testing {
namespace {

struct QueryRetries : ::testing::Test {
  LocalNetwork net;
  std::unique_ptr<QuorumDriver> driver = net.driver();
  std::vector<MonotonicTime> refusals;

  void refuse(std::size_t validator, const Refusal& refusal, Duration time) {
    net[validator].intercept([=, this, until = net.executor.now() + time](const Query&) -> std::optional<Answer> {
      if (net.executor.now() >= until) return std::nullopt;
      refusals.push_back(net.executor.now());
      return Refused{refusal};
    });
  }
};

TEST_F(QueryRetries, a_payment_outlasts_a_cold_start_of_all_validators) {
  for (std::size_t i = 0; i < 4; ++i) refuse(i, Unavailable{}, std::chrono::seconds(20));
  const auto wallet = net.account(*driver, 0);
  EXPECT_TRUE(net.run(wallet->transfer(to(Uid::genesis(1), 5))));
  EXPECT_LT(refusals.size(), 4U * 35);
}

TEST_F(QueryRetries, honour_the_stated_delay_and_return_the_last_refusal_at_the_deadline) {
  refuse(0, Overloaded{2000}, std::chrono::hours(1));
  const auto page = net.run(driver->validator(0).received(Uid::genesis(0), 0, 1, std::chrono::seconds(5)));
  ASSERT_FALSE(page);
  EXPECT_EQ(std::get<Refusal>(page.error()), Refusal(Overloaded{2000}));
  ASSERT_EQ(refusals.size(), 3U);
  EXPECT_GE(refusals[1] - refusals[0], std::chrono::seconds(2));
}

// The protocol specifies the prefix, so the test spells it out.
TEST_F(QueryRetries, do_not_repeat_a_query_whose_url_leads_to_no_gateway) {
  const Refusal refusal = Unavailable{"no gateway: the URL is wrong"};
  refuse(0, refusal, std::chrono::hours(1));
  const auto page = net.run(driver->validator(0).received(Uid::genesis(0), 0, 1, std::chrono::seconds(5)));
  ASSERT_FALSE(page);
  EXPECT_EQ(std::get<Refusal>(page.error()), refusal);
  EXPECT_EQ(refusals.size(), 1U);
}

TEST_F(QueryRetries, repeat_a_query_whose_refusal_only_contains_that_prefix) {
  refuse(0, Unavailable{"the proxy has no gateway: it is starting"}, std::chrono::hours(1));
  EXPECT_FALSE(net.run(driver->validator(0).received(Uid::genesis(0), 0, 1, std::chrono::seconds(5))));
  EXPECT_GT(refusals.size(), 1U);
}

TEST_F(QueryRetries, stop_once_a_read_has_its_quorum) {
  refuse(0, Overloaded{100}, std::chrono::hours(1));
  ASSERT_TRUE(net.run(driver->query_account(Uid::genesis(0))));
  const std::size_t before = refusals.size();
  net.executor.advance(std::chrono::seconds(20));
  EXPECT_EQ(refusals.size(), before);
}

struct FirstContact : QueryRetries {
  // One validator more than the committee tolerates refuses connections.
  void lose_quorum_for(Duration time) {
    for (std::size_t i = 0; i < 2; ++i) net.set_away(i, true);
    net.executor.after(time, [this] { net.set_away(0, false); });
  }
};

TEST_F(FirstContact, a_payment_outlasts_a_restart) {
  lose_quorum_for(std::chrono::milliseconds(900));
  const auto wallet = net.account(*driver, 0);
  EXPECT_TRUE(net.run(wallet->transfer(to(Uid::genesis(1), 5))));
}

TEST_F(FirstContact, a_read_outlasts_a_restart) {
  lose_quorum_for(std::chrono::milliseconds(900));
  EXPECT_TRUE(net.run(driver->query_account(Uid::genesis(0))));
}

TEST_F(FirstContact, a_query_for_epochs_outlasts_a_restart) {
  lose_quorum_for(std::chrono::milliseconds(900));
  EXPECT_TRUE(net.run(driver->learn_epochs(driver->options().query_time_max)));
}

TEST_F(FirstContact, a_read_fails_soon_if_the_quorum_stays_down) {
  lose_quorum_for(std::chrono::hours(1));
  const MonotonicTime began = net.executor.now();
  const auto summary = net.run(driver->query_account(Uid::genesis(0)));
  ASSERT_FALSE(summary);
  EXPECT_EQ(summary.error().kind, FailureKind::unavailable);
  EXPECT_LT(net.executor.now() - began, std::chrono::seconds(2));
}

TEST_F(FirstContact, does_not_wait_for_a_minority) {
  net.set_away(0, true);
  const MonotonicTime began = net.executor.now();
  EXPECT_TRUE(net.run(driver->query_account(Uid::genesis(0))));
  EXPECT_LT(net.executor.now() - began, driver->options().agreed_time);
}

}  // namespace
}  // namespace zef::client::testing
