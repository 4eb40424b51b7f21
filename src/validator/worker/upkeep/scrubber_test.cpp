// What workers repair, and what damage costs where they cannot.
#include "worker/upkeep/scrubber.h"

#include "ledger/anchor/ballot_store.h"
#include "ledger/identity/seat.h"
#include "ledger/identity/store_id.h"
#include "ledger/map/roster.h"
#include "ledger/objects/copies.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "ledger/ownership/ownership.h"
#include "worker/testing/anchored_workers.h"

namespace zef::worker {
namespace {

struct Repair : testing::AnchoredWorkers {
  void SetUp() override {
    AnchoredWorkers::SetUp();
    validator.options().scrub_period = std::chrono::minutes(1);
    validator.options().garbage_grace = std::chrono::seconds(20);
    validator.start_all();
    first_version = get(group);
    validator.start(home);
    pay_times(1);
    ASSERT_TRUE(votes(5));
    pass(35);
  }
  std::string checkpoint() {
    const ledger::CheckpointName name = entry().checkpoint.value().objects.front();
    return ledger::checkpoint_key(ledger::group_of(shard), name.worker, name.number);
  }
  std::set<std::string> findings() {
    std::set<std::string> found;
    EXPECT_TRUE(run(scrub_store(executor, joined, rng, found)));
    return found;
  }
  void expect_whole_after_a_crash() {
    crash_all();
    validator.start_all();
    expect_vote_remembered();
    EXPECT_EQ(validator.find(home)->shard_count() + validator.find(other)->shard_count(), protocol::shard_count);
    EXPECT_THAT(findings(), ::testing::IsEmpty());
  }
  void expect_found_and_repaired(const std::string& key) {
    EXPECT_THAT(findings(), ::testing::ElementsAre(::testing::StartsWith(key)));
    pass(61);
    expect_whole_after_a_crash();
  }

  Bytes first_version;
};

TEST_F(Repair, of_a_damaged_checkpoint) {
  rot(checkpoint());
  expect_found_and_repaired(checkpoint());
}

TEST_F(Repair, of_a_slot_holds_when_its_worker_inherits_shards_and_crashes) {
  const ledger::WorkerId new_owner = entry().owner, victim = validator.find(other)->id();
  rot(ledger::slot_key(new_owner, entry().checkpoint.value().slot - 1));
  validator.find(home)->scrub_soon();
  pass(1);
  ASSERT_THAT(findings(), ::testing::IsEmpty());
  crash_all();
  ASSERT_TRUE(run(ledger::fail_over(executor, joined, rng, {}, victim, [&](protocol::ShardId) { return new_owner; })));
  EXPECT_THAT(findings(), ::testing::IsEmpty());
  validator.start_all();
  expect_whole_after_a_crash();
}

TEST_F(Repair, is_not_needed_for_the_old_slots_of_a_worker_without_shards) {
  Worker& heir = *validator.find(other);
  const ledger::WorkerId new_owner = heir.id(), victim = entry().owner;
  std::vector<protocol::ShardId> all;
  for (const ShardReport& one : heir.report().shards) all.push_back(one.shard);
  ASSERT_TRUE(run(heir.give(all, victim)));
  pass(70);  // for checkpoints
  rot(ledger::slot_key(new_owner, heir.slots_confirmed() - 1));
  crash_all();
  ASSERT_TRUE(run(ledger::fail_over(executor, joined, rng, {}, victim, [&](protocol::ShardId) { return new_owner; })));
  expect_whole_after_a_crash();
}

TEST_F(Repair, of_a_damaged_group) {
  rot(group);
  expect_found_and_repaired(group);
}

TEST_F(Repair, of_a_lost_group) {
  lose(group);
  expect_found_and_repaired(group);
}

TEST_F(Repair, of_a_stale_group) {
  put(group, first_version);
  expect_found_and_repaired(group);
}

TEST_F(Repair, of_a_damaged_head) {
  rot(ledger::head_key(entry().owner));
  expect_whole_after_a_crash();
}

TEST_F(Repair, of_a_lost_seal) {
  validator.start(home);
  const ledger::WorkerId worker = entry().owner;
  crash_all();
  lose(ledger::slot_key(worker, run(ledger::seal_worker({&executor, joined, rng, {}}, worker)).value()));
  expect_whole_after_a_crash();
}

TEST_F(Repair, of_a_lost_format) {
  const Bytes format = get(ledger::format_key());
  lose(ledger::format_key());
  pass(61);
  EXPECT_EQ(get(ledger::format_key()), format);
}

TEST_F(Repair, of_either_ballot_needs_the_other) {
  const Bytes ballot = get(ledger::ballot_key());
  const std::vector<std::string> keys{ledger::ballot_key(), ledger::anchored_ballot_key};
  const auto spoil = [this](const std::string& key, bool is_lost) {
    EXPECT_TRUE(run(joined.del(key)));
    if (!is_lost) EXPECT_TRUE(run(joined.put_if_absent(key, store::content(Bytes(3)))));
  };
  for (const std::string& key : keys)
    for (const bool is_lost : {false, true}) {
      spoil(key, is_lost);
      EXPECT_THAT(findings(), ::testing::ElementsAre(::testing::StartsWith(key)));
      pass(61);
      EXPECT_THAT(findings(), ::testing::IsEmpty());
      EXPECT_EQ(get(ledger::ballot_key()), ballot);
    }
  for (const bool is_lost : {false, true}) {
    for (const std::string& key : keys) spoil(key, is_lost);
    pass(61);
    EXPECT_THAT(findings(), ::testing::ElementsAre(::testing::HasSubstr("no intact copy")));
    EXPECT_FALSE(run(ledger::cast_vote(joined, [](protocol::Ballot ballot) { return ballot; })));
  }
}

TEST_F(Repair, of_a_stale_ballot_happens_at_the_start_and_a_lagging_copy_is_no_finding) {
  const Bytes blank = get(ledger::ballot_key());
  ASSERT_TRUE(run(ledger::cast_vote(joined, [](protocol::Ballot ballot) {
    ballot.round = protocol::Round(1);
    return ballot;
  })));
  const Bytes voted = get(ledger::ballot_key());
  for (const std::string& key : {ledger::ballot_key(), std::string(ledger::anchored_ballot_key)}) {
    crash_all();
    ASSERT_TRUE(run(joined.del(key)));
    ASSERT_TRUE(run(joined.put_if_absent(key, store::content(Bytes(blank)))));
    EXPECT_EQ(findings().size(), key == ledger::ballot_key() ? 1U : 0U) << key;
    validator.start_all();
    pass(1);
    EXPECT_EQ(run(joined.get(key, std::nullopt)).value().value().bytes, voted) << key;
  }
}

TEST_F(Repair, of_the_newcomer_object_uses_its_copy) {
  const Bytes intact(8);
  ASSERT_TRUE(run(ledger::write_copy(joined, ledger::newcomer_key, intact)));
  for (const bool is_lost : {true, false}) {
    if (!is_lost) put(ledger::newcomer_key, Bytes(3));
    EXPECT_THAT(findings(), ::testing::ElementsAre(::testing::HasSubstr("rewrite it from its copy")));
    pass(61);
    EXPECT_EQ(get(ledger::newcomer_key), intact);
  }
}

TEST_F(Repair, is_not_for_a_worker_that_was_replaced) {
  const auto zombie = validator.detach(home);
  const ledger::WorkerId successor = validator.start(home).id();
  validator.crash(home);  // or it would undo each write of the zombie, without end
  for (int i = 0; i < 30; ++i) {
    pass(1);
    ASSERT_EQ(entry().owner, successor);
  }
}

TEST_F(Repair, after_a_crash_a_damaged_checkpoint_blocks_only_the_shards_in_it) {
  crash_all();
  rot(checkpoint());
  validator.start_all();
  expect_blocked_by(checkpoint());
  EXPECT_GT(validator.find(home)->shard_count(), 512 - ledger::group_size);
}

TEST_F(Repair, a_blocked_shard_keeps_its_lineage_short_and_its_later_votes) {
  crash_all();
  const std::string key = checkpoint();
  const Bytes intact = get(key);
  const std::size_t ranges = entry().lineage.size();
  rot(key);
  for (int i = 0; i < 4; ++i) {
    crash_all();
    validator.start_all();
    if (i > 0) continue;
    const std::vector<ledger::OwnedShard> unused{{shard, entry()}};  // as an upgrade would
    ASSERT_TRUE(run(ledger::anchor_owners(executor, joined, rng, run(ledger::read_owners(joined)).value(), unused)));
  }
  EXPECT_EQ(entry().lineage.size(), ranges + 2);
  put(key, intact);
  pass(2);
  expect_vote_remembered();
  ASSERT_TRUE(std::holds_alternative<protocol::SignedAccountState>(
      validator.ask(protocol::SubmitProof{alice.proof(protocol::testing::pay(net.uid(1), 5))})));
  ASSERT_TRUE(votes(6));
  expect_whole_after_a_crash();
}

TEST_F(Repair, the_collector_keeps_what_the_right_version_of_a_stale_group_needs) {
  crash_all();
  const Bytes right = get(group);
  put(group, first_version);
  validator.start_all();
  pass(100);
  crash_all();
  put(group, right);
  expect_whole_after_a_crash();
}

// Delays the reads of tables, and so their repair. Their listings fail until `lists_from`.
struct SlowTables final : store::ForwardingStore {
  SlowTables(Executor& its_executor, std::unique_ptr<store::ObjectStore> inner)
      : ForwardingStore(std::move(inner)), executor(its_executor) {}
  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    const bool is_of_a_save = range && range->length == 1;
    if (key.starts_with(tables::object_prefix) && !is_of_a_save) co_await sleep_for(executor, delay);
    co_return co_await ForwardingStore::get(std::move(key), range);
  }
  Task<store::StoreResult<std::vector<std::string>>> list(std::string prefix, std::string after,
                                                          std::size_t limit) override {
    if (prefix == tables::object_prefix && executor.now() < lists_from)
      co_return std::unexpected(store::StoreError{store::StoreErrorKind::throttled, "slow down"});
    co_return co_await ForwardingStore::list(std::move(prefix), std::move(after), limit);
  }
  Executor& executor;
  Duration delay = std::chrono::seconds(10);
  MonotonicTime lists_from{};
};

// The store loses its last writes under a running worker.
struct LostTail : testing::AnchoredWorkers {
  // `home` serves all shards, and saves them once in each `period`.
  void lose_tables(Duration period) {
    validator.options().tables.cool_after = std::chrono::seconds(20);
    validator.options().tables.rows_min = 1;
    validator.options().checkpoints.every = period;
    validator.start_all();
    std::vector<protocol::ShardId> all;
    for (const ShardReport& one : validator.find(other)->report().shards) all.push_back(one.shard);
    ASSERT_TRUE(run(validator.find(other)->give(all, validator.find(home)->id())));
    pass(5);
    const Backup old = back_up();
    pass(100);
    ASSERT_EQ(validator.find(home)->metrics().working_rows, 0U);
    restore(old);
  }
  void announce_sibling() { ASSERT_TRUE(run(ledger::join_roster(executor, joined, rng, validator.find(other)->id()))); }
  void delay_repairs() {
    validator.wrap_stores([this](std::unique_ptr<store::ObjectStore> inner) {
      auto slow =
          std::make_unique<SlowTables>(executor, std::make_unique<ledger::ExternalAnchor>(std::move(inner), anchor));
      stores.push_back(slow.get());
      return slow;
    });
  }
  void throttle_listings(Duration time) {
    for (SlowTables* store : stores) {
      store->delay = {};
      store->lists_from = executor.now() + time;
    }
  }
  std::vector<SlowTables*> stores;
  bool reports_damage() {
    return std::ranges::count(validator.find(home)->faults(), std::string(cause::damage), &WorkerFault::cause) > 0;
  }
  // Loses the save that holds a payment's history, but none of the WAL. Returns the key of its book.
  std::string lose_a_save() {
    validator.options().checkpoints.every = std::chrono::seconds(30);
    validator.start(home);
    pass(35);
    pay_times(1);
    Backup old = back_up();
    pass(35);
    std::string book;
    for (const auto& [key, bytes] : back_up()) {
      if (key.starts_with("books/") && !old.contains(key) && book.empty()) book = key;
      if (!key.starts_with("books/") && !key.starts_with("checkpoints/") && !key.starts_with("shards/"))
        old[key] = bytes;
    }
    restore(old);
    return book;
  }
  void expect_a_stop_to_fail() {
    const auto drained = run(validator.find(home)->drain());
    validator.crash(home);
    ASSERT_FALSE(drained);
    EXPECT_EQ(drained.error().kind, ErrorKind::corrupt);
  }
  void expect_whole_after_a_stop() {
    stop(home);
    std::set<std::string> found;
    EXPECT_TRUE(run(scrub_store(executor, joined, rng, found)));
    EXPECT_THAT(found, ::testing::IsEmpty());
  }
};

TEST_F(LostTail, a_stop_rewrites_the_tables_of_a_lost_checkpoint) {
  lose_tables(std::chrono::seconds(2));
  expect_whole_after_a_stop();
}

TEST_F(LostTail, a_stop_rewrites_tables_that_no_checkpoint_had_listed) {
  lose_tables(std::chrono::hours(1));
  expect_whole_after_a_stop();
}

TEST_F(LostTail, a_worker_reports_damage_and_keeps_its_shards_until_its_repair_ends) {
  delay_repairs();
  lose_tables(std::chrono::seconds(2));
  ASSERT_TRUE(votes(5));
  pass(5);
  EXPECT_TRUE(reports_damage());
  const auto given = run(validator.find(home)->give({shard}, validator.find(other)->id()));
  ASSERT_FALSE(given);
  EXPECT_THAT(given.error().message, ::testing::HasSubstr("repairing"));
  pass(200);
  EXPECT_FALSE(reports_damage());
  EXPECT_FALSE(bucket.list(fmt::format("tables/{:04}/", shard.value()), "", 1)->empty());
}

TEST_F(LostTail, a_cancelled_move_does_not_hide_a_lost_checkpoint) {
  lose_tables(std::chrono::seconds(30));
  announce_sibling();
  const std::uint64_t epoch = entry().epoch;
  expect_whole_after_a_stop();
  EXPECT_GT(entry().epoch, epoch);
}

TEST_F(LostTail, a_repair_is_repeated_for_shards_that_were_frozen) {
  lose_tables(std::chrono::hours(1));
  TaskScope scope;
  scope.spawn([](Worker& giver, protocol::ShardId moved, ledger::WorkerId to) -> Task<> {
    (void)co_await giver.give(std::vector(1, moved), to);
  }(*validator.find(home), shard, validator.find(other)->id()));
  pass(1);
  ASSERT_FALSE(validator.find(home)->serves(shard));
  validator.find(home)->scrub_soon();
  pass(20);
  ASSERT_TRUE(validator.find(home)->serves(shard));
  EXPECT_FALSE(bucket.list(fmt::format("tables/{:04}/", shard.value()), "", 1)->empty());
}

TEST_F(LostTail, a_stop_outlasts_throttled_listings) {
  delay_repairs();
  lose_tables(std::chrono::seconds(2));
  throttle_listings(std::chrono::seconds(10));
  validator.crash(other);
  expect_whole_after_a_stop();
}

TEST_F(LostTail, an_entry_that_is_missing_only_after_the_last_scrub_is_repaired) {
  validator.options().checkpoints.every = std::chrono::seconds(30);
  validator.start(home);
  const Bytes old = get(group);
  validator.crash(home);
  validator.start(home);
  ASSERT_TRUE(votes(5));
  Worker& worker = *validator.find(home);
  const std::uint64_t epoch = entry().epoch;
  ASSERT_TRUE(run(worker.rest()));
  ASSERT_TRUE(run(worker.save_and_publish(std::chrono::seconds(1))));
  put(group, old);
  ASSERT_LT(entry().epoch, epoch);
  ASSERT_TRUE(run(worker.save_and_publish(std::chrono::seconds(1))));
  EXPECT_TRUE(worker.check_writes_kept());
  EXPECT_GE(entry().epoch, epoch);
}

TEST_F(LostTail, a_stop_fails_if_the_repair_does) {
  delay_repairs();
  lose_tables(std::chrono::seconds(2));
  throttle_listings(std::chrono::hours(1));
  expect_a_stop_to_fail();
}

TEST_F(LostTail, a_stop_fails_if_a_lost_table_is_not_in_memory) {
  validator.options().tables.cache_bytes = 0;
  lose_tables(std::chrono::seconds(2));
  expect_a_stop_to_fail();
}

TEST_F(LostTail, a_stop_rewrites_the_book_of_a_lost_checkpoint) {
  ASSERT_NE(lose_a_save(), "");
  expect_whole_after_a_stop();
}

TEST_F(LostTail, a_lost_book_is_rewritten_even_if_the_rest_of_the_repair_fails) {
  delay_repairs();
  const std::string book = lose_a_save();
  throttle_listings(std::chrono::hours(1));
  expect_a_stop_to_fail();
  EXPECT_TRUE(back_up().contains(book)) << book;
}

TEST_F(LostTail, a_repair_rewrites_a_book_whose_checkpoint_is_intact) {
  validator.options().checkpoints.every = std::chrono::seconds(1);
  validator.start(home);
  pay_times(1);
  pass(5);
  for (const auto& [key, bytes] : back_up())
    if (key.starts_with("books/")) lose(key);
  const std::size_t last = ledger::group_count - 1;
  lose(ledger::group_key(ledger::group_of(shard) == last ? 0 : last));  // starts the repair
  validator.find(home)->scrub_soon();
  pass(5);
  EXPECT_FALSE(bucket.list(fmt::format("books/{:02}/", ledger::group_of(shard)), "", 1)->empty());
}

TEST_F(LostTail, a_drain_moves_the_shards_after_the_repair) {
  delay_repairs();
  lose_tables(std::chrono::seconds(2));
  announce_sibling();
  throttle_listings(std::chrono::seconds(8));
  ASSERT_TRUE(votes(5));
  pass(5);
  ASSERT_TRUE(validator.find(home)->is_repairing());
  expect_whole_after_a_stop();
  EXPECT_EQ(validator.find(other)->shard_count(), protocol::shard_count);
}

TEST_F(LostTail, a_lost_book_that_is_not_in_memory_fails_the_stop_and_is_reported_by_the_next_worker) {
  validator.options().books.kept_bytes_max = 0;
  validator.options().checkpoints.every = std::chrono::seconds(1);
  validator.start(home);
  pass(5);
  const Backup old = back_up();
  pay_times(1);
  pass(5);
  restore(old);
  pay_times(1);  // its save is a full one
  pass(5);
  EXPECT_TRUE(reports_damage());
  expect_a_stop_to_fail();
  validator.start(home);
  pass(1);
  EXPECT_TRUE(reports_damage());
}

// Holds the creation of the anchor's `owners` until `released` is set.
struct HoldingStore final : store::ForwardingStore {
  HoldingStore(Executor& executor, store::ObjectStore& inner) : ForwardingStore(inner), released(executor) {}
  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    holds = key == ledger::owners_key;
    if (holds) co_await released.wait();
    co_return co_await ForwardingStore::put_if_absent(std::move(key), std::move(bytes));
  }
  Event released;
  bool holds = false;
};

struct InternalAnchor : Repair {
  void SetUp() override {}
};

// With all its shards blocked, the worker claims nothing, which would also change `owners`.
TEST_F(InternalAnchor, a_slow_enrolment_does_not_anchor_a_range_that_was_dropped_meanwhile) {
  validator.options().checkpoints.every = Duration::zero();
  validator.start(home);
  ASSERT_TRUE(votes(5));
  const std::string key = ledger::slot_key(entry().owner, validator.find(home)->slots_confirmed() - 1);
  const Bytes intact = get(key);
  pass(10);
  ASSERT_EQ(run(ledger::read_watermark(*plain, entry().owner))->value.slots, validator.find(home)->slots_confirmed());
  validator.crash(home);
  put(key, to_bytes("damaged"));
  ASSERT_FALSE(validator.try_start(home));
  // The enrolment has copied the map's owners, and waits to mark the store. Its last worker is sealed.
  ASSERT_TRUE(run(ledger::seal_worker({&executor, *plain, rng, {}}, entry().owner)));
  HoldingStore slow(executor, anchor);
  std::optional<Result<void>> enrolled;
  TaskScope scope;
  scope.spawn(ledger::await_into(ledger::enrol({executor, *plain, slow, "s3://store"}, rng), enrolled));
  executor.run_while_not([&] { return slow.holds || enrolled.has_value(); });
  ASSERT_TRUE(slow.holds) << enrolled->error().message;
  ASSERT_FALSE(validator.try_start(home));
  slow.released.set();
  executor.run_while_not([&] { return enrolled.has_value(); });
  ASSERT_FALSE(enrolled.value());
  EXPECT_THAT(enrolled->error().message, ::testing::HasSubstr("repeat this command"));
  put(key, intact);
  validator.start(home);
  expect_vote_remembered();
}

TEST_F(InternalAnchor, a_copy_from_before_the_enrolment_is_refused_although_its_wal_was_sealed) {
  ASSERT_TRUE(run(ledger::assign_store_id(*plain, rng)));
  validator.start(home);
  pay_times(1);
  const auto copy = back_up();
  pay_times(3);
  stop(home);
  ASSERT_TRUE(run(ledger::enrol(pair(), rng)));
  restore(copy);
  validator.start(home);  // without the anchor
  stop(home);
  const auto enrolled = run(ledger::enrol(pair(), rng));
  ASSERT_FALSE(enrolled);
  EXPECT_THAT(enrolled.error().message, ::testing::HasSubstr("must not be enrolled"));
}

TEST_F(InternalAnchor, is_rebuilt_by_running_workers) {
  const auto anchored = [&] {
    const auto owners = executor.run_until(ledger::read_owners(*plain));
    return std::ranges::count(owners->value.shards, 1U, &ledger::AnchoredOwner::epoch);
  };
  validator.options().scrub_period = std::chrono::minutes(1);
  validator.start_all();
  executor.advance(std::chrono::seconds(5));
  EXPECT_EQ(anchored(), 1024);
  EXPECT_GT(executor.run_until(ledger::read_watermark(*plain, validator.find("w0")->id()))->value.slots, 0U);
  ASSERT_TRUE(validator.bucket()->del(ledger::owners_key));
  executor.advance(std::chrono::minutes(1));
  EXPECT_EQ(anchored(), 1024);
}

}  // namespace
}  // namespace zef::worker
