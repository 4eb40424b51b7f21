#include "worker/upkeep/bookkeeper.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "books/compactor.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/parallel.h"
#include "worker/state/slices.h"

namespace zef::worker {
namespace {

using namespace protocol;
using ledger::BookList;
using ledger::BookLists;
using ledger::BookName;

constexpr std::size_t compactions_max = 4;    // per checkpoint
constexpr std::size_t unpublished_max = 128;  // a longer list is compacted without waiting for publication
constexpr std::size_t reads_in_flight = 8;
constexpr std::size_t writes_in_flight = 16;
constexpr std::size_t kept_books_max = 1024;
constexpr std::size_t entries_per_iteration = 256;  // comparable to work_per_iteration

std::uint64_t bytes_of(const BookList& books) {
  std::uint64_t bytes = 0;
  for (const BookName& book : books) bytes += book.bytes;
  return bytes;
}

// Finds the run in a list. A suffix of the run also matches at the start, where the shard's history begins. Empty if
// neither matches.
std::span<const BookName> part_in(const BookList& books, const BookList& run) {
  const auto found = std::ranges::search(books, run);
  if (!found.empty()) return {found.begin(), found.end()};
  for (std::size_t count = std::min(run.size() - 1, books.size()); count > 0; --count)
    if (std::equal(run.end() - static_cast<std::ptrdiff_t>(count), run.end(), books.begin()))
      return {books.data(), count};
  return {};
}

void replace(BookList& books, std::span<const BookName> part, const std::optional<BookName>& merged) {
  ZEF_CHECK(!part.empty());  // the compacted book would otherwise be inserted out of order
  const auto from = books.begin() + (part.data() - books.data());
  const auto at = books.erase(from, from + static_cast<std::ptrdiff_t>(part.size()));
  if (merged) books.insert(at, *merged);
}

}  // namespace

Bookkeeper::Bookkeeper(Parts parts, Options options)
    : BookAccess(std::move(parts), options.memory_bytes), options_(options) {}

Task<Result<std::optional<BookName>>> Bookkeeper::put(std::size_t group, books::WrittenBook book, std::uint32_t tier,
                                                      std::uint32_t number) {
  const BookName name{parts_.self, number, tier, book.bytes.size(), book.index_bytes, book.hash};
  metrics_.bytes += name.bytes;
  const store::Content bytes = store::content(std::move(book.bytes));
  ZEF_CO_TRY(co_await ledger::put_book(parts_.executor, parts_.store, group, name, bytes));
  keep({group, name, bytes});
  co_return name;
}

void Bookkeeper::keep(Kept book) {
  if (book.bytes->size() > options_.kept_bytes_max) return;
  kept_bytes_ += book.bytes->size();
  kept_.push_back(std::move(book));
  for (; kept_bytes_ > options_.kept_bytes_max || kept_.size() > kept_books_max; kept_.pop_front())
    kept_bytes_ -= kept_.front().bytes->size();
}

Task<Result<void>> Bookkeeper::write_again(std::size_t group, std::span<const std::string> stored) {
  std::set<Hash> listed;
  for (std::size_t i = 0; i < ledger::group_size; ++i)
    if (const ServedShard* owned = parts_.shards.find(ledger::shard_in(group, i)))
      for (const BookName& book : owned->books) listed.insert(book.hash);
  std::vector<Kept> books;  // a copy, as other saves change `kept_`
  for (const Kept& book : kept_)
    if (book.group == group && listed.contains(book.name.hash) &&
        !std::ranges::binary_search(stored, ledger::book_key(group, book.name.worker, book.name.number)))
      books.push_back(book);
  if (books.empty()) co_return Result<void>{};
  const auto write_one = [&](std::size_t i) {
    return ledger::put_book(parts_.executor, parts_.store, group, books[i].name, books[i].bytes);
  };
  co_return co_await ledger::run_until_error(parts_.executor, books.size(), writes_in_flight, write_one);
}

Task<Result<std::optional<BookName>>> Bookkeeper::write_journals(std::size_t group, const std::vector<Saved>& saved,
                                                                 BookLists& lists, std::uint32_t& next_number) {
  books::BookWriter writer({parts_.network, validator_, static_cast<std::uint32_t>(group), 0});
  std::size_t entries = 0;
  for (const Saved& one : saved) {
    ZEF_CHECK(ledger::group_of(one.shard) == group);  // readers search the books of the shard's group
    const ServedShard* owned = parts_.shards.find(one.shard);
    if (owned == nullptr) continue;  // it has moved, with its journal
    lists[one.shard] = owned->books;
    if (mutant("book_without_journal")) continue;
    for (const books::AccountSegment& segment : owned->journal.segments(one.end)) {
      writer.add(segment);
      entries += segment.executed.size() + segment.received.size();
    }
    if (entries < entries_per_iteration) continue;
    entries = 0;
    co_await next_iteration(parts_.executor);
  }
  if (writer.empty()) co_return std::nullopt;
  ++metrics_.written;
  co_return co_await put(group, std::move(writer).finish(), 0, next_number++);
}

// `listed`: how many books their list has.
bool Bookkeeper::may_compact(std::span<const BookName> run, std::size_t listed) const {
  const auto fits = [&](const BookName& book) {
    return book.tier == run.front().tier && !suspects_.contains(book.hash);
  };
  if (!std::ranges::all_of(run, fits)) return false;
  return !public_ || listed > unpublished_max || ledger::is_converted(run.front()) ||
         std::ranges::all_of(run, [this](const BookName& book) { return public_->contains(book.hash); });
}

// The oldest `compact_from` adjacent books of one tier, lowest tier first.
std::optional<Bookkeeper::Run> Bookkeeper::run_to_compact(const BookLists& lists) const {
  const auto count = static_cast<std::ptrdiff_t>(options_.compact_from);
  std::optional<Run> result;
  for (const auto& [shard, list] : lists) {
    for (auto begin = list.begin(); list.end() - begin >= count; ++begin) {
      if (!may_compact({begin, begin + count}, list.size())) continue;
      if (too_long_.contains({shard, begin->hash})) {
        begin += count - 1;
      } else if (!result || begin->tier < result->books.front().tier) {
        result.emplace(BookList(begin, begin + count));
      }
    }
    if (result) break;
  }
  if (!result) return result;
  for (const auto& [shard, list] : lists)
    if (!part_in(list, result->books).empty() && !too_long_.contains({shard, result->books.front().hash}))
      result->shards.push_back(shard);
  return result;
}

// How many of the run's shards, from the first, can be compacted within the memory limit.
Task<Result<std::size_t>> Bookkeeper::count_fitting(std::size_t group, const Run& run) {
  std::vector<std::shared_ptr<const books::Index>> indexes;
  for (const BookName& book : run.books) {
    ZEF_CO_TRY_ASSIGN(auto& index, co_await library_.index(group, book));
    indexes.push_back(std::move(index));
  }
  std::size_t count = 0;
  for (; count < run.shards.size(); ++count) {
    std::uint64_t bytes = 0;
    for (const auto& index : indexes)
      bytes += index->range_of(index->blocks_of(run.shards.front(), run.shards[count])).length;
    if (bytes > options_.merged_bytes_max) break;
  }
  co_return count;
}

// Unless `whole`, reads only the blocks of the run's shards.
Task<Result<books::BookReader>> Bookkeeper::open_book(std::size_t group, BookName name, const Run& run, bool whole) {
  const std::string key = ledger::book_key(group, name.worker, name.number);
  std::shared_ptr<const books::Index> index;
  books::Index::Blocks blocks;
  if (!whole) {
    ZEF_CO_TRY_SET(index, co_await library_.index(group, name));
    blocks = index->blocks_of(run.shards.front(), run.shards.back());
  }
  const auto range = whole ? std::nullopt : std::optional(index->range_of(blocks));
  ZEF_CO_TRY_ASSIGN(auto& bytes, co_await ledger::get_book(parts_.store, key, range));
  auto reader = whole ? books::BookReader::open(std::move(bytes), name.hash)
                      : books::BookReader::open(*index, blocks, std::move(bytes));
  co_return ledger::in_object(key, std::move(reader));
}

Task<Result<void>> Bookkeeper::compact(std::size_t group, Run run, BookLists& lists, std::uint32_t& next_number) {
  ZEF_CHECK(!run.shards.empty());
  ZEF_COSTLY_CHECK(std::ranges::is_sorted(run.shards));  // blocks are read from the first shard to the last
  const bool whole = bytes_of(run.books) <= options_.merged_bytes_max;
  if (!whole) {
    ZEF_CO_TRY_ASSIGN(const auto& count, co_await count_fitting(group, run));
    if (count == 0) too_long_.emplace(run.shards.front(), run.books.front().hash);
    if (count == 0) co_return Result<void>{};
    run.shards.resize(count);
  }
  // For each book, the shards to keep. Its other shards belong to other lists.
  std::vector<shard::ShardSet> kept(run.books.size());
  for (const ShardId shard : run.shards)
    for (std::size_t count = part_in(lists.at(shard), run.books).size(); count > 0; --count)
      kept[run.books.size() - count].insert(shard);
  const auto open = [&](std::size_t i) { return open_book(group, run.books[i], run, whole); };
  ZEF_CO_TRY_ASSIGN(auto& readers, co_await ledger::gather<books::BookReader>(parts_.executor, run.books.size(),
                                                                              reads_in_flight, open));
  books::Compactor compactor(std::move(readers), std::move(kept));
  for (std::size_t done = 0;;) {
    ZEF_CO_TRY_ASSIGN(const auto& more, compactor.step());
    if (!more) break;
    if (compactor.bytes() < done + work_per_iteration) continue;
    done = compactor.bytes();
    co_await next_iteration(parts_.executor);
  }
  std::optional<BookName> merged;
  if (!compactor.empty()) {
    ++metrics_.merged;
    if (!whole) ++metrics_.parts;
    const std::uint32_t tier = run.books.front().tier + 1;
    ZEF_CO_TRY_SET(merged, co_await put(group, std::move(compactor).finish(), tier, next_number++));
  }
  for (const ShardId shard : run.shards) {
    BookList& list = lists.at(shard);
    replace(list, part_in(list, run.books), merged);
  }
  co_return Result<void>{};
}

Task<Result<BookLists>> Bookkeeper::write(std::size_t group, std::vector<Saved> saved, std::uint32_t& next_number) {
  ZEF_COSTLY_CHECK(std::ranges::is_sorted(saved, {}, &Saved::shard));  // a book is sorted by shard
  for (const Saved& one : saved) ZEF_CO_TRY(co_await find_list(one.shard));
  BookLists lists;
  ZEF_CO_TRY_ASSIGN(const auto& fresh, co_await write_journals(group, saved, lists, next_number));
  if (!fresh) co_return lists;
  for (auto& [shard, list] : lists) list.push_back(*fresh);
  for (std::size_t compactions = 0; compactions < compactions_max; ++compactions) {
    auto run = run_to_compact(lists);
    if (!run) break;
    if (const auto merged = co_await compact(group, *run, lists, next_number); !merged) {
      // A failed compaction only slows lookups.
      log::warning("worker", "compaction of the books of group {} failed: {}", group, merged.error().message);
      if (!ledger::is_damage(merged.error()) || mutant("damaged_book_stops_compaction")) break;
      for (const BookName& book : run->books) suspect(book.hash);  // the next run is another one
    }
  }
  co_return lists;
}

void Bookkeeper::published(ServedShard& owned, const Saved& saved, const BookLists& lists) {
  const auto list = lists.find(saved.shard);
  if (list == lists.end()) return;
  owned.journal.forget(saved.end);
  owned.books = list->second;
  owned.listed_in.reset();
}

}  // namespace zef::worker
