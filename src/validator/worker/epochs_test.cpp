// A validator's workers learn of an epoch through its store, and accounts move into it (docs/reference/epoch-rules.md).
#include <gtest/gtest.h>

#include "ledger/objects/copies.h"
#include "protocol/testing/agreement.h"
#include "store/memory_store.h"
#include "store/metered_store.h"
#include "worker/state/epoch_keeper.h"
#include "worker/testing/test_validator.h"

namespace zef::worker {
namespace {

using namespace protocol;
using namespace protocol::testing;

struct WorkerEpochs : ::testing::Test {
  TestNetwork net;
  testing::TestValidator validator{net, {"w0", "w1"}};

  WorkerEpochs() { validator.start_all(); }
  [[nodiscard]] static ShowEpochs show(const Adoption& decision) {
    ShowEpochs shown;
    shown.decisions.push_back(decision);
    return shown;
  }
  [[nodiscard]] std::size_t known(const std::string& worker) {
    return std::get<KnownEpochs>(validator.ask_worker(worker, AskEpochs{Epoch(1)})).decisions.size();
  }
};

TEST_F(WorkerEpochs, what_one_worker_is_shown_all_know_and_no_restart_forgets) {
  const Adoption decision = net.next_epoch({1});
  Adoption forged = decision;
  forged.votes.pop_back();
  EXPECT_TRUE(std::holds_alternative<Refused>(validator.ask_worker("w0", show(forged))));
  EXPECT_TRUE(std::holds_alternative<KnownEpochs>(validator.ask_worker("w0", show(decision))));
  EXPECT_EQ(known("w0"), 1U);
  EXPECT_EQ(known("w1"), 0U);
  Chain alice(net, 0);
  Request request = alice.peek(pay(net.uid(1), 1));
  request.epoch = Epoch(1);
  for (const char* worker : {"w0", "w1"})  // a query that names the epoch makes each worker refresh
    (void)validator.ask_worker(worker, SubmitOrder{net.order(request, alice.key())});
  validator.executor().advance(std::chrono::seconds(1));
  EXPECT_EQ(known("w0") + known("w1"), 2U);
  validator.start_all();
  EXPECT_EQ(known("w0") + known("w1"), 2U);
}

TEST_F(WorkerEpochs, a_worker_takes_the_successor_of_an_epoch_that_another_has_stored) {
  const Adoption first = net.next_epoch({1});
  ASSERT_TRUE(learn(net.network(), first));
  (void)validator.ask_worker("w0", show(first));
  const ShowEpochs second = show(net.next_epoch({2}));
  (void)validator.ask_worker("w1", second);
  validator.executor().advance(std::chrono::seconds(1));
  EXPECT_TRUE(std::holds_alternative<KnownEpochs>(validator.ask_worker("w1", second)));
  EXPECT_EQ(known("w1"), 2U);
}

// The worker of an instance has no account that a sweep moves, and another worker received the announcement.
struct InstanceWorker : WorkerEpochs {
  Chain alice{net, 0}, bob{net, 1};
  Agreement swap{net, alice, {&alice, &bob}};
  const crypto::SigningKey& member = net.validator_key(2);

  void expect_vote_on_retry(const Query& query) {
    const auto locks = std::get<ShowLocks>(swap.with_start(swap.show_locks({0, 1})));
    const bool first = std::holds_alternative<InstanceState>(validator.ask_worker("w0", locks));
    const std::string owner = first ? "w0" : "w1";
    ASSERT_TRUE(std::holds_alternative<InstanceState>(validator.ask_worker(owner, locks)));
    (void)validator.ask_worker(first ? "w1" : "w0", show(net.next_epoch({1})));
    EXPECT_TRUE(std::holds_alternative<Refused>(validator.ask_worker(owner, query)));
    validator.executor().advance(std::chrono::seconds(2));
    EXPECT_TRUE(std::holds_alternative<Voted>(validator.ask_worker(owner, query)));
  }
};

TEST_F(InstanceWorker, learns_the_epoch_from_a_members_proposal) {
  SubmitProposal message = swap.propose(Round(0), Aborted{}, 0);
  message.delegate = member.public_key();
  message.signature = net.sign(message.proposal, member);
  expect_vote_on_retry(message);
}

TEST_F(InstanceWorker, learns_the_epoch_from_a_members_timeout_request) {
  AskTimeout message = swap.ask_timeout(Round(0), 0);
  message.delegate = member.public_key();
  message.signature = net.sign(AskedTimeout{first_epoch, swap.uid(), Round(0)}, member);
  expect_vote_on_retry(message);
}

TEST_F(WorkerEpochs, decisions_come_in_pages_of_at_least_one) {
  validator.options().history.page_bytes = 100;
  validator.start_all();
  const Adoption first = net.next_epoch({1});
  ASSERT_TRUE(learn(net.network(), first));
  const Adoption second = net.next_epoch({2});
  (void)validator.ask_worker("w0", ShowEpochs{{first, second}});
  for (const Adoption& decision : {first, second})
    EXPECT_EQ(std::get<KnownEpochs>(validator.ask_worker("w0", AskEpochs{decision.what.next.number})).decisions,
              std::vector{decision});
}

Task<> count_if_taken(EpochKeeper& keeper, ShowEpochs shown, int& taken) {
  if (std::holds_alternative<KnownEpochs>(co_await keeper.take(std::move(shown)))) ++taken;
}

TEST_F(WorkerEpochs, a_decision_that_many_show_at_once_is_written_once) {
  auto& executor = validator.executor();
  store::MeteredStore bucket(store::make_memory_store(executor), executor);
  const Network network(net.genesis());
  EpochKeeper keeper(executor, bucket, network, page_bytes_max, [] {});
  const Adoption decision = net.next_epoch({1});
  Adoption forged = decision;
  forged.votes.pop_back();
  int taken = 0;
  TaskScope queries;
  queries.spawn(count_if_taken(keeper, show(forged), taken));
  for (int i = 0; i < 500; ++i) queries.spawn(count_if_taken(keeper, show(decision), taken));
  executor.advance(std::chrono::seconds(1));
  EXPECT_EQ(taken, 500);
  EXPECT_EQ(bucket.metrics().put.requests, 2U);  // with its copy
}

TEST_F(WorkerEpochs, a_scrub_rewrites_a_lost_epoch) {
  validator.options().scrub_period = std::chrono::minutes(1);
  validator.start_all();
  (void)validator.ask_worker("w0", show(net.next_epoch({1})));
  ASSERT_TRUE(validator.bucket()->del(ledger::epoch_key(Epoch(1))));
  validator.executor().advance(std::chrono::seconds(61));
  validator.start_all();
  EXPECT_EQ(known("w1"), 1U);
}

TEST_F(WorkerEpochs, a_stop_rewrites_a_lost_epoch) {
  (void)validator.ask_worker("w0", show(net.next_epoch({1})));
  const std::string key = ledger::epoch_key(Epoch(1));
  for (const std::string& lost : {key, std::string(ledger::copies_prefix) + key})
    ASSERT_TRUE(validator.bucket()->del(lost));
  validator.crash("w1");
  ASSERT_TRUE(validator.executor().run_until(validator.find("w0")->drain()));
  validator.start_all();
  EXPECT_EQ(known("w1"), 1U);
}

TEST_F(WorkerEpochs, a_worker_whose_shards_all_lack_an_epoch_starts_and_can_be_shown_it) {
  const Adoption decision = net.next_epoch();
  (void)validator.ask_worker("w0", show(decision));
  for (std::uint16_t shard = 0; shard < shard_count / 2; ++shard)  // as a sweep does
    (void)validator.ask_worker("w0", QueryBehind{ShardId(shard), Epoch(1), {}});
  validator.crash("w0");
  const std::string key = ledger::epoch_key(Epoch(1));
  for (const std::string& lost : {key, std::string(ledger::copies_prefix) + key})
    ASSERT_TRUE(validator.bucket()->del(lost));
  ASSERT_TRUE(validator.try_start("w0"));
  ASSERT_EQ(validator.find("w0")->shard_count(), 0U);
  EXPECT_TRUE(std::holds_alternative<KnownEpochs>(validator.ask_worker("w0", show(decision))));
  validator.executor().advance(std::chrono::seconds(61));
  EXPECT_EQ(validator.find("w0")->shard_count(), shard_count / 2);
}

TEST_F(WorkerEpochs, a_damaged_epoch_is_read_from_its_copy_and_rewritten_by_a_scrub) {
  validator.options().scrub_period = std::chrono::minutes(1);
  (void)validator.ask_worker("w0", show(net.next_epoch({1})));
  const std::string key = ledger::epoch_key(Epoch(1));
  const auto stored = [&] { return Bytes(validator.bucket()->get(key, std::nullopt).value().value().bytes); };
  const Bytes intact = stored();
  Bytes damaged = intact;
  damaged[damaged.size() / 2] ^= 1U;
  validator.bucket()->damage(key, std::move(damaged));
  validator.start_all();
  EXPECT_EQ(known("w1"), 1U);
  validator.executor().advance(std::chrono::seconds(61));
  EXPECT_EQ(stored(), intact);
}

TEST_F(WorkerEpochs, an_account_leaves_and_enters_and_a_restart_keeps_it_there) {
  Chain alice(net, 0);
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{alice.proof(pay(net.uid(1), 1))})));
  const Adoption decision = net.next_epoch();
  for (const char* worker : {"w0", "w1"}) (void)validator.ask_worker(worker, show(decision));
  ASSERT_TRUE(learn(net.network(), decision));

  const Answer own = validator.ask(AskStanding{alice.account(), Epoch(0), {}});
  const auto* standing = std::get_if<SignedStanding>(&own);
  ASSERT_NE(standing, nullptr);
  EXPECT_EQ(standing->standing.next, SequenceNumber(1));
  ShowStandings shown{.account = alice.account(), .standings = {}};
  for (const std::size_t other : {0, 1})
    shown.standings.push_back({standing->standing, ValidatorIndex(static_cast<std::uint16_t>(other)),
                               net.sign(standing->standing, net.validator_key(other))});
  EXPECT_TRUE(std::holds_alternative<Refused>(validator.ask(shown))) << "no quorum";
  shown.standings.push_back(*standing);
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(shown)));

  Request request = alice.peek(pay(net.uid(1), 2));
  request.epoch = Epoch(1);
  for (int round = 0; round < 2; ++round) {
    const Answer answer = validator.ask(SubmitOrder{net.order(request, alice.key())});
    const auto* voted = std::get_if<Voted>(&answer);
    ASSERT_NE(voted, nullptr);
    RootCaches caches = test_caches();
    EXPECT_TRUE(verify_vote(net.network(), caches, voted->vote));
    validator.start_all();
  }
  const Answer behind = validator.ask(QueryBehind{shard_of(alice.account()), Epoch(1), {}});
  EXPECT_EQ(std::ranges::count(std::get<Behind>(behind).accounts, alice.account()), 0);

  // The copy replaces a lost epoch.
  const std::string key = ledger::epoch_key(Epoch(1));
  ASSERT_TRUE(validator.bucket()->del(key));
  validator.start_all();
  for (const char* worker : {"w0", "w1"}) EXPECT_TRUE(validator.find(worker)->blocked().empty());
  EXPECT_TRUE(validator.bucket()->get(key, std::nullopt).value().has_value());

  // Without the epoch's objects the shard is blocked, and the error names what to restore.
  for (const std::string& lost : {key, std::string(ledger::copies_prefix) + key})
    ASSERT_TRUE(validator.bucket()->del(lost));
  validator.start_all();
  ledger::BlockedShards blocked = validator.find("w0")->blocked();
  blocked.insert(validator.find("w1")->blocked().begin(), validator.find("w1")->blocked().end());
  ASSERT_TRUE(blocked.contains(shard_of(alice.account())));
  EXPECT_TRUE(blocked.at(shard_of(alice.account())).message.starts_with(key + ": missing"));
}

TEST_F(WorkerEpochs, testifies_to_what_it_has_executed_also_after_a_restart) {
  Chain alice(net, 0);
  std::vector<Request> requests;
  for (int i = 0; i < 3; ++i) {
    requests.push_back(alice.next(pay(net.uid(1), 1)));
    ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{net.proof(requests.back())})));
  }
  for (int round = 0; round < 2; ++round) {
    for (const Request& request : requests) {
      const Answer answer = validator.ask(AskTestimony{alice.account(), request.sequence_number});
      const auto* said = std::get_if<SignedTestimony>(&answer);
      ASSERT_NE(said, nullptr);
      EXPECT_EQ(said->testimony, (Testimony{alice.account(), request.sequence_number, hash_of(net.id(), request)}));
      crypto::RootCache roots(1);
      EXPECT_TRUE(
          verify_signed(net.network(), roots, net.validator_key(3).public_key(), said->testimony, said->signature));
    }
    EXPECT_EQ(std::get<Refused>(validator.ask(AskTestimony{alice.account(), SequenceNumber(3)})).why,
              Refusal(NotFound{}));
    validator.start_all();
  }
}

TEST_F(WorkerEpochs, executes_what_retired_keys_certify_only_on_the_word_of_later_ones) {
  Chain alice(net, 0);
  const Request request = alice.next(pay(net.uid(1), 1));
  const Proof proof = net.proof(request);
  for (const std::size_t replaced : {0, 1}) {
    const Adoption decision = net.next_epoch({replaced});
    for (const char* worker : {"w0", "w1"}) (void)validator.ask_worker(worker, show(decision));
    ASSERT_TRUE(learn(net.network(), decision));
  }
  const Refusal needed = TestimonyNeeded{Epoch(1)};
  EXPECT_EQ(std::get<Refused>(validator.ask(SubmitProof{proof})).why, needed);
  const Testimony testimony{alice.account(), SequenceNumber(0), hash_of(net.id(), request)};
  SubmitTestified testified{proof, {.epoch = Epoch(2), .signatures = {}}};
  testified.testimonies.signatures.emplace_back(ValidatorIndex(0), net.sign(testimony, net.validator_key(0, Epoch(2))));
  EXPECT_EQ(std::get<Refused>(validator.ask(testified)).why, needed);
  EXPECT_EQ(validator.account(alice.account())->next, SequenceNumber(0));
  testified.testimonies.signatures.emplace_back(ValidatorIndex(2), net.sign(testimony, net.validator_key(2, Epoch(2))));
  EXPECT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(testified)));
  validator.start_all();
  EXPECT_EQ(validator.account(alice.account())->next, SequenceNumber(1));
  EXPECT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{proof}))) << "it is done";
}

TEST_F(WorkerEpochs, acknowledges_an_old_certificate_of_a_forgotten_number_only_if_it_was_executed) {
  Chain alice(net, 0);
  std::vector<Request> requests;
  for (std::size_t i = 0; i < proof_requests_max; ++i) requests.push_back(alice.next(Skip{}));
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{net.chain_proof(requests)})));
  const Adoption decision = net.next_epoch({0, 1});
  for (const char* worker : {"w0", "w1"}) (void)validator.ask_worker(worker, show(decision));
  ASSERT_TRUE(learn(net.network(), decision));
  Request moving = alice.peek(Skip{});
  moving.epoch = Epoch(1);
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{net.proof(moving)})));

  Request never = requests[5];
  never.operation = pay(net.uid(1), 900'000);
  const auto refuses = [&](const Proof& proof) {
    const Answer answer = validator.ask(SubmitProof{proof});
    const auto* refused = std::get_if<Refused>(&answer);
    return refused != nullptr && std::holds_alternative<InvalidCertificate>(refused->why);
  };
  Proof unsigned_proof = net.proof(never);
  for (auto& [index, signature] : unsigned_proof.certificate.votes) signature.signature = {};
  EXPECT_TRUE(refuses(unsigned_proof));
  EXPECT_TRUE(refuses(net.proof(never))) << "signed with retired keys";
  const Answer answer = validator.ask(SubmitProof{net.proof(requests[5])});
  const auto* state = std::get_if<SignedAccountState>(&answer);
  ASSERT_NE(state, nullptr);
  EXPECT_EQ(state->state.next, SequenceNumber(proof_requests_max + 1));
  for (const char* worker : {"w0", "w1"})
    EXPECT_EQ(std::get<Totals>(validator.ask_worker(worker, QueryTotals{})).conflicts, 0U) << "it is no evidence";
}

TEST_F(WorkerEpochs, a_validator_without_a_seat_refuses_an_order_before_its_other_checks) {
  const Adoption decision = net.next_epoch({3});
  for (const char* worker : {"w0", "w1"}) (void)validator.ask_worker(worker, show(decision));
  Chain alice(net, 0);
  ASSERT_TRUE(std::holds_alternative<SignedStanding>(validator.ask(AskStanding{alice.account(), Epoch(0), {}})));
  Request request = alice.peek(pay(net.uid(1), 1));
  request.sequence_number = SequenceNumber(7);  // R4 would refuse it
  EXPECT_EQ(std::get<Refused>(validator.ask(SubmitOrder{net.order(request, alice.key())})).why,
            Refusal(WrongEpoch{Epoch(1)}));
}

}  // namespace
}  // namespace zef::worker
