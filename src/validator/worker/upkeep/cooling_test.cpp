// Workers whose accounts cool into tables (docs/internals/storage.md#tables).
#include <gmock/gmock.h>

#include "audit/testing/local_audit.h"
#include "protocol/owned_pages.h"
#include "protocol/testing/agreement.h"
#include "worker/testing/two_workers.h"

namespace zef::worker {
namespace {

using namespace protocol;
using namespace protocol::testing;
using namespace std::chrono_literals;

struct BlockReads {
  Duration delay{};
  std::size_t count = 0;
  std::string unwritable = "none";  // objects with this prefix are stored empty
};

// Counts and delays the responses to reads of table blocks.
class SlowBlocks final : public store::ObjectStore {
 public:
  SlowBlocks(std::unique_ptr<store::ObjectStore> inner, Executor& executor, BlockReads& reads)
      : inner_(std::move(inner)), executor_(executor), reads_(reads) {}
  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    auto got = co_await inner_->get(key, range);
    if (!key.starts_with(tables::object_prefix)) co_return got;
    ++reads_.count;
    co_await sleep_for(executor_, reads_.delay);
    co_return got;
  }
  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    return inner_->put_if_absent(key, key.starts_with(reads_.unwritable) ? store::content({}) : bytes);
  }
  Task<store::StoreResult<store::PutIfMatch>> put_if_match(std::string key, store::Content bytes,
                                                           store::Tag tag) override {
    return inner_->put_if_match(key, bytes, tag);
  }
  Task<store::StoreResult<std::monostate>> del(std::string key) override { return inner_->del(key); }
  Task<store::StoreResult<std::vector<std::string>>> list(std::string prefix, std::string after,
                                                          std::size_t limit) override {
    return inner_->list(prefix, after, limit);
  }

 private:
  std::unique_ptr<store::ObjectStore> inner_;
  Executor& executor_;
  BlockReads& reads_;
};

struct Cooling : testing::TwoWorkers {
  zef::testing::ManualExecutor& executor = validator.executor();
  zef::testing::SeededRng rng{5};
  std::unique_ptr<store::ObjectStore> plain = store::make_memory_store(executor, validator.bucket());
  std::unique_ptr<net::Transport> transport = validator.transport().transport();
  TableOptions& options = validator.options().tables;
  BlockReads reads;
  Chain alice{net, 5}, bob{net, 6};
  std::string home = shard_of(alice.account()).value() < 512 ? "w0" : "w1";
  std::map<std::string, std::shared_ptr<store::MemoryState>> buckets;

  Cooling() {
    options = {.cool_after = 2s, .rows_min = 1, .cache_bytes = 0, .compaction = {.block_bytes = 400}};
    validator.options().checkpoints.every = 2s;
    validator.options().fee_period = 1s;
    validator.wrap_stores(
        [this](auto inner) { return std::make_unique<SlowBlocks>(std::move(inner), executor, reads); });
  }
  void start() {
    validator.start_all();
    cool();
  }
  std::uint64_t working_rows() {
    return validator.find("w0")->metrics().working_rows + validator.find("w1")->metrics().working_rows;
  }
  void cool() {
    executor.advance(15s);
    ASSERT_EQ(working_rows(), 0U);
    expect_supply();
  }
  void execute(const Proof& proof) {
    ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{proof})));
  }
  Query order(std::uint64_t amount) {
    return SubmitOrder{net.order(alice.peek(pay(bob.account(), amount)), alice.key())};
  }
  std::vector<std::string> objects_of(const Uid& uid) {
    return validator.bucket()->list(fmt::format("tables/{:04}/", shard_of(uid).value()), "", 100).value();
  }
  std::vector<Uid> open_children(const crypto::SigningKey& key, std::size_t count) {
    std::vector<Request> requests;
    std::vector<Uid> children;
    while (children.size() < count) {
      children.push_back(alice.account().child(alice.sequence_number()));
      requests.push_back(alice.open_child(key, Amount(2 + children.size())));
    }
    execute(net.chain_proof(requests));
    return children;
  }
  // In pages of 32, as a balancer merges them.
  std::set<Uid> owned_by(const crypto::SigningKey& key) {
    QueryOwned query;
    query.owners.resize(owners_per_query_max);
    query.owners[0].owner = key.public_key();
    for (std::set<Uid> found;;) {
      OwnedPages sum;
      for (const char* name : {"w0", "w1"})
        merge_owned_pages(query, sum, std::get<OwnedPages>(validator.ask_worker(name, query)));
      EXPECT_TRUE(has_shape_for(query, sum));
      for (const OwnedAccount& it : sum.pages[0].accounts) found.insert(it.account);
      if (!sum.pages[0].more) return found;
      query.owners[0].after = sum.pages[0].accounts.back();
    }
  }
};

TEST_F(Cooling, a_cold_query_takes_one_read_and_writes_nothing) {
  start();
  const auto logged = validator.find(home)->metrics().log.bytes;
  reads = {};
  EXPECT_EQ(validator.account(alice.account())->balance, 1'000'000);
  EXPECT_TRUE(std::holds_alternative<InsufficientFunds>(refusal_of(validator.ask(order(2'000'000)))));
  EXPECT_EQ(reads.count, 1U);
  EXPECT_EQ(validator.find(home)->metrics().log.bytes, logged);
  EXPECT_EQ(working_rows(), 0U);
}

TEST_F(Cooling, a_vote_survives_cooling_and_restarts) {
  validator.options().checkpoints.every = 200ms;
  start();
  ASSERT_TRUE(std::holds_alternative<Voted>(validator.ask(order(5))));
  for (int round = 0; round < 3; ++round) {
    validator.start_all();
    ASSERT_TRUE(validator.find("w0")->blocked().empty() && validator.find("w1")->blocked().empty());
    ASSERT_TRUE(std::holds_alternative<PreviousRequestPending>(refusal_of(validator.ask(order(6)))));
    ASSERT_TRUE(std::holds_alternative<Voted>(validator.ask(order(5))));
    cool();
  }
}

TEST_F(Cooling, credits_reach_cold_accounts_at_both_workers_and_after_a_move) {
  start();
  std::vector<std::pair<Uid, std::uint64_t>> payments;
  for (std::uint64_t i = 6; i < 16; ++i) payments.emplace_back(net.uid(i), 7);
  execute(alice.proof(pay_all(payments)));
  cool();
  reads.delay = 300ms;
  execute(alice.proof(pay_all(payments)));
  ASSERT_TRUE(executor.run_until(validator.find(home)->drain()));
  validator.crash(home);
  ASSERT_TRUE(validator.settle());
  for (const auto& [uid, amount] : payments) {
    EXPECT_EQ(validator.account(uid)->balance, 1'000'014);
    EXPECT_EQ(std::get<ReceivedPage>(validator.ask(QueryReceived{uid, 0, 10})).credits.size(), 2U);
  }
}

TEST_F(Cooling, a_proof_continues_after_forgotten_requests) {
  start();
  const std::vector requests{alice.next(skip()), alice.next(skip()), alice.next(skip())};
  execute(net.chain_proof(std::span(requests).first(2)));
  cool();
  execute(net.chain_proof(requests));
  EXPECT_EQ(validator.account(alice.account())->next, SequenceNumber(3));
}

TEST_F(Cooling, a_conflict_with_a_forgotten_request_is_kept_as_evidence) {
  start();
  const Request rival = alice.peek(burn(9));
  execute(net.chain_proof(std::vector{alice.next(skip()), alice.next(skip())}));
  cool();
  (void)validator.ask(SubmitProof{net.proof(rival)});
  executor.advance(100ms);
  validator.start_all();
  EXPECT_EQ(validator.totals().conflicts, 1U);
}

TEST_F(Cooling, a_late_start_does_not_restart_a_cold_instance) {
  start();
  const Agreement swap(net, alice, {&alice, &bob});
  (void)validator.ask(
      std::get<SubmitInstanceCertificate>(swap.with_start(swap.show(swap.commit(Round(0), Aborted{})))));
  cool();
  execute(swap.start_proof());
  ASSERT_TRUE(validator.settle());
  EXPECT_TRUE(std::get<InstanceState>(validator.ask(QueryInstance{swap.uid()})).decided);
}

TEST_F(Cooling, a_used_account_that_a_credit_has_fetched_loads_from_an_incremental_checkpoint) {
  options.cool_after = 20s;
  validator.start_all();
  execute(alice.proof(skip()));
  executor.advance(95s);
  ASSERT_EQ(working_rows(), 0U);
  execute(bob.proof(pay(alice.account(), 7)));
  executor.advance(5s);
  const AccountState before = validator.account(alice.account()).value();
  validator.start_all();
  EXPECT_EQ(validator.account(alice.account()), before);
}

TEST_F(Cooling, an_undecided_instance_cools_and_keeps_its_vote) {
  start();
  const Agreement swap(net, alice, {&alice, &bob});
  execute(swap.start_proof());
  cool();
  ASSERT_TRUE(std::holds_alternative<Voted>(validator.ask(swap.propose(Round(0), Aborted{}, 0))));
  executor.advance(1min);
  cool();
  for (int life = 0; life < 2; ++life) {  // from the table, then from the WAL
    const auto refusal = refusal_of(validator.ask(swap.propose(Round(0), Confirmed{}, 1)));
    EXPECT_EQ(std::get<InstanceRefused>(refusal).state.voted, Decision(Aborted{}));
    validator.start_all();
  }
}

TEST_F(Cooling, the_round_of_a_cold_instance_still_times_out) {
  start();
  const Agreement swap(net, alice, {&alice, &bob});
  execute(swap.start_proof());
  ASSERT_TRUE(validator.settle());
  (void)validator.ask(swap.show_locks({0, 1}));
  executor.advance(1min);
  cool();
  EXPECT_GT(std::get<InstanceRefused>(refusal_of(validator.ask(swap.ask_timeout(Round(0), 0)))).retry_after_ms, 0U);
  executor.advance(20s);  // several cooling periods
  EXPECT_TRUE(std::holds_alternative<Voted>(validator.ask(swap.ask_timeout(Round(0), 0))));
}

// The row is credited and cools again while the query waits behind another read.
TEST_F(Cooling, a_slow_read_cannot_bring_back_an_old_row) {
  options.cool_after = 200ms;
  options.reads_max = 1;
  start();
  net::RpcClient client(executor, *transport, validator.find(home)->client_address());
  std::uint64_t neighbour = 7;
  while (!validator.find(home)->serves(shard_of(net.uid(neighbour)))) ++neighbour;
  ASSERT_TRUE(std::holds_alternative<Voted>(
      validator.ask(SubmitOrder{net.order(bob.peek(pay(alice.account(), 9)), bob.key())})));
  reads.delay = 2500ms;
  Bytes response;
  for (const Uid& uid : {net.uid(neighbour), alice.account()})
    client.call(codec::encode(Query(QueryAccount{uid, {}})), 1min, [&](Result<Bytes> got) { response = got.value(); });
  executor.advance(20ms);
  reads.delay = {};
  execute(bob.proof(pay(alice.account(), 9)));
  executor.advance(5s);
  const AccountState state = std::get<SignedAccountState>(codec::decode<Answer>(response).value()).state;
  EXPECT_EQ(state.account, alice.account());
  EXPECT_EQ(state.balance, 1'000'009);
}

TEST_F(Cooling, only_replaced_tables_are_deleted) {
  validator.options().checkpoints.every = 30s;
  validator.options().garbage_grace = 4s;
  start();
  for (int round = 0; round < 8; ++round) {
    execute(alice.proof(pay(bob.account(), 2)));
    executor.advance(11s);
    ASSERT_FALSE(HasFailure());
  }
  executor.advance(1min);
  EXPECT_THAT(objects_of(alice.account()), ::testing::SizeIs(1));
  validator.start_all();
  EXPECT_EQ(validator.account(bob.account()).value().balance, 1'000'016);
}

TEST_F(Cooling, a_replaced_table_stays_for_the_grace_period) {
  validator.options().garbage_grace = 2min;
  start();
  execute(alice.proof(pay(bob.account(), 2)));
  executor.advance(115s);
  EXPECT_THAT(objects_of(alice.account()), ::testing::SizeIs(2));
  executor.advance(80s);
  EXPECT_THAT(objects_of(alice.account()), ::testing::SizeIs(1));
}

TEST_F(Cooling, listings_include_cold_accounts) {
  start();
  const auto behind = [&](std::optional<Uid> after) {
    return std::get<Behind>(validator.ask(QueryBehind{shard_of(alice.account()), Epoch(1), std::move(after)})).accounts;
  };
  EXPECT_EQ(behind({}), std::vector{alice.account()});
  EXPECT_TRUE(behind(alice.account()).empty());
  execute(alice.proof(close_account()));
  EXPECT_TRUE(behind({}).empty()) << "the working row hides the cold one";
}

TEST_F(Cooling, a_change_of_fees_lists_only_the_cold_accounts_that_have_a_vote) {
  start();
  ASSERT_TRUE(std::holds_alternative<Voted>(validator.ask(order(5))));
  cool();
  const auto list = [&](const Chain& owner, std::uint64_t epoch) {
    return validator.ask(QueryListing{shard_of(owner.account()), list_unswept, Epoch(epoch), {}});
  };
  const auto announce = [&](const std::vector<std::size_t>& replaced) {
    net.begin_epoch(replaced);
    ShowEpochs shown;
    shown.decisions.push_back(net.network().epochs->decisions().back());
    for (const char* worker : {"w0", "w1"}) static_cast<void>(validator.ask_worker(worker, shown));
  };
  EXPECT_EQ(std::get<Refused>(list(bob, 1)).why, Refusal(WrongEpoch{first_epoch}));
  announce({});
  const std::size_t reads_before = reads.count;
  EXPECT_TRUE(std::get<ListingPage>(list(bob, 1)).accounts.empty());
  EXPECT_EQ(reads.count, reads_before);
  EXPECT_EQ(std::get<ListingPage>(list(alice, 1)).accounts, std::vector{alice.account()});

  validator.start_all();
  const Request old = bob.peek(skip());
  EXPECT_EQ(std::get<Refused>(validator.ask(SubmitOrder{net.order(old, bob.key())})).why,
            Refusal(WrongEpoch{Epoch(1)}));
  announce({3});
  EXPECT_EQ(std::get<ListingPage>(list(bob, 2)).accounts, std::vector{bob.account()});
}

TEST_F(Cooling, a_listing_reads_a_bounded_part_of_a_padded_shard) {
  options.compaction = {};
  start();
  // Credited and never opened. They sort before and after the open account.
  const ShardId shard = shard_of(alice.account());
  std::vector<std::uint64_t> parts(Uid::depth_max, std::uint64_t{1} << 62);
  for (int request = 0; request < 100; ++request) {
    std::vector<std::pair<Uid, std::uint64_t>> payments;
    for (parts.front() = request % 2 == 0 ? 4 : 6; payments.size() < 20; ++parts.back())
      if (shard_of(Uid(parts)) == shard) payments.emplace_back(Uid(parts), 2);
    execute(bob.proof(pay_all(payments)));
  }
  ASSERT_TRUE(validator.settle());
  cool();
  std::vector<Uid> found;
  std::size_t pages = 0;
  for (QueryListing query{shard, list_behind, Epoch(1), {}}; pages == 0 || query.after; ++pages) {
    const std::size_t before = reads.count;
    const auto page = std::get<ListingPage>(validator.ask(query));
    EXPECT_LE(reads.count - before, 2U);
    found.insert(found.end(), page.accounts.begin(), page.accounts.end());
    query.after = page.more_after;
  }
  EXPECT_EQ(found, std::vector{alice.account()});
  EXPECT_EQ(std::get<Behind>(validator.ask(QueryBehind{shard, Epoch(1), {}})).accounts, found);
}

TEST_F(Cooling, an_owner_search_is_complete_at_every_stage) {
  start();
  const crypto::SigningKey key = test_key(77);
  const std::vector<Uid> children = open_children(key, 100);
  std::set<Uid> expected(children.begin(), children.end());
  const auto check_while_cooling = [&] {
    for (int step = 0; step < 20; ++step) {
      executor.advance(500ms);
      ASSERT_EQ(owned_by(key), expected);
    }
  };
  check_while_cooling();
  execute(alice.proof(pay(children[0], 5000)));
  execute(bob.proof(change_owner(key.public_key())));
  expected.insert(bob.account());
  executor.advance(500ms);
  EXPECT_TRUE(owned_by(bob.key()).empty());
  validator.start_all();
  check_while_cooling();
  execute(bob.proof(close_account()));
  expected.erase(bob.account());
  check_while_cooling();
}

TEST_F(Cooling, a_lost_table_makes_its_accounts_unavailable_until_it_is_restored) {
  start();
  const std::string key = objects_of(alice.account()).at(0);
  const Bytes backup = validator.bucket()->get(key, std::nullopt).value()->bytes;
  ASSERT_TRUE(validator.bucket()->del(key));
  execute(bob.proof(pay(alice.account(), 3)));
  for (const Query& query : {order(5), Query(QueryBehind{shard_of(alice.account()), Epoch(1), {}})})
    EXPECT_THAT(std::get<Unavailable>(refusal_of(validator.ask(query))).why, ::testing::HasSubstr(key));
  executor.advance(5s);
  EXPECT_THAT(validator.find(home)->faults().at(0).detail, ::testing::HasSubstr(key));
  ASSERT_TRUE(validator.bucket()->put_if_absent(key, store::content(backup)));
  ASSERT_TRUE(validator.settle());
  EXPECT_EQ(validator.account(alice.account())->balance, 1'000'003);
}

TEST_F(Cooling, a_read_repairs_a_lost_copy) {
  options.compaction.copies = 2;
  start();
  const auto keys = objects_of(alice.account());
  ASSERT_TRUE(validator.bucket()->del(keys.at(0)));
  EXPECT_TRUE(validator.account(alice.account()));
  executor.advance(1s);
  EXPECT_EQ(objects_of(alice.account()), keys);
}

TEST_F(Cooling, a_full_worker_refuses_cold_orders_until_it_has_cooled_early) {
  start();
  options.cool_after = 1h;
  options.memory_bytes = Cooler::bytes_per_row;
  validator.start_all();
  std::vector<std::pair<Uid, std::uint64_t>> payments;
  for (std::uint64_t i = 7; i < 16; ++i) payments.emplace_back(net.uid(i), 7);
  execute(bob.proof(pay_all(payments)));
  executor.advance(1200ms);
  EXPECT_TRUE(std::holds_alternative<Overloaded>(refusal_of(validator.ask(order(5)))));
  cool();
  EXPECT_TRUE(std::holds_alternative<Voted>(validator.ask(order(5))));
}

TEST_F(Cooling, a_large_pending_order_counts_as_many_rows) {
  start();
  std::vector<std::pair<Uid, std::uint64_t>> payments;
  for (std::uint64_t i = 0; i < 100; ++i) payments.emplace_back(net.uid(7 + i % 9), 7);
  const auto vote_and_cool = [&](const Chain& owner) {
    validator.start_all();
    const SubmitOrder large{net.order(owner.peek(pay_all(payments)), owner.key())};
    ASSERT_TRUE(std::holds_alternative<Voted>(validator.ask(large)));
    cool();
  };
  options.rows_min = 16;  // it is worth a PUT
  vote_and_cool(alice);
  options.cool_after = 1h;  // it cools early
  options.memory_bytes = 40 * Cooler::bytes_per_row;
  vote_and_cool(bob);
}

TEST_F(Cooling, a_shard_that_cannot_cool_does_not_stop_the_others) {
  options.memory_bytes = 600 * Cooler::bytes_per_row;
  start();
  std::uint64_t neighbour = 7;
  while (!validator.find(home)->serves(shard_of(net.uid(neighbour)))) ++neighbour;
  const ShardId stuck = shard_of(net.uid(neighbour));
  reads.unwritable = fmt::format("tables/{:04}/", stuck.value());
  std::uint64_t number = 100;
  for (int request = 0; request < 7; ++request) {
    std::vector<std::pair<Uid, std::uint64_t>> payments;
    while (payments.size() < 100)
      if (shard_of(net.uid(++number)) == stuck) payments.emplace_back(net.uid(number), 2);
    execute(bob.proof(pay_all(payments)));
  }
  executor.advance(15s);
  ASSERT_EQ(working_rows(), 700U);
  const Chain blocked(net, neighbour);
  EXPECT_TRUE(std::holds_alternative<Overloaded>(
      refusal_of(validator.ask(SubmitOrder{net.order(blocked.peek(skip()), blocked.key())}))));
  EXPECT_TRUE(std::holds_alternative<Voted>(validator.ask(order(5))));
}

TEST_F(Cooling, a_flood_of_cold_queries_does_not_delay_another_client) {
  options.reads_max = 2;
  start();
  const std::vector<Uid> children = open_children(bob.key(), 250);
  cool();
  reads.delay = 20ms;
  net::RpcClient flooder(executor, *transport, validator.find(home)->client_address());
  for (const Uid& uid : children)
    flooder.call_tagged(1U << 16, codec::encode(Query(QueryAccount{uid, {}})), 1min, [](const Result<Bytes>&) {});
  executor.advance(5ms);
  const MonotonicTime began = executor.now();
  EXPECT_TRUE(std::holds_alternative<Voted>(validator.ask(order(5))));
  EXPECT_LT(executor.now() - began, 150ms);
  EXPECT_GT(validator.find(home)->metrics().cold_reads.shed, 0U);
}

TEST_F(Cooling, the_limit_on_cold_reads_covers_listings_owner_searches_and_batches) {
  options.reads_max = 1;
  start();
  reads.delay = 100ms;
  net::RpcClient flooder(executor, *transport, validator.find(home)->client_address());
  for (std::size_t kind = 0; kind < 3; ++kind) {
    reads.count = 0;
    for (std::uint64_t i = 0; i < 16; ++i) {
      const Chain owner(net, i);
      QueryOwned owned;
      owned.owners.resize(1);
      owned.owners[0].owner = owner.key().public_key();
      QueryBatch batch{shard_of(owner.account()), {}};
      batch.queries.emplace_back(QueryAccount{owner.account(), {}});
      const std::vector<Query> queries{QueryListing{batch.shard, list_behind, Epoch(1), {}}, owned, batch};
      flooder.call(codec::encode(queries[kind]), 1min, [](const Result<Bytes>&) {});
    }
    executor.advance(50ms);
    EXPECT_LE(reads.count, 2U) << kind;  // one scan may read two tables
    executor.advance(10s);
    EXPECT_GT(reads.count, 2U) << kind;
  }
}

TEST_F(Cooling, cold_accounts_are_published_in_split_shelves_and_not_again_after_a_restart) {
  for (const char* name : {"certified", "states"}) buckets[name] = std::make_shared<store::MemoryState>();
  const auto open = [this](const std::string& url) {
    return std::shared_ptr<store::ObjectStore>(store::make_memory_store(executor, buckets[url]));
  };
  validator.options().publication = {.every = 2s, .tables_every = 1min, .open = open, .book_set_accounts_max = 60};
  ASSERT_TRUE(executor.run_until(ledger::write_public_urls(*plain, {"certified", "states"})));
  start();
  (void)open_children(bob.key(), 200);
  executor.advance(3min);
  audit::testing::LocalAudit audit(net, buckets["certified"], buckets["states"]);
  ASSERT_TRUE(audit.advance());
  EXPECT_EQ(audit.report.verdict(), audit::AuditVerdict::clean);
  EXPECT_EQ(audit.statistics().requests, 200U);
  const std::size_t published = buckets["states"]->object_count();
  reads = {};
  validator.start_all();
  executor.advance(3min);
  EXPECT_EQ(reads.count, 0U);
  EXPECT_EQ(buckets["states"]->object_count(), published);
}

}  // namespace
}  // namespace zef::worker
