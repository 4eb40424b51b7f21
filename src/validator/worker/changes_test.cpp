// Stamps, QueryChanges and the budgets of healers at a whole validator (docs/internals/healing.md, H1, H2 and H4).
#include <gmock/gmock.h>

#include "base/unix_time.h"
#include "ledger/identity/formats.h"
#include "store/forwarding_store.h"
#include "worker/testing/two_workers.h"

namespace zef::worker {
namespace {

using namespace protocol;
using namespace protocol::testing;
using namespace std::chrono_literals;

struct Changes : testing::TwoWorkers {
  zef::testing::ManualExecutor& executor = validator.executor();
  Chain parent{net, 5};
  const ShardId shard = shard_of(parent.account());
  const std::string home = shard.value() < 512 ? "w0" : "w1";
  std::deque<Chain> neighbours;  // children in the parent's shard

  Changes() { validator.options().checkpoints.every = 2s; }
  void execute(const Proof& proof) {
    ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{proof})));
  }
  void open_neighbours(std::size_t count) {
    while (neighbours.size() < count) {
      std::vector<Request> requests;
      while (requests.size() < proof_requests_max) {
        const bool is_near = shard_of(parent.account().child(parent.sequence_number())) == shard;
        requests.push_back(is_near ? parent.open_child(parent.key(), Amount(5000)) : parent.next(skip()));
        if (is_near && neighbours.size() < count) neighbours.push_back(parent.child_of(requests.back(), parent.key()));
      }
      execute(net.chain_proof(requests));
    }
    ASSERT_TRUE(validator.settle());
    for (Chain& it : neighbours) execute(it.proof(skip()));
  }
  void catch_up(std::size_t requests, const std::function<Request()>& next) {
    QueryBatch batch{shard, {}};
    while (batch.queries.size() < requests)
      batch.queries.emplace_back(SubmitProof{net.chain_proof(std::vector{next()})});
    ASSERT_TRUE(std::holds_alternative<BatchAnswers>(validator.ask(batch)));
  }
  ShardChanges page(std::uint64_t since, std::optional<Uid> after = {}, const std::string& worker = "") {
    const QueryChanges query{{}, {ShardCursor{shard, since, std::move(after)}}};
    const auto all = std::get<ChangesPages>(validator.ask_worker(worker.empty() ? home : worker, query));
    const auto& [found, signature] = all.pages.at(0);
    crypto::RootCache roots(1);
    EXPECT_TRUE(verify_signed(net.network(), roots, net.validator_key(3).public_key(), found, signature));
    EXPECT_EQ(found.query, hash_of(query));
    return found.shards.at(0);
  }
  std::vector<ChangedAccount> since(std::uint64_t count) {
    std::vector<ChangedAccount> all;
    for (ShardChanges one = page(count);; one = page(count, one.more_after)) {
      std::ranges::copy(one.accounts, std::back_inserter(all));
      if (!one.more_after) return all;
    }
  }
  static ChangedAccount entry(const Chain& chain) { return {chain.account(), chain.sequence_number()}; }
  std::uint64_t table_gets() { return validator.find(home)->metrics().table_reads.gets; }
  void cool() {
    executor.advance(15s);
    ASSERT_EQ(validator.find(home)->metrics().working_rows, 0U);
  }
  void enable_cooling() {
    validator.options().tables = {
        .cool_after = 2s, .rows_min = 1, .cache_bytes = 0, .compaction = {.block_bytes = 400}};
    validator.options().fee_period = 1s;
  }
};

TEST_F(Changes, list_only_the_accounts_that_have_executed_since_the_cursor) {
  validator.start_all();
  EXPECT_THAT(since(0), ::testing::IsEmpty());
  open_neighbours(3);
  EXPECT_EQ(since(0).size(), 4U);
  const std::uint64_t count = page(0).count;
  EXPECT_THAT(since(count), ::testing::IsEmpty());
  execute(neighbours[2].proof(pay(neighbours[0].account(), 7)));
  execute(neighbours[1].proof(close_account()));
  EXPECT_THAT(since(count), ::testing::ElementsAre(entry(neighbours[1]), entry(neighbours[2])));
  EXPECT_THAT(since(count + 1), ::testing::ElementsAre(entry(neighbours[1])));
}

TEST_F(Changes, survive_a_restart) {
  validator.start_all();
  open_neighbours(2);
  const std::uint64_t count = page(0).count;
  execute(neighbours[0].proof(skip()));
  executor.advance(5s);  // a checkpoint
  execute(neighbours[1].proof(skip()));
  validator.start_all();
  EXPECT_THAT(since(count), ::testing::ElementsAre(entry(neighbours[0]), entry(neighbours[1])));
  const std::string other = home == "w0" ? "w1" : "w0";
  ASSERT_TRUE(executor.run_until(validator.find(home)->give({shard}, validator.find(other)->id())));
  EXPECT_THAT(page(count + 1, {}, other).accounts, ::testing::ElementsAre(entry(neighbours[1])));
}

TEST_F(Changes, are_found_among_cold_accounts) {
  enable_cooling();
  validator.options().history.page_bytes = 1024;  // four entries
  validator.start_all();
  open_neighbours(12);
  const std::uint64_t count = page(0).count;
  cool();
  std::uint64_t gets = table_gets();
  EXPECT_THAT(since(count), ::testing::IsEmpty());
  EXPECT_EQ(table_gets(), gets);

  execute(neighbours[7].proof(close_account()));
  cool();
  execute(neighbours[3].proof(skip()));
  gets = table_gets();
  EXPECT_THAT(since(count), ::testing::ElementsAre(entry(neighbours[3]), entry(neighbours[7])));
  EXPECT_EQ(table_gets(), gets + 1);

  std::vector<ChangedAccount> all{entry(parent)};
  std::ranges::transform(neighbours, std::back_inserter(all), entry);
  EXPECT_EQ(since(0), all);
}

TEST_F(Changes, include_what_was_executed_in_store_format_5) {
  const auto store = store::make_memory_store(executor, validator.bucket());
  for (const std::string& key : {ledger::format_key(), std::string(ledger::upgraded_key)})
    ASSERT_TRUE(validator.bucket()->del(key));
  ASSERT_TRUE(executor.run_until(ledger::write_format(*store, 5)));
  validator.start_all();
  open_neighbours(2);
  const std::uint64_t count = page(0).count;
  execute(neighbours[0].proof(skip()));
  ASSERT_TRUE(executor.run_until(ledger::mark_upgraded(*store)));
  executor.advance(2 * ledger::format_poll_period);
  execute(neighbours[1].proof(skip()));
  EXPECT_THAT(since(count), ::testing::IsSupersetOf({entry(neighbours[0]), entry(neighbours[1])}));
  EXPECT_THAT(since(count + 1), ::testing::ElementsAre(entry(neighbours[1])));
}

TEST_F(Changes, wait_for_the_wal) {
  validator.options().log.flushes_per_second_max = 1;
  validator.options().log.flush_burst = 1;
  validator.start_all();
  execute(parent.proof(skip()));
  const auto transport = validator.transport().transport();
  net::RpcClient client(executor, *transport, validator.find(home)->client_address());
  const auto slots = validator.find(home)->slots_confirmed();
  client.call(codec::encode(Query(SubmitProof{parent.proof(skip())})), 10s, [](const Result<Bytes>&) {});
  executor.advance(10ms);
  ASSERT_EQ(validator.find(home)->totals().executed, 2U);
  ASSERT_EQ(validator.find(home)->slots_confirmed(), slots);
  (void)validator.ask_worker(home, QueryChanges{{}, {ShardCursor{shard, 0, {}}}});
  EXPECT_GT(validator.find(home)->slots_confirmed(), slots);
}

struct HealerBudgets : Changes {
  HealerBudgets() {
    validator.options().history.bulk = {.bytes_per_second = 0.001, .bytes_burst = 1};
    validator.start_all();
    (void)page(0);  // spends the shared budget
  }
  Credential credential(const crypto::SigningKey& key, std::size_t recipient = 3, Duration age = {}) {
    const Introduction introduction{key.public_key(), net.validator_key(recipient).public_key(),
                                    to_unix_ms(executor.wall_now() - age)};
    return {introduction, net.sign(introduction, key)};
  }
  bool serves(Credential shown) {
    QueryChanges query;
    for (std::uint16_t id = 0; id < shard_count; ++id) query.cursors.push_back({ShardId(id), 0, {}});
    return std::holds_alternative<ChangesPages>(validator.ask_worker(home, QueryAsPeer{query, std::move(shown)}));
  }
};

TEST_F(HealerBudgets, are_for_members_with_a_fresh_credential_for_this_validator) {
  EXPECT_TRUE(serves(credential(net.validator_key(0))));
  EXPECT_FALSE(serves(credential(test_key(77))));
  EXPECT_FALSE(serves(credential(net.validator_key(0), 1)));
  EXPECT_FALSE(serves(credential(net.validator_key(0), 3, 2h)));
  Credential forged = credential(test_key(77));
  forged.introduction.sender = net.validator_key(0).public_key();
  EXPECT_FALSE(serves(forged));
}

TEST_F(HealerBudgets, a_worker_signs_the_credentials_of_its_own_healer) {
  const auto transport = validator.transport().transport();
  net::RpcClient link(executor, *transport, validator.find(home)->internal_address());
  const Introduction own = credential(net.validator_key(3)).introduction;
  const auto answer =
      decode_answer<HealerSignature>(executor.run_until(link.call(codec::encode(PeerRequest(SignForHealer{own})), 5s)));
  EXPECT_TRUE(serves({own, std::get<BatchSignature>(answer.value().outcome)}));
}

TEST_F(Changes, a_catch_up_waits_until_checkpoints_have_emptied_the_journals) {
  validator.options().checkpoints = {.every = 1h, .journal_bytes_max = 16U << 10};
  validator.start_all();
  const auto saved = validator.find(home)->metrics().checkpoints.objects;
  for (std::uint64_t round = 0; round < 4; ++round) {
    catch_up(100, [&] { return parent.next(skip()); });
    EXPECT_GE(validator.find(home)->metrics().checkpoints.objects, saved + round);
  }
  EXPECT_EQ(validator.account(parent.account())->next, SequenceNumber(400));
}

// Each save takes a second, and the credits fill the journals of eight groups.
TEST_F(Changes, a_catch_up_has_several_groups_saved_at_once) {
  struct SlowCheckpoints : store::ForwardingStore {
    SlowCheckpoints(std::unique_ptr<store::ObjectStore> inner, Executor& its)
        : ForwardingStore(std::move(inner)), executor(its) {}
    Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
      if (key.starts_with("checkpoints/")) co_await sleep_for(executor, 1s);
      co_return co_await ForwardingStore::put_if_absent(key, bytes);
    }
    Executor& executor;
  };
  validator.wrap_stores([&](auto inner) { return std::make_unique<SlowCheckpoints>(std::move(inner), executor); });
  validator.options().checkpoints = {.every = 1h, .journal_bytes_max = 100};
  validator.start_all();
  catch_up(100, [&] { return parent.open_child(parent.key(), Amount(5)); });
  ASSERT_TRUE(validator.settle());
  const MonotonicTime began = executor.now();
  const QueryBatch batch{shard, {SubmitProof{parent.proof(skip())}}};
  while (!std::holds_alternative<BatchAnswers>(validator.ask(batch))) ASSERT_LT(executor.now() - began, 3s);
  EXPECT_GE(executor.now() - began, 2s);
  EXPECT_LT(executor.now() - began, 3s);
}

TEST_F(Changes, a_catch_up_postpones_cooling_until_it_has_ended) {
  enable_cooling();
  validator.options().checkpoints.journal_bytes_max = 16U << 10;
  validator.start_all();
  catch_up(100, [&] { return parent.open_child(parent.key(), Amount(5)); });
  catch_up(1, [&] { return parent.next(skip()); });
  executor.advance(25s);
  EXPECT_EQ(validator.find(home)->metrics().cooling.compactions, 0U);
  executor.advance(5s);
  cool();
}

TEST_F(Changes, a_catch_up_that_fills_the_memory_cools_its_accounts) {
  enable_cooling();
  validator.options().checkpoints.journal_bytes_max = 16U << 10;
  validator.options().tables.memory_bytes = 200 * Cooler::bytes_per_row;
  validator.start_all();
  for (int batch = 0; batch < 8; ++batch) {
    catch_up(100, [&] { return parent.open_child(parent.key(), Amount(5)); });
    executor.advance(batch == 0 ? 0s : 3s);
    EXPECT_LT(validator.find(home)->metrics().working_rows, 200U);
  }
  EXPECT_GT(validator.find(home)->metrics().cooling.compactions, 0U);
}

}  // namespace
}  // namespace zef::worker
