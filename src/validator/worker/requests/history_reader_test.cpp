// What pages of an account's past begin and end with.
#include "worker/requests/history_reader.h"

#include <gtest/gtest.h>

#include "worker/testing/two_workers.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::pay;

struct HistoryReaderTest : testing::TwoWorkers {
  Chain alice{net, 0};

  void execute(const Proof& proof) {
    ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{proof})));
  }
  ExecutedPage page(const Uid& account, std::uint64_t from, std::uint32_t limit = 10) {
    const Answer answer = validator.ask(QueryExecuted{account, SequenceNumber(from), limit});
    EXPECT_TRUE(std::holds_alternative<ExecutedPage>(answer));
    return std::get<ExecutedPage>(answer);
  }
  // Four proofs, of which two fit a page.
  void execute_long_history() {
    std::vector<Proof> proofs;
    for (int i = 0; i < 4; ++i) {
      std::vector<Request> requests(proof_requests_max);
      for (Request& request : requests) request = alice.next(Skip{});
      proofs.push_back(net.chain_proof(requests));
    }
    validator.options().history.page_bytes = 3 * codec::encode(proofs.front()).size() - 1;
    validator.start_all();
    for (const Proof& proof : proofs) execute(proof);
  }
  void expect_two_pages() {
    EXPECT_EQ(page(net.uid(0), 0).more_from, SequenceNumber(512));
    EXPECT_EQ(page(net.uid(0), 512).proofs.size(), 2U);
  }
};

TEST_F(HistoryReaderTest, nothing_comes_beyond_the_end) {
  validator.start_all();
  const std::vector<Request> together{alice.next(pay(net.uid(1), 1)), alice.next(pay(net.uid(1), 2))};
  execute(net.chain_proof(together));
  execute(alice.proof(pay(net.uid(1), 3)));
  EXPECT_EQ(page(net.uid(0), 2).proofs.size(), 1U);
  for (const std::uint64_t from : {std::uint64_t{3}, std::uint64_t{4}, SequenceNumber::max}) {
    EXPECT_TRUE(page(net.uid(0), from).proofs.empty()) << from;
    EXPECT_FALSE(page(net.uid(0), from).more_from.has_value()) << from;
  }
  EXPECT_TRUE(page(net.uid(1), 0).proofs.empty()) << "it has executed nothing";
}

TEST_F(HistoryReaderTest, a_page_begins_with_the_proof_that_contains_the_number) {
  validator.start_all();
  const std::vector<Request> together{alice.next(pay(net.uid(1), 1)), alice.next(pay(net.uid(1), 2))};
  execute(net.chain_proof(together));
  execute(alice.proof(pay(net.uid(1), 3)));
  const ExecutedPage first = page(net.uid(0), 1, 1);
  ASSERT_EQ(first.proofs.size(), 1U);
  EXPECT_EQ(first.proofs[0], net.chain_proof(together));
  EXPECT_EQ(first.more_from, SequenceNumber(2));
}

TEST_F(HistoryReaderTest, a_page_ends_at_its_size_in_the_journal_in_books_and_in_the_cache) {
  validator.options().checkpoints.every = std::chrono::seconds(10);
  execute_long_history();
  expect_two_pages();
  validator.executor().advance(std::chrono::seconds(30));
  validator.start_all();
  for (int i = 0; i < 3; ++i) expect_two_pages();
  validator.options().history.page_bytes = 100;
  validator.start_all();
  EXPECT_EQ(page(net.uid(0), 0).more_from, SequenceNumber(256)) << "a page holds at least one proof";
}

TEST_F(HistoryReaderTest, a_bulk_query_pays_for_its_store_reads_and_a_repeated_one_has_none) {
  validator.options().checkpoints.every = std::chrono::seconds(10);
  validator.start_all();
  execute(alice.proof(pay(net.uid(1), 1)));
  validator.executor().advance(std::chrono::seconds(30));
  const QueryHistories query{shard_of(net.uid(0)), {{net.uid(0), SequenceNumber(0)}}};
  validator.options().history.bulk = {.reads_per_second = 1e-3, .reads_burst = 10};
  validator.start_all();
  for (int i = 0; i < 100; ++i) ASSERT_EQ(std::get<Histories>(validator.ask(query)).proofs.size(), 1U) << i;
  validator.options().history.bulk = {.reads_per_second = 0.1, .reads_burst = 0};
  validator.start_all();
  ASSERT_TRUE(std::holds_alternative<Histories>(validator.ask(query)));
  const MonotonicTime began = validator.executor().now();
  EXPECT_EQ(page(net.uid(0), 0).proofs.size(), 1U);
  EXPECT_LT(validator.executor().now() - began, std::chrono::milliseconds(500));
  (void)validator.ask(query);
  EXPECT_GE(validator.executor().now() - began, std::chrono::seconds(1)) << "it waits for funds";
}

}  // namespace
}  // namespace zef::worker
