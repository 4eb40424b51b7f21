// What pages of an account's past begin and end with.
#include "worker/history_reader.h"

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

}  // namespace
}  // namespace zef::worker
