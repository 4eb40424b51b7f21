#include "books/library.h"

#include <algorithm>
#include <utility>

#include "base/parallel.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/parallel.h"

namespace zef::books {
namespace {

using namespace protocol;
using ledger::BookList;
using ledger::BookName;

constexpr std::size_t reads_in_flight = 16;
constexpr std::size_t silent_max = 4;
constexpr std::size_t range_overhead_bytes = 256;  // of a cache entry

}  // namespace

Library::Library(Executor& executor, store::ObjectStore& store, std::size_t bytes_max, OnDamage on_damage)
    : executor_(executor),
      store_(store),
      on_damage_(std::move(on_damage)),
      indexes_(
          bytes_max / 2, [](const Index& index) { return index.memory(); },
          [this](BookKey key) { return read_index(key); }),
      blocks_(
          bytes_max / 8 * 3, [](const Block& block) { return block.bytes; },
          [this](BookKey key) { return read_block(key); }),
      ranges_(
          bytes_max / 8, [](const Bytes& bytes) { return bytes.size() + range_overhead_bytes; },
          [this](RangeKey key) { return read_range(key); }) {}

Task<Library::Indexes::Shared> Library::read_index(BookKey key) {
  const std::string name = ledger::book_key(key.group, key.name.worker, key.name.number);
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await ledger::get_book(store_, name, store::Range{0, key.name.index_bytes}));
  ZEF_CO_TRY_ASSIGN(auto& index, ledger::in_object(name, Index::decode(bytes, key.name.hash)));
  co_return std::make_shared<const Index>(std::move(index));
}

Task<Library::Blocks::Shared> Library::read_block(BookKey key) {
  const std::string name = ledger::book_key(key.group, key.name.worker, key.name.number);
  ZEF_CO_TRY_ASSIGN(const auto& index, co_await indexes_.get({key.group, key.name, 0}));
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await ledger::get_book(store_, name, index->range_of(key.block)));
  ZEF_CO_TRY_ASSIGN(auto& segments, ledger::in_object(name, index->read_block(key.block, bytes)));
  constexpr std::size_t bytes_in_memory = 3;  // for each that was packed
  std::size_t packed = 0;                     // one long proof can make a block many times the usual size
  for (const AccountSegment& segment : segments) packed += codec::encode(segment).size();
  co_return std::make_shared<const Block>(
      Block{std::move(segments), std::max(packed, BookWriter::block_bytes) * bytes_in_memory});
}

Task<Library::Ranges::Shared> Library::read_range(RangeKey key) {
  const std::string name = ledger::book_key(key.book.group, key.book.name.worker, key.book.name.number);
  ZEF_CO_TRY_ASSIGN(auto& bytes, co_await ledger::get_book(store_, name, key.range));
  co_return std::make_shared<const Bytes>(std::move(bytes));
}

Task<Result<Bytes>> Library::get_range(RangeKey key) {
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await ranges_.get(key));
  co_return *bytes;
}

Task<> Library::get_index(BookKey key) { (void)co_await indexes_.get(key); }

Task<Result<std::shared_ptr<const Library::Block>>> Library::block_for(BookKey book, const Wanted& wanted) {
  ZEF_CO_TRY_ASSIGN(const auto& index, co_await indexes_.get(book));
  if (!index->may_contain(wanted.account)) co_return nullptr;
  book.block = wanted.block_in(*index);
  co_return co_await blocks_.get(book);
}

Task<Result<void>> Library::extend(ShardId shard, BookList books, std::span<RequestRun> runs,
                                   std::function<Task<>()> yield, std::size_t& gets) {
  if (runs.empty()) co_return Result<void>{};
  const std::size_t group = ledger::group_of(shard);
  const auto key_of = [&](std::size_t i) { return ledger::book_key(group, books[i].worker, books[i].number); };
  ZEF_CO_TRY_ASSIGN(auto& indexes, co_await ledger::gather<std::shared_ptr<const Index>>(
                                       executor_, books.size(), reads_in_flight, [&](std::size_t i) {
                                         gets += indexes_.find({group, books[i], 0}) ? 0 : 1;
                                         return index(group, books[i]);
                                       }));
  std::vector<RangeKey> used;
  const Shelf shelf{executor_,
                    shard,
                    std::move(indexes),
                    [&](std::size_t i, store::Range range) {
                      const RangeKey& key = used.emplace_back(RangeKey{{group, books[i], 0}, range});
                      gets += ranges_.find(key) ? 0 : 1;
                      return get_range(key);
                    },
                    [&](std::size_t i, const Error& error) {
                      for (const RangeKey& key : used) ranges_.erase(key);  // the book may be repaired
                      if (on_damage_) on_damage_(books[i].hash);
                      return with_context(key_of(i), error).error();
                    },
                    std::move(yield)};
  co_return co_await read_histories(shelf, runs);
}

// Indexes are read on demand, because those of a long history would not fit in memory.
Task<Result<std::optional<AccountSegment>>> Library::find(std::size_t group, BookList books, Wanted wanted) {
  std::vector<std::uint64_t> lengths;
  for (const BookName& book : books) lengths.push_back(book.bytes);
  Search search(lengths);
  std::size_t blocks = 0;
  Result<void> damage;
  for (std::size_t silent = 0; const auto position = search.next(); ++silent) {
    if (silent == silent_max) {  // few books have this account: prefetch the other indexes
      const std::vector<std::size_t> left = search.left();
      co_await in_parallel(executor_, left.size(), reads_in_flight,
                           [&](std::size_t i) { return get_index({group, books[left[i]], 0}); });
    }
    const BookName& book = books[*position];
    if (blocks == blocks_max)
      co_return fail(ErrorKind::unavailable, "this account's history is spread over too many books");
    ZEF_CO_TRY_ASSIGN(const auto& block, co_await ledger::allowing_damage(block_for({group, book, 0}, wanted)));
    std::optional<std::strong_ordering> direction;
    if (!block) {
      damage = std::unexpected(block.error());
      if (on_damage_) on_damage_(book.hash);
    } else if (*block) {
      ++blocks;
      const Wanted::Found found = wanted.find_in((*block)->segments);
      if (found.segment != nullptr) co_return *found.segment;
      direction = found.direction;
      silent = 0;
    }
    search.is_not_there(direction);
  }
  ZEF_CO_TRY(damage);
  co_return std::nullopt;
}

}  // namespace zef::books
