#include "client/arrivals.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include "client/account/arrivals_start.h"
#include "client/testing/local_network.h"
#include "codec/json.h"
#include "migration/sweeper.h"

namespace zef::client {
namespace {

using namespace testing;

class Following : public ::testing::Test {
 protected:
  void pay(std::size_t from, std::uint64_t amount) {
    const auto driver = net.driver();
    const auto account = net.account(*driver, from);
    EXPECT_TRUE(net.run(account->refresh()));
    EXPECT_TRUE(net.run(account->transfer(to(shop, amount))));
    static_cast<void>(net.run(driver->finish_background(std::chrono::seconds(10))));  // one may be away
  }
  // The amounts that are new.
  std::vector<std::uint64_t> told(Arrivals& arrivals) {
    const auto next = net.run(arrivals.next());
    EXPECT_TRUE(next) << next.error().message;
    std::vector<std::uint64_t> amounts;
    if (!next) return amounts;
    for (const Arrival& arrival : *next) {
      EXPECT_EQ(arrival.account, shop);
      EXPECT_EQ(arrival.payments.size(), 1U);
      amounts.push_back(arrival.credit.amount.value());
    }
    return amounts;
  }
  // These seats get new validators, all accounts move, and the old validators stop.
  void replace(const std::vector<std::size_t>& seats) {
    const std::vector<std::size_t> before = net.committee;
    ShowEpochs shown;
    shown.decisions.push_back(net.change(seats));
    for (const std::size_t member : before) ASSERT_TRUE(net[member].answer(Query(shown)).has_value());
    const auto driver = net.driver();
    migration::Sweeper sweeper(*driver, {});
    ASSERT_TRUE(net.run(sweeper.run()).left.empty());
    for (const std::size_t seat : seats) net.set_away(before[seat], true);
  }
  // As the earlier releases wrote it.
  std::string old_cursor(std::string_view locations, std::string_view listed, std::uint64_t epoch = 0) {
    return fmt::format(
        R"({{"format":"zefchain-arrivals-{}","network":"{}",{}"accounts":[{{"account":{},"places":[{}],"listed":[{}]}}]}})",
        epoch == 0 ? 1 : 2, net.network.id().hex(),
        epoch == 0 ? "" : fmt::format(R"("epoch":{},)", codec::to_json(Epoch(epoch)).dump()),
        codec::to_json(shop).dump(), locations, listed);
  }
  static std::string listed(std::uint64_t sender, std::uint64_t number, const std::vector<std::uint16_t>& by,
                            bool told) {
    const ListedCredit one{{Uid::genesis(sender), SequenceNumber(number), Amount(1)}, {by.begin(), by.end()}, told};
    return codec::to_json(one).dump();
  }

  LocalNetwork net;
  Uid shop = Uid::genesis(2);
  std::unique_ptr<QuorumDriver> quorum = net.driver();
};
using Amounts = std::vector<std::uint64_t>;

TEST_F(Following, a_hung_validator_delays_one_account_and_not_each_of_many) {
  constexpr std::size_t count = 160;
  LocalNetwork large({.accounts = count});
  std::vector<Uid> accounts;
  for (std::size_t i = 0; i < count; ++i) accounts.push_back(Uid::genesis(i));
  large[0].set_fault(Fault::silent);
  const auto driver = large.driver();
  Arrivals arrivals(*driver, accounts);
  for (const char* round : {"finding the starting point", "following"}) {
    const MonotonicTime began = large.executor.now();
    ASSERT_TRUE(large.run(arrivals.next()));
    EXPECT_TRUE(arrivals.complete());
    EXPECT_LT(large.executor.now() - began, 2 * driver->options().straggler_time) << round;
  }
  large[1].set_fault(Fault::silent);
  EXPECT_FALSE(large.run(arrivals.next()));
  EXPECT_FALSE(arrivals.complete());
}

TEST_F(Following, the_first_read_outlasts_a_restart) {
  for (std::size_t i = 0; i < 2; ++i) net.set_away(i, true);
  net.executor.after(std::chrono::milliseconds(900), [this] { net.set_away(0, false); });
  Arrivals arrivals(*quorum, {shop});
  EXPECT_EQ(told(arrivals), Amounts{});
  pay(0, 5);
  EXPECT_EQ(told(arrivals), Amounts{5});
}

struct ManyFollowed : ::testing::Test {
  static constexpr std::size_t count = 200;
  ManyFollowed() {
    EXPECT_TRUE(net.run(arrivals.next()));
    base = arrivals.state();
    arrivals.forget_changes();
    net[3].intercept([this](const Query& query) -> std::optional<Answer> {
      lists_read += std::holds_alternative<QueryReceived>(query) ? 1 : 0;
      return std::nullopt;
    });
  }
  static std::vector<Uid> all() {
    std::vector<Uid> accounts;
    for (std::size_t i = 4; i < count; ++i) accounts.push_back(Uid::genesis(i));
    return accounts;
  }
  void pay(std::uint64_t recipient) {
    const auto driver = net.driver();
    const auto account = net.account(*driver, 5);
    EXPECT_TRUE(net.run(account->refresh()));
    EXPECT_TRUE(net.run(account->transfer(to(Uid::genesis(recipient), 10))));
    static_cast<void>(net.run(driver->finish_background(std::chrono::seconds(10))));
  }
  bool scan() {
    return net.run(arrivals.scan([this](const Uid& account, SequenceNumber next) { nexts[account] = next.value(); }));
  }

  LocalNetwork net{{.accounts = count}};
  std::unique_ptr<QuorumDriver> quorum = net.driver();
  Arrivals arrivals{*quorum, all()};
  std::string base;
  std::map<Uid, std::uint64_t> nexts;
  std::size_t lists_read = 0;
};

TEST_F(ManyFollowed, only_an_account_that_changed_is_read_and_saved) {
  pay(150);
  ASSERT_TRUE(scan());
  EXPECT_EQ(nexts.at(Uid::genesis(5)), 1U);
  EXPECT_EQ(nexts.at(Uid::genesis(150)), 0U);
  EXPECT_EQ(net.run(arrivals.next_due()).size(), 1U);
  EXPECT_TRUE(net.run(arrivals.next()).value().empty());
  EXPECT_TRUE(arrivals.complete());
  EXPECT_EQ(lists_read, 1U);

  const std::string changes = arrivals.changes().value();
  EXPECT_LT(changes.size(), base.size() / 20);
  Arrivals resumed(*quorum, all());
  ASSERT_TRUE(resumed.resume(base) && resumed.resume(changes));
  EXPECT_EQ(resumed.state(), arrivals.state());
}

TEST_F(ManyFollowed, a_liar_and_a_laggard_cannot_hide_a_payment_from_a_scan) {
  net.set_away(1, true);
  pay(150);
  net.set_away(1, false);
  net[0].intercept([this](const Query& query) { return net[1].answer(query); });
  net[2].set_delays([] { return std::chrono::seconds(1); });
  ASSERT_TRUE(scan());
  EXPECT_EQ(nexts.at(Uid::genesis(5)), 1U);
  EXPECT_EQ(net.run(arrivals.next()).value().size(), 1U);
}

TEST_F(ManyFollowed, a_payment_to_an_expected_account_is_announced) {
  EXPECT_FALSE(net.run(arrivals.wait(std::chrono::seconds(1))));
  arrivals.expect({Uid::genesis(150)});
  pay(150);
  EXPECT_TRUE(net.run(arrivals.wait(std::chrono::seconds(2))));
  EXPECT_EQ(net.run(arrivals.next_due()).at(0).account, Uid::genesis(150));
}

TEST_F(ManyFollowed, validators_that_fail_for_different_accounts_do_not_stop_a_scan) {
  pay(150);
  for (const std::size_t i : {0, 1})
    net[i].intercept([i](const Query& query) -> std::optional<Answer> {
      const auto* read = std::get_if<QueryAccount>(&query);
      if (read == nullptr || read->account != Uid::genesis(30 + i)) return std::nullopt;
      return Refused{Unavailable{}};
    });
  ASSERT_TRUE(scan());
  EXPECT_EQ(net.run(arrivals.next()).value().size(), 1U);
  EXPECT_EQ(lists_read, 1U);
}

TEST_F(ManyFollowed, a_scan_without_a_quorum_fails) {
  for (const std::size_t away : {0, 1}) net.set_away(away, true);
  EXPECT_FALSE(scan());
}

TEST_F(Following, tells_each_payment_once_from_now_on) {
  pay(0, 1);
  Arrivals arrivals(*quorum, {shop});
  EXPECT_EQ(told(arrivals), Amounts{});
  pay(0, 10);
  pay(1, 20);
  EXPECT_EQ(told(arrivals), (Amounts{10, 20}));
  EXPECT_EQ(told(arrivals), Amounts{});
}

TEST_F(Following, goes_on_where_it_was_saved) {
  Arrivals before(*quorum, {shop});
  EXPECT_EQ(told(before), Amounts{});
  const std::string saved = before.state();
  pay(0, 10);
  Arrivals after(*quorum, {shop});
  ASSERT_TRUE(after.resume(saved));
  EXPECT_EQ(told(after), Amounts{10});
  Arrivals again(*quorum, {shop});
  ASSERT_TRUE(again.resume(after.state()));
  EXPECT_EQ(told(again), Amounts{});
}

TEST_F(Following, a_validator_that_was_away_repeats_nothing) {
  Arrivals arrivals(*quorum, {shop});
  EXPECT_EQ(told(arrivals), Amounts{});
  net.set_away(3, true);
  pay(0, 10);
  EXPECT_EQ(told(arrivals), Amounts{10});
  net.set_away(3, false);
  pay(1, 20);
  EXPECT_EQ(told(arrivals), Amounts{20});
  EXPECT_EQ(told(arrivals), Amounts{});
}

TEST_F(Following, goes_on_with_validators_that_learn_of_old_payments_late) {
  pay(0, 1);
  Arrivals arrivals(*quorum, {shop});
  EXPECT_EQ(told(arrivals), Amounts{});
  pay(0, 10);
  EXPECT_EQ(told(arrivals), Amounts{10});
  const std::string saved = arrivals.state();
  ShowEpochs shown;
  shown.decisions.push_back(net.change({2, 3}));
  ASSERT_TRUE(net[0].answer(Query(shown)).has_value());
  net.executor.advance(std::chrono::minutes(2));
  pay(1, 20);
  EXPECT_EQ(told(arrivals), Amounts{20});
  for (const std::size_t account : {0, 1, 2}) ASSERT_TRUE(net.run(quorum->migrate_to_newest(Uid::genesis(account))));
  EXPECT_EQ(told(arrivals), Amounts{}) << "the new ones have heard of 1 and 10";
  net.set_away(0, true);
  pay(0, 30);
  EXPECT_EQ(told(arrivals), Amounts{30}) << "with one that has been there, and the new ones";
  net.set_away(0, false);
  ASSERT_TRUE(net.run(quorum->catch_up(Uid::genesis(0))));
  Arrivals after(*quorum, {shop});
  ASSERT_TRUE(after.resume(saved));
  EXPECT_EQ(told(after), (Amounts{30, 20})) << "by sender";
  Arrivals again(*quorum, {shop});
  ASSERT_TRUE(again.resume(after.state()));
  EXPECT_EQ(told(again), Amounts{});
}

TEST_F(Following, believes_no_single_validator) {
  Arrivals arrivals(*quorum, {shop});
  EXPECT_EQ(told(arrivals), Amounts{});
  net[0].set_fault(Fault::inventing);
  pay(0, 10);
  EXPECT_EQ(told(arrivals), Amounts{10});
}

TestValidator::PageForger endless(const std::function<ReceivedCredit(std::uint64_t)>& entry) {
  return [entry](const QueryReceived& query, ReceivedPage& page) {
    page = {.credits = {entry(query.from)}, .next = query.from + 1, .total = query.from + 2};
  };
}

TEST_F(Following, no_false_list_delays_hides_or_repeats_a_payment) {
  const auto credit = [](std::uint64_t sender, std::uint64_t number) {
    return ReceivedCredit{Uid::genesis(sender), SequenceNumber(number), Amount(1)};
  };
  const std::vector<TestValidator::PageForger> lies{
      [](const QueryReceived&, ReceivedPage& page) {
        for (ReceivedCredit& one : page.credits) one.amount = Amount(one.amount.value() + 1);
      },
      [](const QueryReceived&, ReceivedPage& page) { std::ranges::reverse(page.credits); },
      [](const QueryReceived& query, ReceivedPage& page) { page = {.credits = {}, .next = query.from, .total = 0}; },
      [](const QueryReceived&, ReceivedPage& page) { page.total = ~std::uint64_t{0}; },
      endless([&](std::uint64_t) { return credit(0, 0); }),          // an old payment
      endless([&](std::uint64_t at) { return credit(0, at + 1); }),  // future payments
      endless([&](std::uint64_t at) { return credit(5, at); })};     // inventions
  pay(0, 1);
  for (std::size_t lie = 0; lie < lies.size(); ++lie) {
    SCOPED_TRACE(lie);
    TestValidator& liar = net[lie % 4];
    liar.forge_pages(lies[lie]);
    Arrivals arrivals(*quorum, {shop});
    EXPECT_EQ(told(arrivals), Amounts{});
    pay(0, 10);
    pay(0, 20);
    const MonotonicTime began = net.executor.now();
    const std::uint64_t asked = liar.answered();
    EXPECT_EQ(told(arrivals), (Amounts{10, 20}));
    EXPECT_LT(net.executor.now() - began, std::chrono::seconds(1));
    EXPECT_LT(liar.answered() - asked, 20U);
    EXPECT_LT(arrivals.state().size(), 400U);
    EXPECT_EQ(told(arrivals), Amounts{});
    liar.forge_pages(nullptr);
    EXPECT_EQ(told(arrivals), Amounts{});
  }
}

TEST_F(Following, waits_once_for_a_silent_validator_however_many_accounts_it_follows) {
  std::vector<Uid> accounts{shop};
  for (std::uint64_t i = 0; i < 100; ++i) accounts.push_back(shop.child(SequenceNumber(i)));
  Arrivals arrivals(*quorum, accounts);
  EXPECT_EQ(told(arrivals), Amounts{});
  pay(0, 10);
  net[3].set_fault(Fault::silent);
  const MonotonicTime began = net.executor.now();
  EXPECT_EQ(told(arrivals), Amounts{10});
  EXPECT_LT(net.executor.now() - began, std::chrono::milliseconds(500));
}

TEST_F(Following, has_a_quorum_execute_a_payment_that_one_validator_lists) {
  Arrivals arrivals(*quorum, {shop});
  EXPECT_EQ(told(arrivals), Amounts{});
  const auto proof = net.run(net.account(*quorum, 0)->certify(protocol::testing::pay(shop, 10)));
  ASSERT_TRUE(net[3].answer(SubmitProof{proof.value()}).has_value());
  EXPECT_EQ(told(arrivals), Amounts{10});
  EXPECT_EQ(net.run(quorum->query_account(shop))->balance, 1'000'010);
  EXPECT_EQ(told(arrivals), Amounts{});
}

TEST_F(Following, reports_a_long_backlog_at_once_and_remembers_one_number_per_sender) {
  for (int i = 0; i < 20; ++i) pay(0, 1);
  Arrivals arrivals(*quorum, {shop});
  EXPECT_EQ(told(arrivals), Amounts{});
  const std::size_t size = arrivals.state().size();
  for (int i = 0; i < 20; ++i) pay(0, 2);
  EXPECT_EQ(told(arrivals), Amounts(20, 2));
  EXPECT_EQ(arrivals.state().size(), size);
}

TEST_F(Following, misses_and_repeats_nothing_after_it_was_off_while_most_seats_changed) {
  pay(0, 1);
  Arrivals before(*quorum, {shop});
  EXPECT_EQ(told(before), Amounts{});
  pay(1, 2);
  EXPECT_EQ(told(before), Amounts{2});
  const std::string saved = before.state();
  pay(0, 10);
  replace({0, 1});
  pay(1, 20);
  replace({2});
  pay(3, 30);
  net[3].set_fault(Fault::forgetful);  // the only one that has stayed
  Arrivals after(*quorum, {shop});
  ASSERT_TRUE(after.resume(saved));
  EXPECT_EQ(told(after), (Amounts{10, 20, 30}));
  EXPECT_EQ(told(after), Amounts{});
}

TEST_F(Following, keeps_the_position_of_an_unfollowed_account_while_seats_change) {
  Arrivals before(*quorum, {shop});
  EXPECT_EQ(told(before), Amounts{});
  pay(1, 2);
  EXPECT_EQ(told(before), Amounts{2});
  pay(0, 10);
  replace({0, 1});
  Arrivals without(*quorum, {Uid::genesis(3)});
  ASSERT_TRUE(without.resume(before.state()));
  EXPECT_EQ(told(without), Amounts{});
  Arrivals after(*quorum, {shop, shop});
  ASSERT_TRUE(after.resume(without.state(), Arrivals::Others::are_told_whole));
  EXPECT_EQ(told(after), Amounts{10});
}

TEST_F(Following, resumes_a_cursor_of_format_1) {
  for (const std::uint64_t amount : {1, 2, 3, 4, 5}) pay(0, amount);
  // 2 was listed and not reported; 4 was reported before the last two validators listed it.
  const std::string cursor = old_cursor(
      "4,4,3,null", listed(0, 1, {0, 1, 2}, false) + "," + listed(0, 3, {0, 1}, true) + "," + listed(0, 9, {2}, false));
  Arrivals arrivals(*quorum, {shop});
  ASSERT_TRUE(arrivals.resume(cursor));
  for (const std::size_t i : {0, 1}) net.set_away(i, true);
  EXPECT_FALSE(net.run(arrivals.next()));
  for (const std::size_t i : {0, 1}) net.set_away(i, false);
  net.executor.advance(std::chrono::seconds(10));
  Arrivals again(*quorum, {shop});
  ASSERT_TRUE(again.resume(arrivals.state()));
  EXPECT_EQ(told(again), (Amounts{2, 5}));
  EXPECT_EQ(told(again), Amounts{});
}

TEST_F(Following, resumes_a_cursor_of_format_1_after_most_seats_changed) {
  pay(0, 1);
  pay(0, 10);
  replace({0, 1, 2});
  Arrivals arrivals(*quorum, {shop});
  ASSERT_TRUE(arrivals.resume(old_cursor("1,1,1,1", "")));
  EXPECT_EQ(told(arrivals), Amounts{10});
}

TEST_F(Following, resumes_a_cursor_of_format_2_in_which_newcomers_listed_an_old_payment) {
  pay(0, 1);
  replace({2, 3});
  pay(0, 10);
  Arrivals arrivals(*quorum, {shop});
  ASSERT_TRUE(arrivals.resume(old_cursor("1,1,1,1", listed(0, 0, {2, 3}, false), 1)));
  EXPECT_EQ(told(arrivals), Amounts{10});
}

TEST_F(Following, says_when_no_quorum_answers) {
  Arrivals arrivals(*quorum, {shop});
  for (const std::size_t i : {0, 1}) net.set_away(i, true);
  const auto next = net.run(arrivals.next());
  ASSERT_FALSE(next);
  EXPECT_EQ(next.error().kind, FailureKind::unavailable);
}

TEST_F(Following, refuses_a_state_that_is_none) {
  Arrivals arrivals(*quorum, {shop});
  EXPECT_EQ(arrivals.resume("{}").error().kind, ErrorKind::invalid_input);
  LocalNetwork other({.seed = 99});
  const auto elsewhere = other.driver();
  const Arrivals theirs(*elsewhere, {shop});
  EXPECT_EQ(arrivals.resume(theirs.state()).error().kind, ErrorKind::refused);
}

TEST(ArrivalsState, of_many_accounts_resumes_and_a_denser_text_is_not_parsed) {
  LocalNetwork net;
  const auto quorum = net.driver();
  std::vector<Uid> accounts;
  for (std::uint64_t i = 0; i < 20'000; ++i) accounts.push_back(Uid::genesis(i));
  Arrivals arrivals(*quorum, accounts);
  EXPECT_TRUE(arrivals.resume(arrivals.state()));
  std::string dense = "[";
  while (dense.size() < (1U << 20)) dense += "{},";
  EXPECT_EQ(arrivals.resume(dense + "0]").error().message,
            "the saved position cannot be read: it has more values or blank space than such a file can have");
}

}  // namespace
}  // namespace zef::client
