// What a validator's workers publish while people pay, shards move and workers die.
#include "worker/publication/publication.h"

#include <gtest/gtest.h>

#include "audit/testing/local_audit.h"
#include "worker/testing/two_workers.h"
#include "worker/upkeep/damage_note.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::pay;
using std::chrono::seconds;

struct PublicationTest : testing::TwoWorkers {
  PublicationTest() {
    validator.options().publication = {
        .every = seconds(5), .tables_every = seconds(12), .open = [this](const std::string& url) {
          return std::shared_ptr<store::ObjectStore>(store::make_memory_store(validator.executor(), buckets[url]));
        }};
    buckets["certified"] = std::make_shared<store::MemoryState>();
    buckets["states"] = std::make_shared<store::MemoryState>();
  }
  void publish_to(const ledger::PublicUrls& urls) {
    const auto store = store::make_memory_store(validator.executor(), validator.bucket());
    ASSERT_TRUE(validator.executor().run_until(ledger::write_public_urls(*store, urls)));
  }
  std::size_t count(const std::string& url, const std::string& prefix) {
    return buckets[url]->list(prefix, "", 10'000).value().size();
  }
  void pay_some(int payments) {
    for (int i = 0; i < payments; ++i) {
      Chain& payer = chains[static_cast<std::size_t>(i) % chains.size()];
      const Request request = payer.next(pay(net.uid(static_cast<std::uint64_t>(i * 5 + 1) % 16), 3));
      ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{net.proof(request)})));
      validator.executor().advance(std::chrono::milliseconds(200));
    }
  }

  std::map<std::string, std::shared_ptr<store::MemoryState>> buckets;
  std::vector<Chain> chains{Chain(net, 0), Chain(net, 1), Chain(net, 2), Chain(net, 3)};
};

TEST_F(PublicationTest, nothing_is_published_unless_the_store_says_where) {
  validator.start_all();
  pay_some(60);
  EXPECT_EQ(count("certified", "") + count("states", ""), 0U);
  publish_to({"certified", "states"});
  pay_some(60);
  EXPECT_GT(count("certified", "heads/"), 1U);
  EXPECT_GT(count("certified", "books/"), 1U);
  EXPECT_GT(count("states", "tables/"), 1U);
  publish_to({});
  validator.executor().advance(seconds(6));
  const std::size_t heads = count("certified", "heads/");
  pay_some(60);
  EXPECT_EQ(count("certified", "heads/"), heads);
}

struct DamagedBook : PublicationTest {
  DamagedBook() {
    validator.options().checkpoints.every = seconds(2);
    validator.options().garbage_grace = seconds(4);
    validator.options().books.compact_from = 3;
    chains.erase(chains.begin() + 1, chains.end());
  }
  std::vector<std::string> books() {
    return validator.bucket()
        ->list(fmt::format("books/{:02}/", ledger::group_of(shard_of(net.uid(0)))), "", 1000)
        .value();
  }
  Bytes get(const std::string& key) { return validator.bucket()->get(key, {}).value().value().bytes; }
  // Returns its key.
  std::string damage_first_book() {
    validator.start_all();
    pay_some(1);
    validator.executor().advance(seconds(12));
    const std::string key = books().at(0);
    Bytes bytes = get(key);
    bytes.back() ^= 1U;
    validator.bucket()->damage(key, std::move(bytes));
    return key;
  }
  bool serves_history_from(std::uint64_t number) {
    return std::holds_alternative<ExecutedPage>(validator.ask(QueryExecuted{net.uid(0), SequenceNumber(number), 1}));
  }
  bool has_fault(const char* cause) {
    return std::ranges::any_of(std::array{"w0", "w1"}, [&](const char* name) {
      return std::ranges::count(validator.find(name)->faults(), std::string(cause), &WorkerFault::cause) > 0;
    });
  }
};

TEST_F(DamagedBook, costs_only_its_own_history_and_is_never_published) {
  damage_first_book();
  pay_some(300);
  validator.executor().advance(seconds(12));
  EXPECT_LE(books().size(), 8U);
  EXPECT_FALSE(serves_history_from(0));
  EXPECT_TRUE(serves_history_from(1));
  EXPECT_TRUE(has_fault(cause::damage));
  publish_to({"certified", "states"});
  validator.executor().advance(seconds(12));
  EXPECT_TRUE(has_fault(cause::publication));
}

TEST_F(DamagedBook, is_reported_by_each_new_owner_until_it_is_restored) {
  const std::string key = damage_first_book();
  EXPECT_FALSE(serves_history_from(0));
  validator.executor().advance(seconds(2));
  const auto restart = [this] {
    validator.start_all();
    validator.executor().advance(seconds(2));
  };
  restart();
  EXPECT_TRUE(has_fault(cause::damage));

  const ShardId shard = shard_of(net.uid(0));
  Worker *from = validator.find("w0"), *to = validator.find("w1");
  if (!from->serves(shard)) std::swap(from, to);
  ASSERT_TRUE(validator.executor().run_until(from->give({shard}, to->id())));
  validator.executor().advance(seconds(2));
  EXPECT_EQ(std::ranges::count(to->faults(), std::string(cause::damage), &WorkerFault::cause), 1);

  Bytes intact = get(key);
  intact.back() ^= 1U;
  validator.bucket()->damage(key, std::move(intact));
  restart();
  EXPECT_FALSE(has_fault(cause::damage));
  const auto store = store::make_memory_store(validator.executor(), validator.bucket());
  EXPECT_TRUE(validator.executor().run_until(read_damage_note(*store)).value().empty());
}

TEST_F(DamagedBook, is_repaired_from_the_public_bucket) {
  publish_to({"certified", "states"});
  damage_first_book();
  EXPECT_FALSE(serves_history_from(0));
  validator.executor().advance(seconds(2));
  EXPECT_TRUE(serves_history_from(0));
  EXPECT_FALSE(has_fault(cause::damage));
}

TEST_F(PublicationTest, no_head_follows_one_whose_files_are_lost_until_they_are_restored) {
  publish_to({"certified", "states"});
  validator.start_all();
  pay_some(4);
  validator.executor().advance(seconds(30));
  store::MemoryState& bucket = *buckets["certified"];
  const std::vector<std::string> keys = bucket.list("catalogs/", "", 10'000).value();
  std::map<std::string, Bytes> lost;
  for (const std::string& key : keys) {
    lost[key] = bucket.get(key, std::nullopt).value().value().bytes;
    ASSERT_TRUE(bucket.del(key));
  }
  const auto fails = [this] {
    return !validator.find("w0")->publication_failure().empty() || !validator.find("w1")->publication_failure().empty();
  };
  const std::size_t heads = count("certified", "heads/");
  pay_some(1);
  validator.executor().advance(seconds(12));
  EXPECT_EQ(count("certified", "heads/"), heads);
  EXPECT_TRUE(fails());
  for (auto& [key, bytes] : lost) ASSERT_TRUE(bucket.put_if_absent(key, store::content(std::move(bytes))));
  validator.executor().advance(seconds(12));
  EXPECT_GT(count("certified", "heads/"), heads);
  EXPECT_FALSE(fails());
}

TEST_F(PublicationTest, a_requested_scrub_restores_the_books_that_the_bucket_has_lost) {
  publish_to({"certified", "states"});
  validator.start_all();
  pay_some(4);
  validator.executor().advance(seconds(30));
  store::MemoryState& bucket = *buckets["certified"];
  const std::vector<std::string> keys = bucket.list("books/", "", 10'000).value();
  ASSERT_FALSE(keys.empty());
  for (const std::string& key : keys) ASSERT_TRUE(bucket.del(key));
  validator.executor().advance(seconds(12));
  EXPECT_EQ(count("certified", "books/"), 0U) << "ordinary rounds do not pay for the check";
  for (const char* name : {"w0", "w1"}) validator.find(name)->scrub_soon();
  validator.executor().advance(seconds(12));
  audit::testing::LocalAudit audit(net, buckets["certified"], buckets["states"]);
  ASSERT_TRUE(audit.advance());
  EXPECT_EQ(audit.statistics().requests, 4U);
  EXPECT_EQ(audit.report.verdict(), audit::AuditVerdict::clean);
}

TEST_F(PublicationTest, an_idle_validator_publishes_nothing_new) {
  publish_to({"certified", "states"});
  validator.start_all();
  pay_some(20);
  validator.executor().advance(seconds(30));
  const std::size_t files = count("certified", "") + count("states", "");
  validator.executor().advance(seconds(300));
  EXPECT_EQ(count("certified", "") + count("states", ""), files);
  pay_some(1);
  validator.executor().advance(seconds(6));
  audit::testing::LocalAudit audit(net, buckets["certified"], buckets["states"]);
  ASSERT_TRUE(audit.advance());
  EXPECT_EQ(audit.statistics().requests, 21U);
  EXPECT_EQ(audit.report.verdict(), audit::AuditVerdict::clean);
}

TEST_F(PublicationTest, a_clean_stop_publishes) {
  publish_to({"certified", "states"});
  validator.options().publication.every = std::chrono::hours(1);
  validator.start_all();
  pay_some(3);
  for (const char* name : {"w0", "w1"}) ASSERT_TRUE(validator.executor().run_until(validator.find(name)->drain()));
  audit::testing::LocalAudit audit(net, buckets["certified"], buckets["states"]);
  ASSERT_TRUE(audit.advance());
  EXPECT_EQ(audit.statistics().requests, 3U);
  EXPECT_EQ(audit.report.verdict(), audit::AuditVerdict::clean);
}

TEST_F(PublicationTest, an_audit_finds_nothing_wrong_whoever_dies_and_wherever_shards_go) {
  publish_to({"certified", "states"});
  validator.options().checkpoints.every = seconds(4);
  validator.options().garbage_grace = seconds(10);
  validator.options().books.compact_from = 3;
  validator.start_all();
  audit::testing::LocalAudit following(net, buckets["certified"], buckets["states"]);
  for (int round = 0; round < 12; ++round) {
    pay_some(40);
    const char* names[] = {"w0", "w1"};
    Worker& from = *validator.find(names[round % 2]);
    std::vector<ShardId> half;
    for (std::uint16_t id = 0; id < shard_count; id += 2)
      if (from.serves(ShardId(id))) half.push_back(ShardId(id));
    if (round % 3 == 0)
      EXPECT_TRUE(validator.executor().run_until(from.give(half, validator.find(names[1 - round % 2])->id())));
    if (round % 4 == 3) validator.start(names[round % 2]);
    const auto read = following.advance();
    EXPECT_TRUE(read) << read.error().message;
    EXPECT_EQ(following.faults(), "") << "round " << round;
    audit::testing::LocalAudit fresh(net, buckets["certified"], buckets["states"]);
    ASSERT_TRUE(fresh.advance());
    EXPECT_EQ(fresh.faults(), "") << "round " << round;
  }
  ASSERT_TRUE(validator.settle());
  validator.executor().advance(seconds(12));
  audit::testing::LocalAudit last(net, buckets["certified"], buckets["states"]);
  ASSERT_TRUE(last.advance());
  EXPECT_EQ(last.faults(), "");
  EXPECT_EQ(last.statistics().proven_head, last.statistics().newest_head);
  EXPECT_EQ(last.statistics().requests, 480U);
  std::uint64_t received = 0;
  for (std::uint64_t i = 0; i < 16; ++i) received += validator.account(net.uid(i))->received;
  EXPECT_EQ(received, 480U);
  EXPECT_EQ(last.statistics().credits, received);
}

TEST_F(PublicationTest, who_follows_reads_each_book_once_while_books_merge) {
  publish_to({"certified", "states"});
  validator.options().checkpoints.every = seconds(1);
  validator.options().books.compact_from = 2;
  validator.start_all();
  pay_some(30);
  audit::testing::LocalAudit following(net, buckets["certified"], buckets["states"]);
  std::uint64_t books_at_first = 0;
  std::set<std::string> known;
  const auto all_books = [&] {
    const auto keys = buckets["certified"]->list("books/", "", 10'000).value();
    return std::set<std::string>(keys.begin(), keys.end());
  };
  std::uint64_t as_written = 0;
  std::uint64_t merged = 0;
  for (int round = 0; round < 30; ++round) {
    ASSERT_TRUE(following.advance());
    ASSERT_EQ(following.faults(), "");
    for (const std::string& key : all_books()) {
      if (!known.insert(key).second || round == 0) continue;
      const auto bytes = buckets["certified"]->get(key, std::nullopt).value()->bytes;
      const auto hash = Hash::parse_hex(key.substr(key.find('/') + 1));
      ++(books::Index::decode(bytes, *hash)->title().merged.empty() ? as_written : merged);
    }
    if (round == 0) books_at_first = following.statistics().books;
    pay_some(8);
  }
  EXPECT_GT(merged, 10U);
  EXPECT_EQ(following.statistics().books - books_at_first, as_written + merged);
}

}  // namespace
}  // namespace zef::worker
