// What a worker with little to do writes to its store.
#include <gtest/gtest.h>

#include "store/metered_store.h"
#include "worker/testing/test_validator.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::pay;
using std::chrono::seconds;

struct QuietTest : ::testing::Test {
  QuietTest() {
    validator.options().fee_period = WorkerOptions{}.fee_period;
    validator.options().directory = {};
    validator.wrap_stores([this](std::unique_ptr<store::ObjectStore> inner) {
      auto metered = std::make_unique<store::MeteredStore>(std::move(inner), validator.executor());
      asked = &metered->metrics();
      return metered;
    });
    worker = &validator.start("w0");
    validator.executor().advance(seconds(61));
  }
  void transfer(Chain& payer, std::uint64_t to) {
    const Request request = payer.next(pay(net.uid(to), 10));
    ASSERT_TRUE(std::holds_alternative<Voted>(validator.ask(SubmitOrder{net.order(request, payer.key())})));
    ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{net.proof(request)})));
  }

  protocol::testing::TestNetwork net{
      protocol::testing::TestNetworkOptions{.validators = 4, .accounts = 16, .fees = protocol::testing::test_fees}};
  testing::TestValidator validator{net, {"w0"}};
  const store::StoreMetrics* asked = nullptr;
  Worker* worker = nullptr;
};

TEST_F(QuietTest, a_lone_payment_causes_at_most_15_puts) {
  for (std::uint64_t payer = 4; payer < 8; ++payer) {
    Chain chain(net, payer);
    const std::uint64_t before = asked->put.requests;
    transfer(chain, payer + 8);
    validator.executor().advance(seconds(127));  // each payment meets the periodic saves at another group
    RecordProperty("puts", static_cast<int>(asked->put.requests - before));
    EXPECT_LE(asked->put.requests - before, 15U);
    EXPECT_EQ(worker->totals().fees_credited, worker->totals().fees);
    EXPECT_LE(worker->metrics().oldest_checkpoint, seconds(35)) << "a skipped save counts as made";
  }
}

TEST_F(QuietTest, an_effect_between_own_shards_is_in_the_slot_of_its_cause) {
  Chain alice(net, 4);
  const std::uint64_t slots = worker->metrics().log.segments;
  transfer(alice, 9);
  EXPECT_EQ(worker->totals().effects_waiting, 0U);
  EXPECT_EQ(worker->metrics().log.segments - slots, 2U);
}

TEST_F(QuietTest, unchanged_groups_hold_on_to_at_most_128_slots) {
  Chain alice(net, 4);
  for (int payment = 0; payment < 70; ++payment) transfer(alice, 9);
  validator.executor().advance(seconds(61));
  const std::uint64_t slots = worker->metrics().log.segments;
  ASSERT_GT(slots, 128U);
  for (const ledger::ShardEntry& entry : validator.map().entries) ASSERT_LT(slots - entry.lineage.front().from, 128U);
}

TEST_F(QuietTest, a_successor_replays_the_fees_that_skipped_groups_have_not_saved) {
  Chain alice(net, 4);
  transfer(alice, 9);
  validator.executor().advance(seconds(61));
  const Totals before = worker->totals();
  ASSERT_GT(before.fees_credited, 0);
  const Totals after = validator.start("w0").totals();
  EXPECT_EQ(codec::encode(after), codec::encode(before));
}

TEST_F(QuietTest, a_successor_frees_its_predecessors_log_in_groups_that_never_change) {
  validator.start("w0");
  validator.executor().advance(seconds(35));
  for (const ledger::ShardEntry& entry : validator.map().entries) ASSERT_EQ(entry.lineage.size(), 1U);
}

}  // namespace
}  // namespace zef::worker
