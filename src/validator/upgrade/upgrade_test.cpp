// Upgrades the stores of tests/compat in memory. tests/e2e/compat.py compares the results with those of release 0.5.0.
#include "upgrade/upgrade.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <ranges>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "base/testing/temp_directory.h"
#include "books/book.h"
#include "crypto/sha256.h"
#include "ledger/anchor/anchor.h"
#include "ledger/identity/formats.h"
#include "ledger/map/map_objects.h"
#include "ledger/map/roster.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "protocol/testing/fixture.h"
#include "shard/records.h"
#include "store/faulty_store.h"
#include "store/file_directory.h"
#include "store/file_markers.h"
#include "store/forwarding_store.h"
#include "store/memory_store.h"
#include "upgrade/old_checkpoints.h"

namespace zef::upgrade {
namespace {

using namespace ledger;
using protocol::ShardId;
using ::testing::HasSubstr;
using Contents = std::map<std::string, Bytes>;

Contents read_stored(const std::string& version, const std::string& name) {
  const zef::testing::TempDirectory directory;
  const std::string inner = name + "/validator-0/store", path = directory / inner;
  const std::string command = fmt::format("tar -C '{}' -xf '{}/version-{}-{}.tar.xz' {}", directory.path().string(),
                                          ZEF_STORED_NETWORKS, version, name, inner);
  ZEF_CHECK(std::system(command.c_str()) == 0);  // NOLINT(cert-env33-c,concurrency-mt-unsafe)
  ZEF_CHECK(store::upgrade_directory("file://" + path));
  const auto files = store::FileDirectory::open(path, {.fsync = false}).value();
  Contents contents;
  for (const std::string& key : files->list("", "", 100'000).value())
    if (!key.starts_with("logs/")) contents[key] = files->get(key, std::nullopt).value()->bytes;
  return contents;
}

// Stops responding once it has applied a number of writes. `resumed` lets the process continue.
struct PausingStore final : store::ForwardingStore {
  PausingStore(Executor& executor, store::ObjectStore& inner, std::size_t writes)
      : ForwardingStore(inner), writes_left(writes), resumed(executor) {}
  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    co_await admit();
    co_return co_await ForwardingStore::put_if_absent(std::move(key), std::move(bytes));
  }
  Task<store::StoreResult<store::PutIfMatch>> put_if_match(std::string key, store::Content bytes,
                                                           store::Tag tag) override {
    co_await admit();
    co_return co_await ForwardingStore::put_if_match(std::move(key), std::move(bytes), std::move(tag));
  }
  Task<> admit() {
    if (writes_left > 0)
      --writes_left;
    else
      co_await resumed.wait();
  }
  std::size_t writes_left;
  Event resumed;
};

// Stops responding once it has answered a number of reads of workers' objects.
struct ExpiringStore final : store::ForwardingStore {
  ExpiringStore(Executor& executor, store::ObjectStore& inner, std::size_t reads)
      : ForwardingStore(inner), reads_left(reads), never(executor) {}
  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    if (reads_left == 0) co_await never.wait();
    if (key.starts_with("workers/")) --reads_left;
    co_return co_await ForwardingStore::get(std::move(key), range);
  }
  std::size_t reads_left;
  Event never;
};

struct StoredValidator : ::testing::Test {
  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  std::shared_ptr<store::MemoryState> bucket;
  std::unique_ptr<store::ObjectStore> store;

  void load(const Contents& contents) {
    bucket = std::make_shared<store::MemoryState>();
    store = store::make_memory_store(executor, bucket);
    for (const auto& [key, bytes] : contents) put(key, bytes);
  }
  void put(const std::string& key, Bytes bytes) {
    ZEF_CHECK(bucket->del(key) && bucket->put_if_absent(key, store::content(std::move(bytes))));
  }
  [[nodiscard]] Bytes get(const std::string& key) const { return bucket->get(key, std::nullopt).value().value().bytes; }
  [[nodiscard]] Contents contents() const {
    Contents all;
    for (const std::string& key : bucket->list("", "", 100'000).value()) all[key] = get(key);
    return all;
  }
  template <class T>
  T run(Task<T> task) {
    return executor.run_until(std::move(task));
  }
  Result<bool> upgrade(UpgradeOptions options = {}) { return run(upgrade_store(executor, *store, rng, options)); }
  Result<std::uint32_t> check() { return run(check_format(executor, *store)); }
  std::vector<OwnedShard> start_worker() {
    return run(begin_worker(executor, *store, rng, {random_id<WorkerId>(rng), "w0", "a:1", "a:2"},
                            {.all_shards = true}))
        .value();
  }

  // What a new worker finds: each shard's states and WAL records, and each account's requests, credits and evidence.
  std::map<std::string, Bytes> recover() {
    std::map<std::string, Bytes> found;
    const std::vector<OwnedShard> owned = start_worker();
    const auto owners = run(read_owners(*store)).value();
    EXPECT_TRUE(run(anchor_owners(executor, *store, rng, owners, owned)).value().empty());
    const auto add = [&](ShardId shard, ByteView bytes) {
      append(found[fmt::format("shard {}", shard.value())], crypto::sha256(bytes).view());
      return Result<void>{};
    };
    const auto add_part = [&](ShardId shard, const Checkpoint::Part& part) { return add(shard, part.state); };
    const auto add_record = [&](ShardId shard, const ReadPosition&, ByteView body) { return add(shard, body); };
    const auto add_books = [&](ShardId shard, const BookList& list) {
      for (const BookName& book : list) read_book(shard, book, found);
    };
    EXPECT_TRUE(run(load_checkpoints(executor, *store, owned, add_part, add_books)));
    EXPECT_TRUE(run(replay_lineage(executor, *store, owned, add_record)));
    return found;
  }
  void read_book(ShardId shard, const BookName& book, std::map<std::string, Bytes>& found) const {
    auto reader = books::BookReader::open(get(book_key(group_of(shard), book.worker, book.number)), book.hash).value();
    while (const auto segment = reader.next_part().value()) {
      if (protocol::shard_of(segment->account) != shard) continue;
      const std::string name = segment->account.text();
      for (const books::Certified& certified : segment->executed) {
        const auto* chain = std::get_if<books::Chain>(&certified);
        if (chain == nullptr) codec::encode_into(found["requests of " + name], certified);
        for (std::size_t i = 0; chain != nullptr && i < chain->operations.size(); ++i)
          codec::encode_into(found["requests of " + name], chain->operations[i]);
      }
      for (const auto& credit : segment->received) codec::encode_into(found["credits of " + name], credit);
      for (const Bytes& record : segment->evidence) append(found["evidence of " + name], record);
    }
  }

  void expect_all_fenced() {
    for (const WorkerId& worker : run(list_workers(*store)).value()) {
      const auto active = run(check_active(*store, worker));
      EXPECT_TRUE(!active && active.error().kind == ErrorKind::fenced) << worker.hex();
    }
  }

  // Calls `interrupt` on a fresh copy of the store after each number of writes, while the upgrade waits for the next.
  // It returns whether the upgrade resumes, or is killed. Another upgrade must then give the usual result.
  void interrupt_at_every_write(const Contents& stored, const std::function<bool()>& interrupt) {
    load(stored);
    ASSERT_TRUE(upgrade());
    const auto expected = recover();
    for (std::size_t writes = 0;; ++writes) {
      SCOPED_TRACE(writes);
      load(stored);
      std::optional<Result<bool>> ended;
      {
        PausingStore pausing(executor, *store, writes);
        TaskScope process;
        process.spawn(await_into(upgrade_store(executor, pausing, rng), ended));
        executor.run_until_idle();
        if (ended) {
          EXPECT_GT(writes, 20U);
          break;
        }
        if (interrupt()) pausing.resumed.set();
        executor.run_until_idle();
      }
      if (ended && !*ended) EXPECT_THAT(ended->error().message, HasSubstr("run 'zef store upgrade' again"));
      const auto repeated = upgrade();
      ASSERT_TRUE(repeated) << repeated.error().message;
      ASSERT_TRUE(check());
      ASSERT_TRUE(recover() == expected);
    }
  }
};

struct EachRelease : StoredValidator, ::testing::WithParamInterface<std::pair<const char*, const char*>> {
  const Contents stored = read_stored(GetParam().first, GetParam().second);
};
INSTANTIATE_TEST_SUITE_P(Stored, EachRelease,
                         ::testing::Values(std::pair("1", "clean"), std::pair("1", "killed"),
                                           std::pair("1", "archived"), std::pair("1", "converting"),
                                           std::pair("3", "clean"), std::pair("3", "killed"), std::pair("4", "clean"),
                                           std::pair("4", "killed")),
                         [](const auto& it) { return fmt::format("version_{}_{}", it.param.first, it.param.second); });

TEST_P(EachRelease, a_kill_after_any_write_loses_nothing) {
  interrupt_at_every_write(stored, [] { return false; });
}

TEST_P(EachRelease, all_earlier_workers_are_fenced_and_no_immutable_object_changes) {
  load(stored);
  EXPECT_TRUE(needs_upgrade(check().error()));
  EXPECT_EQ(upgrade(), true);
  const Contents after = contents();
  expect_all_fenced();
  for (const auto& [key, bytes] : stored)
    if (!key.ends_with("/head") && !key.starts_with("shards/") && !key.starts_with(anchor_prefix) &&
        key != format_key() && key != ballot_key())
      EXPECT_TRUE(after.at(key) == bytes) << key;
  EXPECT_EQ(upgrade(), false);
  EXPECT_TRUE(contents() == after);
}

TEST_F(StoredValidator, a_worker_that_starts_during_the_upgrade_loses_nothing) {
  interrupt_at_every_write(read_stored("1", "converting"), [this] {
    start_worker();
    return true;
  });
}

// This store has no checkpoint that could show its age, once its map is raised.
TEST_F(StoredValidator, servers_refuse_an_interrupted_upgrade_and_its_repetition_fences) {
  interrupt_at_every_write(read_stored("1", "killed"), [this] {
    EXPECT_FALSE(check());
    EXPECT_EQ(upgrade(), true);
    expect_all_fenced();
    return false;
  });
}

TEST_F(StoredValidator, a_worker_of_format_1_makes_a_raised_store_outdated) {
  Contents stored = read_stored("0.5.0", "killed");
  for (const Bytes& declared : {codec::encode(std::pair(5U, 1U)), to_bytes("damaged")}) {
    for (auto& [key, bytes] : stored)
      if (key.starts_with("formats/")) bytes = declared;
    load(stored);
    EXPECT_FALSE(check());
    EXPECT_EQ(upgrade(), true);
    expect_all_fenced();
  }
}

TEST_F(StoredValidator, a_lost_checkpoint_stops_servers_and_every_upgrade_until_it_is_back) {
  for (const auto& [version, name] : {std::pair("1", "clean"), {"1", "converting"}, {"0.5.0", "clean"}}) {
    const Contents stored = read_stored(version, name);
    load(stored);
    ASSERT_TRUE(upgrade());
    const auto expected = recover();
    std::size_t needed = 0;
    for (const auto& [key, bytes] : stored) {
      if (!key.starts_with("checkpoints/")) continue;
      load(stored);
      ASSERT_TRUE(bucket->del(key));
      if (!upgrade()) {
        ++needed;
        const auto repeated = upgrade();
        EXPECT_TRUE(!repeated && repeated.error().message.contains(key)) << key;
        EXPECT_FALSE(check());
        put(key, bytes);
        EXPECT_TRUE(contents() == stored);
        ASSERT_TRUE(upgrade());
      }
      EXPECT_TRUE(recover() == expected) << key;
    }
    EXPECT_GT(needed, 0U);
  }
}

TEST_F(StoredValidator, small_books_and_a_faulty_store_give_the_same_history) {
  const Contents stored = read_stored("1", "archived");
  load(stored);
  ASSERT_TRUE(upgrade());
  const std::size_t usual = bucket->list("books/", "", 1000)->size();
  const auto expected = recover();
  EXPECT_GT(expected.at("credits of 8").size(), 30U);
  load(stored);
  store::FaultyStore faulty(*store, executor, rng, {.lost_before = 5, .lost_after = 5, .unavailable = 5});
  while (!run(upgrade_store(executor, faulty, rng, {.book_bytes = 1}))) {
  }
  EXPECT_GT(bucket->list("books/", "", 1000)->size(), usual);
  EXPECT_TRUE(recover() == expected);
}

TEST_F(StoredValidator, format_5_is_served_and_its_upgrade_fences_only_earlier_workers) {
  for (const char* version : {"5", "0.5.0"}) {
    const Contents stored = read_stored(version, "killed");
    load(stored);
    EXPECT_EQ(check(), 5U);
    EXPECT_TRUE(contents() == stored);
    EXPECT_EQ(upgrade(), true);
    EXPECT_EQ(check(), store_format);
    expect_all_fenced();
    const Contents upgraded = contents();
    EXPECT_EQ(upgrade(), false);
    EXPECT_TRUE(contents() == upgraded);

    load(stored);
    const auto current = random_id<WorkerId>(rng);
    ASSERT_TRUE(run(declare_worker(*store, current)));
    ASSERT_TRUE(run(begin_worker(executor, *store, rng, {current, "w0", "a:1", "a:2"}, {.all_shards = true})));
    EXPECT_EQ(upgrade(), true);
    EXPECT_TRUE(run(check_active(*store, current)));
  }
}

TEST_F(StoredValidator, format_6_is_served_only_after_earlier_workers_are_fenced) {
  const Contents stored = read_stored("0.5.0", "killed");
  for (std::size_t writes = 0;; ++writes) {
    SCOPED_TRACE(writes);
    load(stored);
    std::optional<Result<bool>> ended;
    {
      PausingStore pausing(executor, *store, writes);
      TaskScope process;
      process.spawn(await_into(upgrade_store(executor, pausing, rng), ended));
      executor.run_until_idle();
    }
    if (check().value() == store_format) expect_all_fenced();
    ASSERT_TRUE(upgrade());
    EXPECT_EQ(check(), store_format);
    expect_all_fenced();
    if (ended) break;
  }
}

// A worker of release 0.5.0 that has read `format` takes its shards at any later time, if it can read the map.
TEST_F(StoredValidator, an_earlier_worker_that_is_starting_is_fenced_or_cannot_read_the_map) {
  const Contents stored = read_stored("0.5.0", "killed");
  const auto is_readable = [this](std::size_t group) {
    return decode_group(group, get(group_key(group)))->version == map_version;
  };
  for (std::size_t writes = 0;; ++writes) {
    SCOPED_TRACE(writes);
    load(stored);
    std::optional<Result<bool>> ended;
    PausingStore pausing(executor, *store, writes);
    TaskScope process;
    process.spawn(await_into(upgrade_store(executor, pausing, rng), ended));
    executor.run_until_idle();
    const bool was_complete = ended.has_value();
    if (std::ranges::any_of(std::views::iota(std::size_t{0}, group_count), is_readable)) start_worker();
    pausing.resumed.set();
    executor.run_until_idle();
    ASSERT_TRUE(ended && *ended);
    expect_all_fenced();
    if (was_complete) break;
  }
}

struct ManyPastWorkers : StoredValidator {
  ManyPastWorkers() {
    load(read_stored("0.5.0", "killed"));
    for (int i = 0; i < 3500; ++i) add_worker(random_id<WorkerId>(rng), Sealed{0});
  }
  void add_worker(WorkerId worker, decltype(WorkerHead::state) state) {
    put(head_key(worker), encode_head({.version = head_version, .worker = worker, .state = state}));
  }
  // Its id precedes all others.
  void add_running_worker(std::uint8_t number) {
    WorkerId worker;
    worker.bytes.back() = number;
    add_worker(worker, Active{});
  }
  // Returns whether a process that is killed after reading a third of the heads completes the upgrade.
  bool start_briefly() {
    std::optional<Result<bool>> ended;
    ExpiringStore expiring(executor, *store, 1200);
    TaskScope process;
    process.spawn(await_into(upgrade_store(executor, expiring, rng), ended));
    executor.run_until_idle();
    return ended && *ended;
  }
  [[nodiscard]] bool is_map_raised() const { return decode_group(0, get(group_key(0)))->version == fenced_map_version; }
};

TEST_F(ManyPastWorkers, short_lived_processes_complete_the_upgrade_and_fence_a_worker_that_starts_between_them) {
  ASSERT_FALSE(start_briefly());
  add_running_worker(1);
  for (int starts = 0; !start_briefly(); ++starts) ASSERT_LT(starts, 8);
  EXPECT_EQ(check(), store_format);
  expect_all_fenced();
}

TEST_F(ManyPastWorkers, a_stale_or_damaged_position_spares_no_worker) {
  ASSERT_FALSE(start_briefly());
  const Bytes stale = get("fenced");
  add_running_worker(1);
  for (int starts = 0; !is_map_raised(); ++starts) ASSERT_TRUE(!start_briefly() && starts < 8);
  ASSERT_FALSE(start_briefly());
  Bytes damaged = get("fenced");
  add_running_worker(2);  // only a pass from the beginning finds it
  damaged.at(damaged.size() - 6) ^= 1U;
  const Contents interrupted = contents();
  for (const Bytes& position : {stale, damaged}) {
    load(interrupted);
    put("fenced", position);
    EXPECT_EQ(upgrade(), true);
    expect_all_fenced();
  }
}

TEST_F(StoredValidator, a_damaged_head_that_no_shard_needs_does_not_stop_the_upgrade_of_format_5) {
  load(read_stored("0.5.0", "killed"));
  ASSERT_EQ(run(check_and_mark_format(executor, *store)), 5U);
  const auto anchored = random_id<WorkerId>(rng), unanchored = random_id<WorkerId>(rng);
  put(watermark_key(anchored), *encode_watermark({}));
  for (const WorkerId& worker : {anchored, unanchored}) put(head_key(worker), to_bytes("damaged"));
  EXPECT_EQ(upgrade(), true);
  EXPECT_EQ(check(), store_format);
  EXPECT_TRUE(run(read_watermark(*store, anchored))->value.closed);
}

// The missing declaration may have been that of a worker of format 1, whose history is in no checkpoint yet.
TEST_F(StoredValidator, a_running_worker_without_a_declaration_makes_format_5_outdated) {
  Contents stored = read_stored("0.5.0", "killed");
  std::erase_if(stored, [](const auto& object) { return object.first.starts_with("formats/"); });
  load(stored);
  EXPECT_TRUE(needs_upgrade(check().error()));
  EXPECT_EQ(upgrade(), true);
  expect_all_fenced();
}

TEST_F(StoredValidator, format_5_with_an_unfinished_conversion_is_refused_unchanged) {
  const Contents stored = read_stored("1", "converting");
  load(stored);
  const auto marked = run(check_and_mark_format(executor, *store));
  ASSERT_FALSE(marked);
  EXPECT_THAT(marked.error().message, HasSubstr("zef store upgrade"));
  EXPECT_TRUE(contents() == stored);
}

TEST_F(StoredValidator, a_missing_archive_or_piece_is_named_and_the_upgrade_continues_once_it_is_back) {
  const Contents stored = read_stored("1", "archived");
  load(stored);
  ASSERT_TRUE(upgrade());
  const auto expected = recover();
  std::map<char, int> needed;
  for (const auto& [key, bytes] : stored) {
    if (!key.starts_with("archive/") && !key.starts_with("history/")) continue;
    load(stored);
    ASSERT_TRUE(bucket->del(key));
    if (const auto upgraded = upgrade(); !upgraded) {
      ++needed[key.front()];
      EXPECT_THAT(upgraded.error().message, HasSubstr(key));
      EXPECT_THAT(upgraded.error().message, HasSubstr("the upgrade is unfinished"));
      EXPECT_FALSE(upgraded.error().message.contains("Nothing was changed"));
      EXPECT_FALSE(check());
      put(key, bytes);
      ASSERT_TRUE(upgrade());
    }
    EXPECT_TRUE(recover() == expected) << key;
  }
  EXPECT_EQ(needed.size(), 2U);
}

TEST_F(StoredValidator, an_index_that_lacks_history_is_kept) {
  const ShardId shard = protocol::shard_of(protocol::Uid::genesis(2));
  load(read_stored("1", "clean"));
  auto group = codec::decode<ShardGroup>(get(group_key(group_of(shard)))).value();
  const auto chain = run(read_outdated_chains(executor, *store, group)).value().at(shard);
  // The same states, in objects of version 2 without any history.
  for (std::size_t i = 0; CheckpointName & name : group.entries[shard.value() % group_size].checkpoint->objects) {
    name.number += 1000;
    const CheckpointPart& part = chain.parts.at(i++);
    const PartHeader header{shard, part.epoch, part.at, part.whole, {part.state.at(0).section}};
    Bytes fields = codec::encode(CheckpointHeader{2, group.group, name, {header}});
    fields.resize(fields.size() - 2);  // its two lists for books
    Bytes bytes = packed_begin(checkpoint_magic, fields);
    append(bytes, part.state[0].bytes);
    put(checkpoint_key(group.group, name.worker, name.number), bytes);
  }
  put(group_key(group.group), codec::encode(group));
  const auto upgraded = upgrade();
  ASSERT_FALSE(upgraded);
  EXPECT_THAT(upgraded.error().message, HasSubstr("but its stored history has 0 and 0"));
  EXPECT_FALSE(check());
}

TEST_F(StoredValidator, evidence_of_equivocation_moves_into_books) {
  load(read_stored("1", "clean"));
  const protocol::Uid account = protocol::Uid::genesis(0);
  const protocol::testing::TestNetwork net;
  shard::ConflictSeen conflict;
  conflict.proof = protocol::testing::Chain(net, 0).proof(protocol::Skip{});
  const Bytes record = codec::encode(shard::Record(conflict));
  // The WAL of a worker that has ended, with a record from before the shard's checkpoint.
  const WorkerIdentity earlier{random_id<WorkerId>(rng), "w9", "a:1", "a:2"};
  put(head_key(earlier.id), encode_head({.version = unanchored_head_version, .worker = earlier.id, .state = Active{}}));
  Wal log(executor, *store, earlier.id, {});
  log.append(protocol::shard_of(account), 0, record);
  ASSERT_TRUE(run(log.drain()));
  ASSERT_TRUE(upgrade());
  EXPECT_EQ(recover()["evidence of 0"], record);
}

TEST_F(StoredValidator, a_stale_group_from_before_the_upgrade_is_not_upgraded_again) {
  const Contents stored = read_stored("4", "clean");
  load(stored);
  ASSERT_TRUE(upgrade());
  // Its lineage has since grown beyond the anchored epoch, and has dropped its empty ranges.
  auto stale = codec::decode<ShardGroup>(stored.at(group_key(3))).value();
  stale.nonce = {};
  for (ShardEntry& entry : stale.entries) {
    entry.epoch += 2;
    entry.lineage = {{entry.owner, entry.epoch, 0, std::nullopt}};
  }
  put(group_key(3), codec::encode(stale));
  const Contents before = contents();
  const auto upgraded = upgrade();
  ASSERT_FALSE(upgraded);
  EXPECT_THAT(upgraded.error().message, HasSubstr("rolled back"));
  EXPECT_TRUE(contents() == before);
}

TEST_F(StoredValidator, a_store_of_a_later_release_is_refused_unchanged) {
  Contents stored = read_stored("4", "clean");
  stored[format_key()] = codec::encode(store_format + 1);
  load(stored);
  EXPECT_THAT(upgrade().error().message, HasSubstr("a later one"));
  EXPECT_FALSE(needs_upgrade(check().error()));
  EXPECT_TRUE(contents() == stored);
}

}  // namespace
}  // namespace zef::upgrade
