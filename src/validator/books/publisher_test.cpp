// Published files are complete, newer and signed, despite crashes, delays and races.
#include "books/publisher.h"

#include <gtest/gtest.h>

#include "books/testing/public_validator.h"
#include "crypto/sha256.h"
#include "ledger/testing/crashing_store.h"
#include "store/forwarding_store.h"

namespace zef::books {
namespace {

using namespace protocol;
using protocol::testing::TestNetwork;
using testing::PublicValidator;

class PublisherTest : public ::testing::Test {
 protected:
  PublisherTest() : validator_(net_, {.workers = 2, .seed = 3}) {}

  std::optional<Bytes> get(const std::string& key) {
    const auto object = validator_.certified()->get(key, std::nullopt).value();
    return object ? std::optional(object->bytes) : std::nullopt;
  }
  Head head(std::uint64_t number) { return open_head(net_.network(), get(head_key(number)).value()).value(); }
  Catalog catalog(const Head& head, std::size_t group) {
    return open_catalog(head, group, get(catalog_key(*head.catalogs.at(group))).value()).value();
  }
  // Everything that the newest head names is there, and right. How many shards it has.
  std::size_t check_newest(std::uint64_t number) {
    const Head newest = head(number);
    std::size_t shards = 0;
    for (std::size_t group = 0; group < ledger::group_count; ++group) {
      if (!newest.catalogs[group]) continue;
      for (const BookSet& book_set : catalog(newest, group).book_sets) {
        shards += book_set.shards.size();
        for (const PublicBook& book : book_set.books) {
          const auto bytes = get(book_key(book.hash));
          EXPECT_TRUE(bytes && bytes->size() == book.bytes && BookReader::open(*bytes, book.hash));
        }
      }
    }
    return shards;
  }
  std::uint64_t newest() {
    std::uint64_t number = 0;
    while (get(head_key(number + 1))) ++number;
    return number;
  }

  TestNetwork net_{{.accounts = 12}};
  PublicValidator validator_;
};

TEST_F(PublisherTest, heads_follow_each_other_and_name_all_that_workers_have) {
  validator_.live(1500);
  validator_.settle();
  const std::uint64_t last = newest();
  ASSERT_GT(last, 10U);
  for (std::uint64_t number = 2; number <= last; ++number)
    EXPECT_EQ(head(number).before, crypto::sha256(*get(head_key(number - 1))));
  EXPECT_EQ(check_newest(last), shard_count);
  EXPECT_EQ(get("head"), get(head_key(last)));
}

TEST_F(PublisherTest, says_nothing_new_when_there_is_nothing_new) {
  validator_.live(200);
  validator_.settle();
  auto certified = store::make_memory_store(validator_.executor(), validator_.certified());
  auto states = store::make_memory_store(validator_.executor(), validator_.states());
  Publisher publisher = validator_.publisher(*certified, *states);
  const std::uint64_t last = newest();
  auto parts = validator_.parts_of(0, last, true);
  const auto first = validator_.executor().run_until(publisher.publish(parts, validator_.read_private())).value();
  EXPECT_EQ(first.head, last + 1);
  const auto again = validator_.executor().run_until(publisher.publish(parts, validator_.read_private())).value();
  EXPECT_EQ(again.head, last + 1);
  EXPECT_TRUE(again.late.empty());
  EXPECT_EQ(newest(), last + 1);
}

TEST_F(PublisherTest, killed_at_any_request_leaves_what_is_whole_and_the_next_one_goes_on) {
  validator_.live(300);
  validator_.publish(0, true);
  validator_.live(100);
  const auto seen = newest();
  const auto parts = validator_.parts_of(1, seen, true);
  auto certified = store::make_memory_store(validator_.executor(), validator_.certified());
  auto states = store::make_memory_store(validator_.executor(), validator_.states());
  for (std::size_t request = 1;; ++request) {
    ledger::testing::CrashingStore crashing(*certified, request, request % 2 == 0);
    Publisher publisher = validator_.publisher(crashing, *states);
    std::optional<Result<Publisher::Published>> outcome;
    struct Run {
      static Task<> into(Publisher& publisher, std::vector<Publisher::Part> parts, Publisher::ReadBook read,
                         std::optional<Result<Publisher::Published>>& outcome) {
        outcome = co_await publisher.publish(std::move(parts), std::move(read));
      }
    };
    TaskScope scope;
    scope.spawn(Run::into(publisher, parts, validator_.read_private(), outcome));
    validator_.executor().run_until_idle();
    while (validator_.executor().advance_to_next_timer()) {
    }
    check_newest(newest());
    if (!outcome) continue;
    EXPECT_TRUE(outcome->has_value());
    EXPECT_GT(request, 10U);
    break;
  }
  EXPECT_EQ(newest(), seen + 1) << "each went on with what the one before had begun";
}

TEST_F(PublisherTest, an_older_shelf_never_replaces_a_newer_one) {
  const auto book_set = [](std::vector<std::uint16_t> shards, std::uint64_t seen, std::uint8_t book) {
    BookSet result{.shards = {}, .seen = seen, .books = {}, .table = {}};
    for (const std::uint16_t shard : shards) result.shards.emplace_back(shard);
    result.books.emplace_back().hash.bytes.fill(book);
    return result;
  };
  Catalog catalog{.network = {}, .validator = {}, .book_sets = {}};
  EXPECT_TRUE(put_book_set(catalog, book_set({0, 1, 2, 3}, 0, 1)).empty());
  BookSet with_table = book_set({0, 1, 2, 3}, 5, 2);
  with_table.table = PublicTable{.hash = {}, .index_bytes = 7, .bytes = 9};
  EXPECT_TRUE(put_book_set(catalog, with_table).empty());
  ASSERT_EQ(catalog.book_sets, std::vector{with_table});

  // Two of them go to another worker; the first one did not know that yet.
  EXPECT_TRUE(put_book_set(catalog, book_set({2, 3}, 6, 3)).empty());
  ASSERT_EQ(catalog.book_sets.size(), 2U);
  EXPECT_EQ(catalog.book_sets[1].table, with_table.table) << "it tells of these shards too";
  EXPECT_EQ(put_book_set(catalog, book_set({0, 1, 2, 3}, 6, 4)), (std::vector{ShardId(2), ShardId(3)}));
  ASSERT_EQ(catalog.book_sets.size(), 2U);
  EXPECT_EQ(catalog.book_sets[0].shards, (std::vector{ShardId(0), ShardId(1)}));
  EXPECT_EQ(catalog.book_sets[0].seen, 6U);
  const Catalog before = catalog;
  EXPECT_EQ(put_book_set(catalog, book_set({0, 1}, 6, 5)).size(), 2U);
  EXPECT_EQ(catalog, before);
}

// What is written is damaged on the way, a few times.
class DamagingStore final : public store::ForwardingStore {
 public:
  DamagingStore(store::ObjectStore& inner, store::MemoryState& state) : ForwardingStore(inner), state_(state) {}
  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    auto put = co_await ForwardingStore::put_if_absent(key, bytes);
    if (key.starts_with("books/") && damages_left_ > 0) {
      --damages_left_;
      Bytes damaged = *bytes;
      damaged[damaged.size() / 2] ^= 1;
      state_.damage(key, std::move(damaged));
    }
    co_return put;
  }

 private:
  store::MemoryState& state_;
  int damages_left_ = 2;
};

TEST_F(PublisherTest, repairs_copies_that_are_not_what_was_written) {
  validator_.live(200);
  auto certified = store::make_memory_store(validator_.executor(), validator_.certified());
  auto states = store::make_memory_store(validator_.executor(), validator_.states());
  DamagingStore damaging(*certified, *validator_.certified());
  Publisher publisher = validator_.publisher(damaging, *states);
  const auto parts = validator_.parts_of(0, newest(), false);
  ASSERT_TRUE(validator_.executor().run_until(publisher.publish(parts, validator_.read_private())));
  check_newest(newest());
}

TEST_F(PublisherTest, builds_on_no_head_of_another_validator_or_network) {
  validator_.live(200);
  validator_.publish(0, false);
  auto certified = store::make_memory_store(validator_.executor(), validator_.certified());
  auto states = store::make_memory_store(validator_.executor(), validator_.states());
  const auto newest_of = [&](const Network& network, std::uint16_t index, const crypto::SigningKey& key) {
    Publisher publisher({.executor = validator_.executor(),
                         .certified = *certified,
                         .states = *states,
                         .network = network,
                         .validator = ValidatorIndex(index),
                         .key = key});
    return validator_.executor().run_until(publisher.newest());
  };
  const TestNetwork other({.accounts = 13});
  EXPECT_EQ(newest_of(other.network(), 0, other.validator_key(0)).error().kind, ErrorKind::refused);
  EXPECT_EQ(newest_of(net_.network(), 1, net_.validator_key(1)).error().kind, ErrorKind::corrupt);
  EXPECT_TRUE(newest_of(net_.network(), 0, net_.validator_key(0)));
}

TEST_F(PublisherTest, a_table_gives_one_account_by_one_block) {
  TableWriter writer({.network = net_.id(), .validator = {}, .group = 0});
  std::vector<AccountRow> rows;
  for (std::uint64_t i = 0; i < 5000; ++i) {
    AccountRow& row = rows.emplace_back();
    row.account = Uid::genesis(i);
    row.balance = static_cast<Balance>(i) - 9;
  }
  std::ranges::sort(rows, {}, [](const AccountRow& row) { return std::pair(shard_of(row.account), row.account); });
  for (const AccountRow& row : rows) writer.add(row);
  const WrittenTable table = std::move(writer).finish();
  const auto index = TableIndex::decode(ByteView(table.bytes).first(table.index_bytes), table.hash).value();
  ASSERT_GT(index.block_count(), 5U);
  EXPECT_EQ(index.accounts(), 5000U);
  for (const AccountRow& row : rows) {
    const std::size_t block = index.block_of(row.account);
    const auto [from, length] = index.range_of(block);
    const auto found = index.read_block(block, ByteView(table.bytes).subspan(from, length)).value();
    EXPECT_NE(std::ranges::find(found, row), found.end()) << row.account.text();
  }
}

TEST_F(PublisherTest, refuses_a_bucket_that_lacks_its_last_head) {
  zef::testing::ManualExecutor& executor = validator_.executor();
  const auto own = store::make_memory_store(executor);
  const auto publish_in = [&](const std::shared_ptr<store::MemoryState>& state, std::uint64_t seen) {
    const auto bucket = store::make_memory_store(executor, state);
    const auto& net = validator_.net();
    Publisher publisher({executor, *bucket, *bucket, net.network(), {}, net.validator_key(0), own.get()});
    validator_.live(20);
    return executor.run_until(publisher.publish(validator_.parts_of(0, seen, true), validator_.read_private()));
  };
  const auto bucket = std::make_shared<store::MemoryState>();
  for (std::uint64_t seen = 0; seen < 2; ++seen) ASSERT_EQ(publish_in(bucket, seen).value().head, seen + 1);
  const auto empty = std::make_shared<store::MemoryState>();
  EXPECT_EQ(publish_in(empty, 0).error().kind, ErrorKind::refused);
  EXPECT_TRUE(empty->list("", "", 1).value().empty());
  // As if the worker had stopped just before it wrote the head.
  const Bytes second = bucket->get(head_key(2), std::nullopt).value()->bytes;
  ASSERT_TRUE(bucket->del(head_key(2)) && bucket->del("head"));
  EXPECT_EQ(publish_in(bucket, 2).value().head, 3U);
  EXPECT_EQ(bucket->get(head_key(2), std::nullopt).value()->bytes, second);
  // As after restoring a copy that ends at head 2.
  const Head third = open_head(validator_.net().network(), bucket->get("head", std::nullopt).value()->bytes).value();
  ASSERT_TRUE(bucket->del(head_key(3)) && bucket->del("head") && bucket->del(catalog_key(third.catalogs[0].value())));
  EXPECT_EQ(publish_in(bucket, 2).error().kind, ErrorKind::refused);
}

TEST_F(PublisherTest, rewrites_a_lost_or_damaged_last_head_before_it_signs_the_next) {
  zef::testing::ManualExecutor& executor = validator_.executor();
  const auto own = store::make_memory_store(executor);
  const auto state = std::make_shared<store::MemoryState>();
  const auto bucket = store::make_memory_store(executor, state);
  const auto publish_after = [&](std::uint64_t seen) {
    const auto& net = validator_.net();
    Publisher publisher({executor, *bucket, *bucket, net.network(), {}, net.validator_key(0), own.get()});
    validator_.live(20);
    return executor.run_until(publisher.publish(validator_.parts_of(0, seen, true), validator_.read_private()));
  };
  ASSERT_EQ(publish_after(0).value().head, 1U);
  for (std::uint64_t number = 1; number <= 2; ++number) {
    const std::string key = head_key(number);
    const Bytes intact = state->get(key, std::nullopt).value().value().bytes;
    if (number == 1) {
      ASSERT_TRUE(state->del(key));
    } else {
      state->damage(key, to_bytes("damaged"));
    }
    EXPECT_EQ(publish_after(number).value().head, number + 1);
    EXPECT_EQ(state->get(key, std::nullopt).value().value().bytes, intact);
  }
}

}  // namespace
}  // namespace zef::books
