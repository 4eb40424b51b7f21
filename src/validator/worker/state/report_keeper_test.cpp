#include "worker/state/report_keeper.h"

#include <gtest/gtest.h>

#include "base/unix_time.h"
#include "ledger/reports.h"
#include "ledger/voting.h"
#include "store/memory_store.h"
#include "worker/testing/test_validator.h"

namespace zef::worker {
namespace {

using namespace protocol;
using namespace std::chrono_literals;

struct WorkerReports : ::testing::Test {
  protocol::testing::TestNetwork net;
  testing::TestValidator validator{net, {"w0", "w1"}};
  zef::testing::ManualExecutor& executor = validator.executor();
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor, validator.bucket());
  const Approve what{Round(5), net.next_epoch({1}).what.next};

  WorkerReports() { validator.start_all(); }
  SignedReport report(bool fresh = false) {
    auto got = std::get<SignedReport>(validator.ask(QueryReport{fresh}));
    crypto::RootCache roots(1);
    EXPECT_TRUE(verify_signed(net.network(), roots, net.validator_key(3).public_key(), got.report, got.signature));
    return got;
  }
  void consent(Duration lasts) {
    const Consent terms{what, to_unix_ms(executor.wall_now() + lasts), false, {}, {}};
    ASSERT_TRUE(executor.run_until(ledger::give_consent({*store, net.validator_key(3), net.network()}, terms, {})));
  }
  // Returns why the worker refuses.
  std::string adopt() {
    Approval approval{what, {}};
    for (std::uint16_t i = 0; i < 3; ++i)
      approval.votes.emplace_back(ValidatorIndex(i), net.sign(what, net.validator_key(i)));
    const auto transport = validator.transport().transport();
    net::RpcClient link(executor, *transport, validator.find("w1")->internal_address());
    const Bytes call = codec::encode(PeerRequest(AdoptEpoch{approval}));
    return decode_answer<CommandAnswer>(executor.run_until(link.call(call, 10s))).value().refused;
  }
};

TEST_F(WorkerReports, a_probe_gets_the_cached_report_and_a_prompt_the_stored_one) {
  EXPECT_EQ(report().prompted_ms, 0U);
  consent(1h);
  EXPECT_FALSE(report().report.consent);
  const std::uint64_t prompted_ms = report(/*fresh=*/true).prompted_ms;
  EXPECT_EQ(report().report.consent->approved, net.sign(what, net.validator_key(3)));
  EXPECT_EQ(report().prompted_ms, prompted_ms);
  EXPECT_GT(report(/*fresh=*/true).prompted_ms, prompted_ms);
}

TEST_F(WorkerReports, a_lost_prompt_only_delays_the_report) {
  EXPECT_FALSE(report().report.progress.level);
  ASSERT_TRUE(executor.run_until(ledger::change_progress(*store, [](HealerProgress& it) { it.level = true; })).value());
  executor.advance(ReportKeeper::cache_lasts);
  EXPECT_TRUE(report().report.progress.level);
}

TEST_F(WorkerReports, only_a_prompt_counts_as_activity) {
  const auto activity = [&] {
    return validator.find("w0")->ticks().client_queries + validator.find("w1")->ticks().client_queries;
  };
  (void)report();
  EXPECT_EQ(activity(), 0U);
  (void)report(/*fresh=*/true);
  EXPECT_GT(activity(), 0U);
}

TEST_F(WorkerReports, a_consent_leaves_the_cached_report_when_it_expires) {
  consent(1min);
  EXPECT_TRUE(report().report.consent);
  executor.advance(1min);
  EXPECT_FALSE(report().report.consent);
  EXPECT_EQ(adopt(), "the consent has expired");
}

TEST_F(WorkerReports, adopts_only_with_a_consent_and_reports_the_vote_until_the_epoch_begins) {
  EXPECT_EQ(adopt(), "the operator has not consented to this proposal and round");
  consent(1h);
  EXPECT_EQ(adopt(), "");
  validator.start_all();
  EXPECT_EQ(report().report.consent->adopted, net.sign(Adopt{what.round, what.next}, net.validator_key(3)));
  const char* const other = validator.find("w0")->serves(report_shard) ? "w1" : "w0";
  (void)validator.ask_worker(other, ShowEpochs{{net.next_epoch({2})}});
  const ValidatorReport after = report(/*fresh=*/true).report;
  EXPECT_EQ(after.epoch, Epoch(1));
  EXPECT_FALSE(after.consent || after.lock);
}

}  // namespace
}  // namespace zef::worker
