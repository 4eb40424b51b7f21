// Publication across lives: slow buckets, interruptions and late predecessors. These tests read the buckets themselves.
#include <gtest/gtest.h>

#include "crypto/sha256.h"
#include "store/forwarding_store.h"
#include "worker/testing/test_validator.h"

namespace zef::worker {
namespace {

using namespace protocol;
using namespace std::chrono_literals;

// One worker's connection to a bucket.
struct BucketLink {
  Duration get_time{}, put_time{};
  std::string held = "none";  // writes of keys with this prefix wait
  std::size_t puts = 0, puts_in_flight = 0, puts_in_flight_max = 0;
};

class LinkedBucket final : public store::ForwardingStore {
 public:
  LinkedBucket(std::unique_ptr<store::ObjectStore> inner, Executor& executor, BucketLink& link)
      : ForwardingStore(*inner), owned_(std::move(inner)), executor_(executor), link_(link) {}

  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    co_await sleep_for(executor_, link_.get_time);
    co_return co_await owned_->get(key, range);
  }
  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    ++link_.puts;
    link_.puts_in_flight_max = std::max(link_.puts_in_flight_max, ++link_.puts_in_flight);
    co_await sleep_for(executor_, link_.put_time);
    while (key.starts_with(link_.held)) co_await sleep_for(executor_, 10ms);
    --link_.puts_in_flight;
    co_return co_await owned_->put_if_absent(key, bytes);
  }

 private:
  std::unique_ptr<store::ObjectStore> owned_;
  Executor& executor_;
  BucketLink& link_;
};

struct PublicationAcrossActivations : ::testing::Test {
  static constexpr std::size_t accounts = 64;

  PublicationAcrossActivations() {
    for (std::size_t i = 0; i < accounts; ++i) payers.emplace_back(net, i);
    EXPECT_TRUE(executor.run_until(ledger::write_public_urls(*plain, {"certified", "states"})));
    // A replaced worker does not notice by itself.
    options.directory.period = options.moves.watch_period = options.fee_period = options.checkpoints.every = 24h;
    validator.wrap_stores(
        [this](auto inner) { return std::make_unique<LinkedBucket>(std::move(inner), executor, private_link); });
  }
  void TearDown() override { expect_rows_between_books(); }

  void start(BucketLink& through) {
    options.publication.open = [this, &through](const std::string&) -> std::shared_ptr<store::ObjectStore> {
      return std::make_shared<LinkedBucket>(store::make_memory_store(executor, bucket), executor, through);
    };
    validator.start("w0");
  }
  void rest(Duration limit = 3s) {
    ASSERT_TRUE(executor.run_until(validator.find("w0")->rest()));
    ASSERT_TRUE(executor.run_until(validator.find("w0")->save_and_publish(limit)));
    validator.crash("w0");
  }
  void all_pay() {
    for (std::size_t i = 0; i < accounts; ++i) {
      const Request request = payers[i].next(protocol::testing::pay(net.uid((i + 1) % accounts), 3));
      ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{net.proof(request)})));
    }
    ++payments_each;
  }
  void let_accounts_cool() {
    options.tables = {.cool_after = 2s, .rows_min = 1, .cache_bytes = 0};
    options.checkpoints.every = 2s;
  }

  using Counters = std::array<std::uint64_t, 2>;  // requests and credits
  struct PublicState {
    std::map<Uid, Counters> books, rows;
    std::map<ShardId, Hash> tables;
  };
  Bytes file(const std::string& key) { return bucket->get(key, std::nullopt).value().value().bytes; }
  std::size_t heads() { return bucket->list("heads/", "", 10'000).value().size(); }
  void read_book_set(const books::BookSet& book_set, PublicState& state) {
    const auto covers = [&](const Uid& uid) { return std::ranges::binary_search(book_set.shards, shard_of(uid)); };
    for (const books::PublicBook& book : book_set.books) {
      auto reader = books::BookReader::open(file(books::book_key(book.hash)), book.hash).value();
      while (const auto part = reader.next_part().value()) {
        if (!covers(part->account)) continue;
        Counters& counters = state.books[part->account];
        if (!part->executed.empty()) counters[0] = books::numbers_of(part->executed.back())->end.value();
        if (!part->received.empty()) counters[1] = part->received_from + part->received.size();
      }
    }
    if (!book_set.table) return;
    for (const ShardId shard : book_set.shards) state.tables[shard] = book_set.table->hash;
    const Bytes table = file(books::table_key(book_set.table->hash));
    const auto index = books::TableIndex::decode(table, book_set.table->hash).value();
    for (std::size_t block = 0; block < index.block_count(); ++block) {
      const auto [from, length] = index.range_of(block);
      const auto rows = index.read_block(block, ByteView(table).subspan(from, length)).value();
      for (const books::AccountRow& row : rows)
        if (covers(row.account)) state.rows[row.account] = {row.next.value(), row.received};
    }
  }
  PublicState state_at(std::size_t number) {
    PublicState state;
    if (number == 0) return state;
    const books::Head head = codec::decode<books::SignedHead>(file(books::head_key(number))).value().head;
    for (const auto& hash : head.catalogs) {
      if (!hash) continue;
      const auto catalog = codec::decode<books::Catalog>(file(books::catalog_key(*hash))).value();
      for (const books::BookSet& book_set : catalog.book_sets) read_book_set(book_set, state);
    }
    return state;
  }
  bool history_is_public() {
    const PublicState state = state_at(heads());
    const auto whole = [&](const auto& entry) { return entry.second == Counters{payments_each, payments_each}; };
    return std::cmp_equal(std::ranges::count_if(state.books, whole), accounts);
  }
  bool all_is_public() { return history_is_public() && state_at(heads()).tables.size() == shard_count; }
  void expect_rows_between_books() {
    PublicState before;
    for (std::size_t number = 1; number <= heads(); ++number) {
      PublicState now = state_at(number);
      for (const auto& [uid, row] : now.rows) {
        if (now.tables[shard_of(uid)] == before.tables[shard_of(uid)]) continue;
        for (std::size_t i = 0; i < row.size(); ++i) {
          ASSERT_GE(row[i], before.books[uid][i]) << "head " << number;
          ASSERT_LE(row[i], now.books[uid][i]) << "head " << number;
        }
      }
      before = std::move(now);
    }
  }

  protocol::testing::TestNetwork net{{.validators = 4, .accounts = accounts}};
  std::shared_ptr<store::MemoryState> bucket = std::make_shared<store::MemoryState>();  // both public ones
  BucketLink private_link, fast, slow{.get_time = 50ms, .put_time = 100ms}, stuck{.held = ""};
  testing::TestValidator validator{net, {"w0"}};
  WorkerOptions& options = validator.options();
  zef::testing::ManualExecutor& executor = validator.executor();
  std::unique_ptr<store::ObjectStore> plain = store::make_memory_store(executor, validator.bucket());
  std::vector<protocol::testing::Chain> payers;
  std::uint64_t payments_each = 0;
};

TEST_F(PublicationAcrossActivations, all_groups_fit_into_the_stop_time_on_a_slow_bucket) {
  for (int life = 0; life < 2; ++life) {
    start(slow);
    all_pay();
    rest();
    EXPECT_TRUE(all_is_public());
  }
  EXPECT_LE(slow.puts_in_flight_max, 16U);
}

TEST_F(PublicationAcrossActivations, an_idle_life_resumes_an_interrupted_publication) {
  for (const char* step : {"books/", "tables/", "catalogs/", "heads/"}) {
    stuck.held = step;
    start(stuck);
    all_pay();
    rest();
    ASSERT_FALSE(all_is_public());
    start(fast);
    rest();
    EXPECT_TRUE(all_is_public()) << step;
  }
}

TEST_F(PublicationAcrossActivations, a_start_publishes_what_a_killed_worker_executed) {
  for (int life = 0; life < 2; ++life) {
    start(stuck);
    all_pay();
    start(fast);
    executor.advance(1s);
    EXPECT_TRUE(all_is_public());
  }
}

TEST_F(PublicationAcrossActivations, short_lives_work_off_a_backlog) {
  options.books.compact_from = 100;
  for (int life = 0; life < 20; ++life) {
    start(stuck);
    all_pay();
    rest();
  }
  for (int life = 0; life < 5; ++life) {
    start(slow);
    rest();
  }
  EXPECT_TRUE(all_is_public());
}

TEST_F(PublicationAcrossActivations, an_idle_life_writes_nothing_although_tables_are_older_than_books) {
  options.publication.every = 5s;
  start(fast);
  all_pay();
  executor.advance(7s);
  all_pay();
  rest();
  start(slow);
  executor.advance(20s);
  rest();
  EXPECT_EQ(slow.puts, 0U);
  EXPECT_TRUE(all_is_public());
}

TEST_F(PublicationAcrossActivations, an_idle_life_restores_a_lost_table_and_the_copy_of_the_head) {
  start(fast);
  all_pay();
  rest();
  for (const std::string& key : {books::table_key(state_at(heads()).tables.at(ShardId(0))), std::string("head")}) {
    ASSERT_TRUE(bucket->del(key));
    start(fast);
    rest();
    EXPECT_TRUE(bucket->get(key, std::nullopt).value()) << key;
  }
}

TEST_F(PublicationAcrossActivations, a_predecessors_late_shelves_are_replaced_at_once) {
  stuck.held = fast.held = "heads/";
  start(stuck);
  all_pay();
  executor.advance(6min);
  const auto zombie = validator.detach("w0");
  start(fast);
  all_pay();
  executor.after(1s, [this] { stuck.held = "none"; });
  executor.after(2s, [this] { fast.held = "none"; });
  rest();
  EXPECT_GT(heads(), 1U);
  EXPECT_TRUE(all_is_public());
}

TEST_F(PublicationAcrossActivations, a_worker_that_is_replaced_while_it_saves_publishes_no_rows_beyond_its_books) {
  options.publication.every = 5s;
  start(fast);
  executor.advance(1s);
  all_pay();
  private_link.held = "books/";
  executor.advance(6s);
  ASSERT_GT(private_link.puts_in_flight, 0U);
  const auto zombie = validator.detach("w0");
  validator.wrap_stores({});
  start(stuck);
  private_link.held = "none";
  executor.advance(2s);
}

TEST_F(PublicationAcrossActivations, a_kept_table_does_not_displace_a_predecessors_newer_one) {
  let_accounts_cool();
  options.publication = {.every = 20s, .tables_every = 10s};
  start(fast);
  all_pay();
  executor.advance(22s);
  all_pay();
  fast.held = "catalogs/";
  executor.advance(20s);  // the predecessor has built newer tables
  const auto zombie = validator.detach("w0");

  // Another worker's head gives the successor a higher `seen`.
  const Bytes last = file(books::head_key(heads()));
  books::Head next = codec::decode<books::SignedHead>(last).value().head;
  ++next.number;
  next.before = crypto::sha256(last);
  ASSERT_TRUE(bucket->put_if_absent(books::head_key(next.number),
                                    store::content(codec::encode(books::sign_head(next, net.validator_key(3))))));
  options.publication = {.every = 1s};
  start(stuck);
  executor.advance(2s);
  for (BucketLink* link : {&fast, &stuck}) {
    link->held = "none";
    executor.advance(200ms);
  }
  EXPECT_EQ(heads(), next.number + 2);
  EXPECT_TRUE(all_is_public());
}

TEST_F(PublicationAcrossActivations, cold_tables_follow_the_books_and_are_completed_by_a_rest) {
  let_accounts_cool();
  options.publication.book_set_accounts_max = 64;
  start(stuck);
  all_pay();
  executor.advance(15s);
  rest();
  start(fast);
  private_link.held = "published/";  // no cold table gets finished
  rest();
  EXPECT_TRUE(history_is_public());
  EXPECT_FALSE(all_is_public());
  private_link.held = "none";
  start(fast);
  rest();
  EXPECT_TRUE(all_is_public());
}

TEST_F(PublicationAcrossActivations, missing_cold_tables_are_all_built_in_one_period) {
  let_accounts_cool();
  options.publication.book_set_accounts_max = 32;
  start(stuck);
  all_pay();
  executor.advance(15s);
  rest();
  start(fast);
  executor.advance(options.publication.every - 1s);
  EXPECT_FALSE(all_is_public());
  executor.advance(1min);
  EXPECT_TRUE(all_is_public());
}

TEST_F(PublicationAcrossActivations, joined_shards_keep_their_tables) {
  books::Catalog catalog;
  for (std::uint16_t i = 0; i < 2; ++i)
    books::put_book_set(catalog, {.shards = {ShardId(i)}, .table = books::PublicTable{.bytes = i}});
  books::Catalog expected = catalog;
  for (books::BookSet& book_set : expected.book_sets) book_set.seen = 1;
  books::put_book_set(catalog, {.shards = {ShardId(0), ShardId(1)}, .seen = 1});
  EXPECT_EQ(catalog, expected);
}

TEST_F(PublicationAcrossActivations, a_newcomer_builds_on_its_own_heads_before_its_adoption) {
  const auto both = store::make_memory_store(executor, bucket);
  const crypto::SigningKey& unknown = payers[0].key();
  for (std::uint16_t life = 0; life < 2; ++life) {
    books::Publisher publisher({executor, *both, *both, net.network(), ValidatorIndex(3), unknown});
    EXPECT_TRUE(executor.run_until(publisher.publish({{.book_set = {.shards = {ShardId(life)}}}}, {})));
  }
  EXPECT_EQ(heads(), 2U);
}

}  // namespace
}  // namespace zef::worker
