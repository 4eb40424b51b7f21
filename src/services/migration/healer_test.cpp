// A healer among validators that lag, lie or fail (docs/internals/healing.md, H3 to H6).
#include "migration/healer.h"

#include <gmock/gmock.h>

#include "client/testing/local_network.h"
#include "store/memory_store.h"

namespace zef::migration {
namespace {

using namespace client::testing;
using namespace std::chrono_literals;
using protocol::testing::Chain;
using protocol::testing::skip;

// Validator 3 has the healer, and misses what execute() sends.
struct Healing : ::testing::Test {
  LocalNetwork net;
  std::unique_ptr<QuorumDriver> driver = net.driver();
  std::shared_ptr<store::MemoryState> bucket = std::make_shared<store::MemoryState>();
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(net.executor, bucket);
  Chain alice{net.network, 0};
  std::optional<Healer> healer;

  Healing() { restart(); }
  Task<Result<Bytes>> sign(ledger::peer::PeerRequest request) {
    const auto& introduction = std::get<Introduction>(std::get<ledger::peer::SignForHealer>(request).statement);
    co_return codec::encode(
        ledger::peer::HealerSignature{net.network.sign(introduction, net.network.validator_key(3))});
  }
  void restart() {
    healer.emplace(Healer::Parts{*driver, driver->validator(3), std::bind_front(&Healing::sign, this), *store});
    ASSERT_TRUE(net.run(healer->load()));
  }
  void execute(const Request& request, std::vector<std::size_t> at = {0, 1, 2}) {
    for (const std::size_t i : at)
      ASSERT_TRUE(std::holds_alternative<SignedAccountState>(*net[i].answer(SubmitProof{net.network.proof(request)})));
  }
  void heal(Duration time = 5s) {
    healer->probe_soon(Reach::all);
    net.executor.advance(time);
  }
  [[nodiscard]] bool is_level_since(MonotonicTime time) {
    return healer->lag().state().level_as_of(healer->lag().now()) >= time;
  }
  [[nodiscard]] std::uint64_t queries() { return net[0].answered() + net[1].answered() + net[2].answered(); }
  [[nodiscard]] store::Tag saved_version() { return bucket->get(healing_key, {}).value().value().tag; }
  // Validator `liar` changes its pages, and signs them.
  void falsify(std::size_t liar, std::function<void(ShardChanges&)> change) {
    net[liar].intercept([=, this, is_inside = false](const Query& query) mutable -> std::optional<Answer> {
      if (!std::holds_alternative<QueryChanges>(query) || is_inside) return std::nullopt;
      is_inside = true;
      auto all = std::get<ChangesPages>(*net[liar].answer(query));
      is_inside = false;
      std::ranges::for_each(all.pages[0].page.shards, change);
      all.pages[0].signature = net.network.sign(all.pages[0].page, net.network.validator_key(liar));
      return all;
    });
  }
};

TEST_F(Healing, missed_payments_are_repaired_and_then_only_probes_are_sent) {
  for (int i = 0; i < 10; ++i) execute(alice.next(protocol::testing::pay(Uid::genesis(1), 5)));
  heal();
  EXPECT_EQ(net[3].digests(), net[0].digests());
  net.executor.advance(2min);
  const auto own = net[3].answered(), others = queries();
  const store::Tag version = saved_version();
  net.executor.advance(5h);
  EXPECT_EQ(queries(), others) << "nothing is unfinished";

  restart();
  const MonotonicTime began = net.executor.now();
  heal(2min);
  EXPECT_TRUE(is_level_since(began));
  EXPECT_EQ(queries(), others + 6) << "the totals and the epochs of each peer";
  EXPECT_EQ(net[3].answered(), own) << "a resting validator would not wake";
  EXPECT_EQ(saved_version(), version);
}

TEST_F(Healing, requests_that_the_validator_has_too_cause_no_read_of_an_account) {
  execute(alice.next(skip()), {0, 1, 2, 3});
  net[3].refuse<QueryAccount>(NotSupportedYet{});
  const MonotonicTime began = net.executor.now();
  heal();
  EXPECT_TRUE(is_level_since(began));
  EXPECT_EQ(healer->lag().metrics().uploads.proofs, 0U);
}

TEST_F(Healing, a_peer_that_stays_behind_is_prompted_once_for_each_count) {
  std::size_t prompts = 0;
  net[0].intercept([&](const Query& query) -> std::optional<Answer> {
    const auto* report = std::get_if<QueryReport>(&query);
    if (report == nullptr) return std::nullopt;
    prompts += report->fresh ? 1 : 0;
    return SignedReport{{}, net.network.sign(ValidatorReport{}, net.network.validator_key(0)), 0};
  });
  for (const std::size_t expected : {1, 2}) {
    execute(alice.next(skip()), {1, 2, 3});
    for (int probe = 0; probe < 3; ++probe) heal();
    EXPECT_EQ(prompts, expected);
  }
}

TEST_F(Healing, a_probe_during_a_pass_is_not_repeated) {
  execute(alice.next(skip()));
  heal(1s);
  heal();
  const auto before = queries();
  net.executor.advance(2min);
  EXPECT_EQ(queries(), before);
}

// Two passes yield Alice's shard, and list it again after the probe. Her second request then makes up for Bob's in the sum.
TEST_F(Healing, cursors_that_were_read_after_a_probe_do_not_satisfy_it) {
  Chain bob{net.network, 1};
  ASSERT_NE(shard_of(bob.account()), shard_of(alice.account()));
  net[3].set_delays([] { return 10ms; });
  execute(alice.next(skip()));
  heal(1s);
  execute(bob.next(skip()));
  const MonotonicTime acknowledged = net.executor.now();
  heal(500ms);
  execute(alice.next(skip()));
  net.executor.advance(3s);
  ASSERT_EQ(net[3].account(bob.account())->next, SequenceNumber(0));
  EXPECT_FALSE(is_level_since(acknowledged));
  net.executor.advance(30s);
  EXPECT_EQ(net[3].account(bob.account())->next, SequenceNumber(1));
}

TEST_F(Healing, a_closed_account_is_brought_too) {
  execute(alice.next(protocol::testing::close_account()));
  heal();
  EXPECT_TRUE(net[3].account(alice.account())->closed);
}

TEST_F(Healing, a_request_that_only_one_peer_has_is_brought) {
  execute(alice.next(skip()), {1});
  heal();
  EXPECT_EQ(net[3].account(alice.account())->next, SequenceNumber(1));
}

TEST_F(Healing, a_lost_or_damaged_object_causes_a_pass_from_zero) {
  execute(alice.next(skip()));
  heal(2min);
  bucket->damage(healing_key, to_bytes(as_bytes("damaged")));
  execute(alice.next(skip()));
  restart();
  heal(2min);
  EXPECT_EQ(net[3].digests(), net[0].digests());
  EXPECT_EQ(net.run(read_healing_record(*store)).value().value().cursors.size(), 3U);
}

TEST_F(Healing, a_request_between_two_pages_is_not_lost) {
  const ShardId shard = shard_of(alice.account());
  while (shard_of(alice.account().child(alice.sequence_number())) != shard) execute(alice.next(skip()), {0, 3});
  const Request opening = alice.open_child(alice.key());
  execute(opening, {0, 3});
  execute(alice.child_of(opening, alice.key()).next(skip()), {0, 3});
  falsify(0, [&](ShardChanges& changes) {  // each page has one account, and the first one then pays
    if (changes.accounts.size() < 2) return;
    changes.accounts.resize(1);
    changes.more_after = alice.account();
    execute(alice.next(skip()), {0});
  });
  heal();
  heal();
  EXPECT_EQ(net[3].account(alice.account())->next, alice.sequence_number());
}

TEST_F(Healing, a_pass_that_has_yielded_a_shard_lists_only_that_one_again) {
  execute(alice.next(skip()));
  net[3].set_delays([] { return 10ms; });  // so that the three uploads overlap
  std::array<std::size_t, 3> listed{};
  for (std::size_t peer = 0; peer < listed.size(); ++peer)
    net[peer].intercept([&listed, peer](const Query& query) -> std::optional<Answer> {
      if (const auto* changes = std::get_if<QueryChanges>(&query)) listed[peer] += changes->cursors.size();
      return std::nullopt;
    });
  const MonotonicTime began = net.executor.now();
  heal();
  EXPECT_TRUE(is_level_since(began));
  EXPECT_THAT(listed, ::testing::UnorderedElementsAre(shard_count, shard_count + 1, shard_count + 1));
}

TEST_F(Healing, the_pages_of_another_key_do_not_count) {
  execute(alice.next(skip()));
  for (const std::size_t i : {0, 1})
    net[i].intercept([this](const Query& query) {
      return std::holds_alternative<QueryChanges>(query) ? net[3].answer(query) : std::nullopt;
    });
  net.set_away(2, true);
  const auto level = net.run(healer->lag().become_level());
  ASSERT_FALSE(level);
  EXPECT_THAT(level.error().message, ::testing::HasSubstr("too few validators"));
}

TEST_F(Healing, a_member_needs_the_previous_quorum_until_it_has_swept) {
  const Adoption decision = net.change({0, 1});
  for (const auto& validator : net.validators) (void)validator->answer(ShowEpochs{{decision}});
  net.run(driver->learn_epochs());
  for (const std::size_t outgoing : {0, 1}) net.set_away(outgoing, true);
  EXPECT_FALSE(net.run(healer->lag().become_level()));
  healer->lag().state().set_swept(Epoch(1));
  EXPECT_TRUE(net.run(healer->lag().become_level()));
}

TEST_F(Healing, a_peer_that_invents_entries_is_asked_ever_more_rarely) {
  execute(alice.next(skip()));
  std::size_t passes = 0;
  falsify(0, [&](ShardChanges& changes) {
    if (changes.shard != shard_of(alice.account())) return;
    changes.accounts = {{alice.account(), SequenceNumber(99)}};
    ++passes;
  });
  const MonotonicTime began = net.executor.now();
  for (int probe = 0; probe < 360; ++probe) heal(10s);
  EXPECT_TRUE(is_level_since(began + 59min));
  EXPECT_LE(passes, 12U);
}

TEST_F(Healing, a_peer_that_pages_without_end_delays_nothing_and_is_cut_off) {
  execute(alice.next(skip()));
  std::uint64_t pages = 0;
  falsify(0, [&](ShardChanges& changes) {
    if (changes.shard == shard_of(alice.account())) changes = {changes.shard, 1, {}, Uid::genesis(++pages)};
  });
  const MonotonicTime began = net.executor.now();
  for (int probe = 0; probe < 30; ++probe) heal(10s);
  EXPECT_TRUE(is_level_since(began));
  EXPECT_EQ(net[3].digests(), net[1].digests());
  EXPECT_LT(pages, 2000U);
}

TEST_F(Healing, an_entry_that_the_validator_refuses_is_skipped_only_if_a_quorum_lacks_it) {
  net[3].refuse<SubmitProof>(InvalidCertificate{"the account has left this certificate's epoch"});
  const Request request = alice.next(skip());
  execute(request, {0});
  net.set_away(1, true);
  EXPECT_FALSE(net.run(healer->lag().become_level()));  // too few validators deny it
  net.set_away(1, false);
  net.executor.advance(1min);
  heal(1min);
  EXPECT_EQ(healer->status().lag.skipped, 1U);

  execute(request, {1, 2});
  const MonotonicTime began = net.executor.now();
  heal(1min);
  EXPECT_FALSE(is_level_since(began));
}

TEST_F(Healing, the_status_shows_lag_until_a_repeated_probe_has_repaired_it) {
  execute(alice.next(skip()));
  for (const std::size_t i : {0, 1, 2}) net[i].refuse<QueryHistories>(NotSupportedYet{"history"});
  heal(3min);
  LagStatus status = net.run(read_healer_status(*store)).value().value().lag;
  EXPECT_TRUE(status.is_member);
  EXPECT_NE(status.behind_ms, 0U);
  for (const std::size_t i : {0, 1, 2}) net[i].intercept(nullptr);
  net.executor.advance(15min);
  status = net.run(read_healer_status(*store)).value().value().lag;
  EXPECT_EQ(status.behind_ms, 0U);
  EXPECT_NE(status.level_ms, 0U);
  EXPECT_EQ(net[3].digests(), net[0].digests());
}

TEST_F(Healing, peers_of_an_earlier_release_do_not_count_as_lag) {
  execute(alice.next(skip()));
  for (const std::size_t i : {0, 1}) net[i].refuse<QueryChanges>(Malformed{"unknown variant"});
  for (int probe = 0; probe < 30; ++probe) heal(10s);
  EXPECT_EQ(healer->status().lag.behind_ms, 0U);
}

TEST_F(Healing, a_duty_that_waits_repeats_the_probe_with_doubling_pauses) {
  std::vector<Duration> runs;
  const auto wait = []() -> Task<Healer::Step> { co_return Healer::Step::waiting; };
  healer->add_duty([&, began = net.executor.now()](Reach /*reach*/) {
    runs.push_back(std::chrono::floor<std::chrono::seconds>(net.executor.now() - began));
    return wait();
  });
  heal(100s);
  EXPECT_THAT(runs, ::testing::ElementsAre(0s, 10s, 30s, 70s));
}

}  // namespace
}  // namespace zef::migration
