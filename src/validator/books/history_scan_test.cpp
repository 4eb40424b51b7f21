// Whatever the layout of the books, repeated scans return each account's whole history, and each reads a bounded part.
#include "books/history_scan.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "protocol/testing/fixture.h"

namespace zef::books {
namespace {

using namespace protocol;

Task<Result<Bytes>> ready(Bytes bytes) { co_return bytes; }
Task<> at_once() { co_return; }

// An account's request number n burns n. Votes are not looked at.
struct RandomBooks {
  RandomBooks(std::uint64_t seed, std::size_t book_count) : rng(seed) {
    for (std::uint64_t i = 0; ends.size() < 40; ++i)
      if (shard_of(Uid({1, i})).value() < 3) ends[{shard_of(Uid({1, i})), Uid({1, i})}] = 0;
    for (std::size_t i = 0; i < book_count; ++i) write_book();
  }

  void write_book() {
    BookWriter writer({});
    for (auto& [key, end] : ends) {
      if (rng.below(3) == 0 && !writer.empty()) continue;
      AccountSegment segment{.account = key.second, .executed_from = SequenceNumber(end)};
      if (end > 0 && rng.below(10) == 0) --end;  // books may overlap
      for (std::uint64_t left = rng.below(40) == 0 ? 20'000 : rng.below(4); left > 0; --left, ++end)
        add(segment.executed, Chain{{}, SequenceNumber(end), {}, {protocol::testing::burn(end)}, {{}}});
      end = std::max(end, segment.executed_from.value());
      segment.received.resize(rng.below(40) == 0 ? 30'000 : 1);
      writer.add(segment);
    }
    WrittenBook book = std::move(writer).finish();
    shelf.books.push_back(std::make_shared<const Index>(Index::decode(book.bytes, book.hash).value()));
    files.push_back(std::move(book.bytes));
  }

  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng;
  std::map<std::pair<ShardId, Uid>, std::uint64_t> ends;
  std::vector<Bytes> files;
  std::set<std::size_t> books_read;
  std::size_t blocks_parsed = 0;
  Shelf shelf{executor,
              ShardId(1),
              {},
              [this](std::size_t book, store::Range range) {
                books_read.insert(book);
                return ready(to_bytes(ByteView(files[book]).subspan(range.from, range.length)));
              },
              [](std::size_t book, Error error) { return Error{error.kind, fmt::format("book {}", book)}; },
              [this] {
                ++blocks_parsed;
                return at_once();
              }};
};

TEST(HistoryScan, repeated_scans_return_every_request_in_order) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    RandomBooks books(seed, 5 * seed);
    std::vector<RequestRun> goals;
    for (const auto& [key, end] : books.ends)
      if (key.first == books.shelf.shard && end > 0) goals.push_back({key.second, SequenceNumber(end)});
    ASSERT_FALSE(goals.empty());
    std::map<Uid, std::uint64_t> next;
    for (const RequestRun& goal : goals) next[goal.account] = seed % 2 == 0 ? 0 : books.rng.below(goal.end.value());
    while (!goals.empty()) {
      std::vector<RequestRun> runs;
      for (const RequestRun& goal : goals) runs.push_back({goal.account, SequenceNumber(next[goal.account])});
      books.blocks_parsed = 0;
      ASSERT_TRUE(books.executor.run_until(read_histories(books.shelf, runs)));
      ASSERT_LT(books.blocks_parsed, 200U);
      ASSERT_FALSE(runs.front().executed.empty()) << "seed " << seed;
      for (const Proof& proof : proofs_of({}, runs, 1U << 20)) {
        const Numbers numbers = numbers_of(proof).value();
        ASSERT_LE(numbers.first.value(), next[proof.account]);
        next[proof.account] = numbers.end.value();
        ASSERT_EQ(std::get<Confirm>(proof.certificate.value.kind).request.operation,
                  protocol::testing::burn(numbers.end.value() - 1));
      }
      std::erase_if(goals, [&](const RequestRun& it) { return next[it.account] == it.end.value(); });
    }
  }
}

TEST(HistoryScan, a_recent_request_needs_only_the_newest_books) {
  RandomBooks books(1, 20);
  const auto before = books.ends;
  books.write_book();
  std::vector<RequestRun> runs;
  for (const auto& [key, end] : before)
    if (key.first == books.shelf.shard && end > 0 && books.ends[key] > end)
      runs.push_back({key.second, SequenceNumber(end)});
  ASSERT_TRUE(books.executor.run_until(read_histories(books.shelf, runs)));
  EXPECT_GE(*books.books_read.begin(), 17U);
  EXPECT_FALSE(runs.at(0).executed.empty());
}

TEST(HistoryScan, names_a_damaged_book) {
  RandomBooks books(1, 3);
  std::ranges::fill(books.files[1], 0);
  std::vector<RequestRun> runs;
  for (const auto& [key, end] : books.ends)
    if (key.first == books.shelf.shard) runs.push_back({key.second, SequenceNumber(0)});
  EXPECT_EQ(books.executor.run_until(read_histories(books.shelf, runs)).error().message, "book 1");
}

}  // namespace
}  // namespace zef::books
