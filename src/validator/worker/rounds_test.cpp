// Attempts and releases at a whole validator (docs/reference/protocol.md, rules P): restarts, shard moves and formats.
#include <gtest/gtest.h>

#include "ledger/identity/formats.h"
#include "protocol/testing/test_attempt.h"
#include "worker/testing/two_workers.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::TestAttempt;
using namespace std::chrono_literals;

struct WorkerRounds : testing::TwoWorkers {
  const std::string home = shard_of(net.uid(0)).value() < 512 ? "w0" : "w1";
  const std::string other = home == "w0" ? "w1" : "w0";

  TestAttempt attempt(std::uint8_t amount, std::uint32_t round) {
    const Request request = protocol::testing::Chain(net, 0).peek(protocol::testing::pay(net.uid(1), 1000U + amount));
    return {net, request, net.account_key(0), round, amount};
  }
  Answer prepare(const TestAttempt& it) { return validator.ask(SubmitAttempt{it.order, {}}); }
};

TEST_F(WorkerRounds, a_prepare_vote_survives_a_crash) {
  validator.start_all();
  ASSERT_TRUE(std::holds_alternative<SignedRoundVote>(prepare(attempt(1, 0))));
  validator.start_all();
  EXPECT_TRUE(std::holds_alternative<Contended>(refusal_of(prepare(attempt(2, 0)))));
  EXPECT_TRUE(std::holds_alternative<SignedRoundVote>(prepare(attempt(1, 0))));
}

TEST_F(WorkerRounds, a_lock_survives_a_crash_and_a_shard_move) {
  validator.start_all();
  const protocol::Release release = attempt(1, 0).release();
  RootCaches caches = protocol::testing::test_caches();
  ASSERT_TRUE(verify_vote(net.network(), caches, std::get<Voted>(validator.ask(SubmitRelease{release})).vote));

  validator.start_all();
  ASSERT_TRUE(
      validator.executor().run_until(validator.find(home)->give({shard_of(net.uid(0))}, validator.find(other)->id())));
  const Refusal refusal = refusal_of(validator.ask_worker(other, SubmitAttempt{attempt(2, 1).order, {}}));
  EXPECT_EQ(*std::get<Contended>(refusal).lock, release);
}

TEST_F(WorkerRounds, an_attempt_may_share_a_tick_with_the_certificate_before_it) {
  validator.start_all();
  protocol::testing::Chain chain(net, 0);
  const Proof first = chain.proof(protocol::testing::pay(net.uid(1), 1000));
  const TestAttempt second(net, chain.peek(protocol::testing::pay(net.uid(1), 1001)), net.account_key(0), 0, 1);
  EXPECT_EQ(std::get<UnexpectedSequenceNumber>(refusal_of(prepare(second))).expected, SequenceNumber(0));

  const auto transport = validator.transport().transport();
  net::RpcClient client(validator.executor(), *transport, validator.find(home)->client_address());
  client.call(codec::encode(Query(SubmitProof{first})), 60s, [](const Result<Bytes>&) {});
  const auto response =
      validator.executor().run_until(client.call(codec::encode(Query(SubmitAttempt{second.order, {}})), 60s));
  EXPECT_TRUE(std::holds_alternative<SignedRoundVote>(codec::decode<Answer>(response.value()).value()));
}

TEST_F(WorkerRounds, begin_once_the_store_is_upgraded) {
  const auto store = store::make_memory_store(validator.executor(), validator.bucket());
  for (const std::string& key : {ledger::format_key(), std::string(ledger::upgraded_key)})
    ASSERT_TRUE(validator.bucket()->del(key));
  ASSERT_TRUE(validator.executor().run_until(ledger::write_format(*store, 5)));
  validator.start_all();
  EXPECT_TRUE(std::holds_alternative<NotSupportedYet>(refusal_of(prepare(attempt(1, 0)))));
  EXPECT_TRUE(
      std::holds_alternative<NotSupportedYet>(refusal_of(validator.ask(SubmitRelease{attempt(1, 0).release()}))));

  ASSERT_TRUE(validator.executor().run_until(ledger::mark_upgraded(*store)));
  validator.executor().advance(2 * ledger::format_poll_period);
  EXPECT_TRUE(std::holds_alternative<SignedRoundVote>(prepare(attempt(1, 0))));
}

}  // namespace
}  // namespace zef::worker
