// Reads between the adoption of an epoch and its sweep, and beside validators that invent what they report.
#include <gtest/gtest.h>

#include "client/arrivals.h"
#include "client/testing/local_network.h"
#include "migration/sweeper.h"

namespace zef::client::testing {
namespace {

using namespace std::chrono_literals;

struct FreshReads : ::testing::Test {
  LocalNetwork net;
  const Uid saver = Uid::genesis(2);
  const Uid gone = Uid::genesis(4);

  // Each call is a command of its own, which leaves nothing in the background.
  void pay_saver(std::size_t from, std::uint64_t amount) {
    const auto driver = net.driver();
    const auto payer = net.account(*driver, from);
    ASSERT_TRUE(net.run(payer->transfer(to(saver, amount))));
  }
  void close_gone() {
    const auto driver = net.driver();
    ASSERT_TRUE(net.run(net.account(*driver, 4)->close(true)));
  }
  void adopt(const std::vector<std::size_t>& replaced) {
    const ShowEpochs shown{{net.change(replaced)}};
    for (const auto& validator : net.validators) (void)validator->answer(shown);
  }
  Outcome<AccountSummary> read(const Uid& account, Fresh fresh) {
    const auto driver = net.driver();
    return net.run(driver->read_account(account, fresh));
  }
  Duration time_of(const std::function<void()>& work) {
    const MonotonicTime began = net.executor.now();
    work();
    return net.executor.now() - began;
  }
  void expect_nothing_burns(Balance credited) {
    EXPECT_TRUE(read(gone, Fresh::owner).value().closed);
    const auto driver = net.driver();
    const auto owner = net.account(*driver, 2);
    ASSERT_TRUE(net.run(driver->learn_epochs(1s)));
    ASSERT_TRUE(net.run(owner->transfer(to(Uid::genesis(0), 1'000'000))));
    const auto closed = net.run(owner->close(false));
    ASSERT_FALSE(closed);
    EXPECT_TRUE(closed.error().message.contains("holds more than the closing fee")) << closed.error().message;
    EXPECT_EQ(read(saver, Fresh::credits).value().balance, credited);
  }
};

TEST_F(FreshReads, see_what_only_the_remaining_member_has_executed) {
  close_gone();
  pay_saver(1, 500);
  adopt({1, 2, 3});
  expect_nothing_burns(500);
}

TEST_F(FreshReads, see_what_only_replaced_members_have_executed) {
  close_gone();
  pay_saver(1, 500);
  adopt({0, 1, 2, 3});
  expect_nothing_burns(500);
}

TEST_F(FreshReads, need_the_one_replaced_member_if_a_second_missed_it_and_a_third_is_unavailable) {
  net.set_away(0, true);
  close_gone();
  pay_saver(1, 500);
  net.set_away(0, false);
  adopt({3});
  net.set_away(1, true);
  net[2].set_delays([] { return Duration(20ms); });
  expect_nothing_burns(500);
}

TEST_F(FreshReads, tell_equal_numbers_of_equal_credits_apart) {
  pay_saver(1, 500);
  adopt({0, 1, 2, 3});
  pay_saver(5, 500);
  EXPECT_EQ(read(saver, Fresh::credits).value().balance, 1'001'000);
}

TEST_F(FreshReads, find_a_missing_credit_behind_many_later_ones) {
  net.set_away(0, true);
  pay_saver(1, 500);
  net.set_away(0, false);
  const auto driver = net.driver();
  const auto regular = net.account(*driver, 5);
  for (int i = 0; i < 300; ++i) ASSERT_TRUE(net.run(regular->transfer(to(saver, 1))));
  net.set_away(1, true);
  EXPECT_EQ(read(saver, Fresh::owner).value().balance, 1'000'300);
  EXPECT_EQ(read(saver, Fresh::credits).value().balance, 1'000'800);
}

TEST_F(FreshReads, find_a_missing_credit_although_a_later_one_makes_up_the_count_and_the_balance) {
  const auto driver = net.driver();
  const auto regular = net.account(*driver, 5);
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(net.run(regular->transfer(to(saver, 1))));
  pay_saver(1, 500);
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(net.run(regular->transfer(to(saver, 1))));
  adopt({0, 1, 2, 3});
  net.run(driver->learn_epochs());
  ASSERT_TRUE(net.run(regular->transfer(to(saver, 900))));
  EXPECT_EQ(read(saver, Fresh::credits).value().balance, 1'001'610);
}

TEST_F(FreshReads, tell_equal_credits_apart_behind_many_that_both_committees_have) {
  pay_saver(1, 500);
  adopt({0, 1, 2, 3});
  pay_saver(6, 500);
  const auto driver = net.driver();
  const auto regular = net.account(*driver, 5);
  for (int i = 0; i < 200; ++i) {
    const Proof proof = net.run(regular->transfer(to(saver, 1))).value().proof;
    for (std::size_t replaced = 0; replaced < 4; ++replaced) (void)net[replaced].answer(SubmitProof{proof});
  }
  EXPECT_EQ(read(saver, Fresh::credits).value().balance, 1'001'200);
}

TEST_F(FreshReads, read_only_the_ends_of_long_lists_if_the_difference_was_in_flight) {
  const auto driver = net.driver();
  const auto regular = net.account(*driver, 5);
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(net.run(regular->transfer(to(saver, 1))));
  for (const std::size_t slow : {0, 1}) net[slow].hold_effects(true);
  ASSERT_TRUE(net.run(regular->transfer(to(saver, 7))));
  std::uint64_t lowest = 200;
  for (const std::size_t slow : {0, 1})
    net[slow].intercept([&, slow](const Query& query) -> std::optional<Answer> {
      if (const auto* page = std::get_if<QueryReceived>(&query)) {
        lowest = std::min(lowest, page->from);
        net[slow].hold_effects(false);
      }
      return std::nullopt;
    });
  EXPECT_EQ(read(saver, Fresh::credits).value().balance, 1'000'207);
  EXPECT_GT(lowest, 0U);
}

TEST_F(FreshReads, take_no_list_with_a_missing_page_for_a_whole_one) {
  for (int i = 0; i < 6; ++i) pay_saver(5, 1);
  net.set_away(0, true);
  pay_saver(1, 500);
  net.set_away(0, false);
  net.set_away(1, true);
  int deliveries = 0;
  net[2].intercept([&](const Query& query) -> std::optional<Answer> {
    if (std::holds_alternative<SubmitProof>(query)) ++deliveries;
    const auto* page = std::get_if<QueryReceived>(&query);
    if (page == nullptr || page->from != 2) return std::nullopt;
    return Refused{Unavailable{}};
  });
  const auto driver = net.driver({.page_limit = 2});
  const auto found = net.run(driver->read_account(saver, Fresh::credits));
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().kind, FailureKind::unavailable);
  EXPECT_EQ(deliveries, 0);
}

TEST_F(FreshReads, read_only_the_ends_of_long_lists_beside_a_member_that_is_behind) {
  net.set_away(3, true);
  for (const std::size_t sender : {0, 1}) pay_saver(sender, 500);
  net.set_away(3, false);
  const auto driver = net.driver();
  const auto regular = net.account(*driver, 5);
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(net.run(regular->transfer(to(saver, 1))));
  std::uint64_t lowest = 200;
  net[0].intercept([&](const Query& query) -> std::optional<Answer> {
    if (const auto* page = std::get_if<QueryReceived>(&query)) lowest = std::min(lowest, page->from);
    return std::nullopt;
  });
  EXPECT_EQ(read(saver, Fresh::credits).value().balance, 1'001'200);

  const Proof proof = net.run(net.account(*driver, 6)->certify(protocol::testing::pay(saver, 7))).value();
  (void)net[3].answer(SubmitProof{proof});
  net.executor.advance(1s);
  EXPECT_EQ(read(saver, Fresh::credits).value().balance, 1'001'207) << "only that member had it";
  EXPECT_GT(lowest, 0U);
}

TEST_F(FreshReads, are_not_blocked_by_a_true_credit_before_the_end_that_they_read) {
  pay_saver(1, 500);
  const auto driver = net.driver({.catch_up_credits_max = 20});
  const auto regular = net.account(*driver, 5);
  for (int i = 0; i < 30; ++i) ASSERT_TRUE(net.run(regular->transfer(to(saver, 1))));
  net[0].set_fault(Fault::generous);
  net[0].forge_pages([](const QueryReceived&, ReceivedPage& page) {
    for (ReceivedCredit& credit : page.credits) credit = {Uid::genesis(1), SequenceNumber(0), Amount(500)};
  });
  EXPECT_EQ(net.run(driver->read_account(saver, Fresh::credits)).value().balance, 1'000'530);
}

TEST_F(FreshReads, find_an_account_that_the_new_committee_has_never_seen) {
  const auto driver = net.driver();
  ASSERT_TRUE(net.run(net.account(*driver, 1)->open(net.key(1).public_key(), Amount(70))));
  adopt({0, 1, 2, 3});
  EXPECT_EQ(read(Uid::genesis(1).child(SequenceNumber(0)), Fresh::credits).value().balance, 70);
}

TEST_F(FreshReads, let_a_payer_spend_a_credit_of_the_previous_epoch) {
  pay_saver(1, 500);
  adopt({0, 1, 2, 3});
  const auto driver = net.driver();
  const auto owner = net.account(*driver, 2);
  const auto paid = net.run(owner->transfer(to(Uid::genesis(0), 1'000'500)));
  EXPECT_TRUE(paid) << paid.error().message;
}

TEST_F(FreshReads, tell_a_recipient_of_a_payment_before_the_sweep) {
  const auto driver = net.driver();
  Arrivals arrivals(*driver, {saver});
  ASSERT_TRUE(net.run(arrivals.next()));
  pay_saver(1, 500);
  adopt({0, 1, 2, 3});
  net.run(driver->learn_epochs());
  EXPECT_EQ(net.run(arrivals.next()).value().size(), 1U);
  EXPECT_TRUE(arrivals.complete());
}

TEST_F(FreshReads, fail_if_a_proven_closing_reaches_no_quorum) {
  close_gone();
  adopt({1, 2, 3});
  for (const std::size_t newcomer : {4, 5, 6})
    net[newcomer].intercept([](const Query& query) -> std::optional<Answer> {
      if (!std::holds_alternative<SubmitProof>(query)) return std::nullopt;
      return Refused{Unavailable{"the store is down"}};
    });
  EXPECT_EQ(read(gone, Fresh::owner).error().kind, FailureKind::unavailable);
}

TEST_F(FreshReads, wait_for_a_retired_address_once_and_only_if_it_is_needed) {
  for (const std::vector<std::size_t>& replaced : {std::vector<std::size_t>{3}, {1, 2}}) {
    std::vector<std::size_t> retired;
    for (const std::size_t seat : replaced) retired.push_back(net.committee[seat]);
    adopt(replaced);
    const auto driver = net.driver();
    ASSERT_TRUE(net.run(driver->learn_epochs(1s)));
    for (const std::size_t validator : retired) net[validator].set_fault(Fault::silent);
    const auto query = [&] { EXPECT_TRUE(net.run(driver->query_account(saver))); };
    EXPECT_EQ(time_of(query), replaced.size() == 1 ? Duration::zero() : DriverOptions().straggler_time);
    EXPECT_EQ(time_of(query), Duration::zero());
  }
}

TEST_F(FreshReads, wait_for_no_retired_address_once_the_account_has_migrated) {
  adopt({1, 2});
  const auto operators = net.driver();
  ASSERT_TRUE(net.run(migration::Sweeper(*operators, {}).run()).left.empty());
  for (const std::size_t retired : {1, 2}) net[retired].set_fault(Fault::silent);
  const auto driver = net.driver();
  ASSERT_TRUE(net.run(driver->learn_epochs(1s)));
  EXPECT_EQ(time_of([&] { EXPECT_TRUE(net.run(driver->query_account(saver))); }), Duration::zero());
}

TEST_F(FreshReads, fetch_nothing_for_a_claim_that_a_quorum_refutes) {
  net[0].set_fault(Fault::usurping);
  bool asked = false;
  net[0].intercept([&](const Query& query) -> std::optional<Answer> {
    asked |= std::holds_alternative<QueryExecuted>(query);
    return std::nullopt;
  });
  EXPECT_EQ(read(saver, Fresh::credits).value().owner, net.key(2).public_key());
  EXPECT_FALSE(asked);
}

TEST_F(FreshReads, drop_invented_credits_and_still_deliver_true_ones) {
  pay_saver(1, 500);
  adopt({1, 2, 3});
  net[0].set_fault(Fault::generous);
  net[0].forge_pages([](const QueryReceived&, ReceivedPage& page) {
    page.credits.assign(1, {Uid::genesis(7), SequenceNumber(9), Amount(1'000)});
  });
  EXPECT_LT(time_of([&] { EXPECT_EQ(read(saver, Fresh::credits).value().balance, 1'000'500); }), 1s);
}

TEST_F(FreshReads, leave_a_source_of_short_pages) {
  constexpr std::size_t count = 40;
  const auto driver = net.driver();
  const auto payer = net.account(*driver, 1);
  std::vector<Proof> proofs;
  for (std::size_t i = 0; i < count; ++i) proofs.push_back(net.run(payer->transfer(to(saver, 1))).value().proof);
  int pages = 0;
  net[0].intercept([&](const Query& query) -> std::optional<Answer> {
    const auto* asked = std::get_if<QueryExecuted>(&query);
    if (asked == nullptr) return std::nullopt;
    ++pages;
    return ExecutedPage{{proofs.at(asked->from.value())}, SequenceNumber(asked->from.value() + 1)};
  });
  EXPECT_EQ(
      net.run(net.driver()->fetch_executed(payer->uid(), SequenceNumber(0), SequenceNumber(count))).value().back(),
      proofs.back());
  EXPECT_LE(pages, 4) << "one in turn with the others, whose pages have three proofs";
}

}  // namespace
}  // namespace zef::client::testing
