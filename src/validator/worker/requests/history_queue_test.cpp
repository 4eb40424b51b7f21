// Floods of history queries, and the limits on their cost to other clients.
#include "worker/requests/history_queue.h"

#include <gtest/gtest.h>

#include "worker/testing/two_workers.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::pay;
using zef::testing::ManualExecutor;

Task<> work(PageWork& shared, std::uint64_t query, std::size_t pieces, std::string& log) {
  for (std::size_t i = 0; i < pieces; ++i) {
    co_await shared.take(query, 10);
    log += std::to_string(query);
  }
}

TEST(PageWork, a_turn_gives_its_share_and_the_oldest_question_goes_first) {
  ManualExecutor executor;
  PageWork shared(executor, 30);
  std::string log;
  TaskScope scope;
  scope.spawn(work(shared, 1, 4, log));
  scope.spawn(work(shared, 2, 3, log));
  scope.spawn(work(shared, 3, 1, log));
  EXPECT_EQ(log, "111");  // nothing more before the turn is over
  std::string at_turns;
  for (int i = 0; i < 3; ++i) executor.at_turn_end([&] { at_turns = log; });
  executor.run();
  EXPECT_EQ(at_turns, "111");
  EXPECT_EQ(log, "11112223");
}

TEST(PageWork, a_piece_beyond_the_share_is_paid_by_later_turns) {
  ManualExecutor executor;
  PageWork shared(executor, 10);
  std::vector<int> order;
  TaskScope scope;
  std::string log;
  scope.spawn([](PageWork& all, std::string& out) -> Task<> {
    co_await all.take(1, 40);
    out += "a";
    co_await all.take(1, 1);
    out += "b";
  }(shared, log));
  EXPECT_EQ(log, "a");
  int ticks = 0;
  std::function<void()> count = [&] {
    if (log == "a") executor.at_turn_end([&] { ++ticks, count(); });
  };
  count();
  executor.run();
  EXPECT_EQ(log, "ab");
  EXPECT_GE(ticks, 3);
}

struct HistoryDeskTest : testing::TwoWorkers {
  std::unique_ptr<net::Transport> transport = validator.transport().transport();
  std::unique_ptr<net::RpcClient> client;
  std::size_t pages = 0;
  std::size_t overloaded = 0;
  std::size_t others = 0;

  // Account 0 has paid that often, to accounts of its worker.
  void start(int payments) {
    validator.start_all();
    Chain alice(net, 0);
    const bool first = shard_of(net.uid(0)).value() < 512;
    for (int i = 0; i < payments; ++i)
      ASSERT_TRUE(
          std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{alice.proof(pay(net.uid(1), 1))})));
    ASSERT_TRUE(validator.settle());
    client = std::make_unique<net::RpcClient>(validator.executor(), *transport,
                                              validator.find(first ? "w0" : "w1")->client_address());
  }
  void ask_for_page() {
    client->call(codec::encode(Query(QueryExecuted{net.uid(0), SequenceNumber(0), 256})), std::chrono::seconds(60),
                 [this](const Result<Bytes>& bytes) {
                   const auto answer = bytes ? codec::decode<Answer>(*bytes) : std::unexpected(codec::DecodeError{});
                   const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
                   if (answer && std::holds_alternative<ExecutedPage>(*answer))
                     ++pages;
                   else if (refused && std::holds_alternative<Overloaded>(refused->why))
                     ++overloaded;
                   else
                     ++others;
                 });
  }
  void wait_for_all(std::size_t count) {
    validator.executor().run_while_not([&] { return pages + overloaded + others == count; });
  }
};

TEST_F(HistoryDeskTest, a_bounded_number_waits_and_the_rest_is_told_overloaded) {
  validator.options().history.queries_max = 10;
  validator.options().history.reads_max = 2;
  validator.options().history.bytes_per_iteration = 100;
  start(3);
  for (int i = 0; i < 50; ++i) ask_for_page();
  wait_for_all(50);
  EXPECT_EQ(pages, 13U) << "one at once, two that are read, ten that wait";
  EXPECT_EQ(overloaded, 37U);
}

TEST_F(HistoryDeskTest, a_spent_budget_refuses_bulk_queries_but_no_small_listing_and_no_page_of_a_wallet) {
  validator.options().history.bulk = {.bytes_per_second = 1, .bytes_burst = 1};
  start(3);
  QueryHistories bulk{shard_of(net.uid(0)), {}};
  bulk.accounts.push_back({net.uid(0), SequenceNumber(0)});
  ASSERT_TRUE(std::holds_alternative<Histories>(validator.ask(bulk)));
  QueryBatch batch{bulk.shard, {}};
  batch.queries.push_back(QueryAccount{net.uid(0), {}});
  for (const Query& query : {Query(bulk), Query(batch)})
    client->call(codec::encode(query), std::chrono::seconds(60), [this](const Result<Bytes>& bytes) {
      const Answer answer = codec::decode<Answer>(bytes.value()).value();
      overloaded += std::holds_alternative<Overloaded>(std::get<Refused>(answer).why) ? 1 : 0;
    });
  const auto page = std::get<ExecutedPage>(validator.ask(QueryExecuted{net.uid(0), SequenceNumber(0), 256}));
  EXPECT_EQ(page.more_from, std::nullopt);
  EXPECT_TRUE(std::holds_alternative<ListingPage>(
      validator.ask(QueryListing{bulk.shard, list_behind, Epoch(1), std::nullopt})));
  EXPECT_TRUE(std::holds_alternative<Behind>(validator.ask(QueryBehind{bulk.shard, first_epoch, std::nullopt})));
  EXPECT_EQ(overloaded, 0U) << "the wallet's queries have not waited for the bulk ones";
  wait_for_all(2);
}

TEST_F(HistoryDeskTest, a_batch_that_needs_no_read_waits_for_the_debt_of_its_address) {
  validator.options().history.bulk = {.bytes_per_second = 500, .bytes_burst = 1, .free_bytes = 1};
  start(1);
  QueryBatch batch{shard_of(net.uid(0)), {}};
  batch.queries.push_back(QueryAccount{net.uid(0), {}});
  const MonotonicTime began = validator.executor().now();
  for (int i = 0; i < 2; ++i) EXPECT_FALSE(std::holds_alternative<Refused>(validator.ask(batch)));
  EXPECT_GT(validator.executor().now() - began, std::chrono::milliseconds(200));
}

TEST_F(HistoryDeskTest, an_address_that_has_spent_its_share_gets_short_pages_at_once) {
  validator.options().history.pages = {.bytes_per_second = 1, .bytes_burst = 1, .free_bytes = 1000};
  start(30);
  const QueryExecuted all{net.uid(0), SequenceNumber(0), 256};
  EXPECT_EQ(std::get<ExecutedPage>(validator.ask(all)).more_from, std::nullopt);
  EXPECT_NE(std::get<ExecutedPage>(validator.ask(all)).more_from, std::nullopt);
}

TEST_F(HistoryDeskTest, a_proof_that_no_short_page_holds_is_sent_only_within_the_budget) {
  validator.options().history.pages = {.bytes_per_second = 1, .bytes_burst = 1, .free_bytes = 100};
  start(1);
  ask_for_page();
  wait_for_all(1);
  ask_for_page();
  wait_for_all(2);
  EXPECT_EQ(pages, 1U);
  EXPECT_EQ(overloaded, 1U);
}

TEST_F(HistoryDeskTest, others_are_answered_before_the_pages_that_were_asked_for_first) {
  validator.options().history.bytes_per_iteration = 100;
  start(3);
  for (int i = 0; i < 50; ++i) ask_for_page();
  std::size_t pages_before = 50;
  client->call(codec::encode(Query(QueryAccount{net.uid(0), {}})), std::chrono::seconds(60),
               [&](const Result<Bytes>& answer) {
                 EXPECT_TRUE(answer);
                 pages_before = pages;
               });
  wait_for_all(50);
  EXPECT_EQ(pages, 50U);
  EXPECT_LT(pages_before, 5U);
}

TEST_F(HistoryDeskTest, pages_wait_for_a_connection_that_is_full_but_not_for_ever) {
  validator.options().history.unsent_bytes_max = 0;
  start(3);
  validator.transport().set_delay(std::chrono::milliseconds(100));
  for (int i = 0; i < 40; ++i) ask_for_page();
  wait_for_all(40);
  EXPECT_EQ(others, 0U);
  // One page at a time is on its way, and each takes 100 ms: the others wait, or have waited for too long.
  EXPECT_GE(pages, 15U);
  EXPECT_GT(overloaded, 0U);
}

}  // namespace
}  // namespace zef::worker
