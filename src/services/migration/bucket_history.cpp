#include "migration/bucket_history.h"

#include "audit/block_reader.h"
#include "audit/heads.h"
#include "audit/verifier.h"
#include "ledger/objects/corrupt.h"
#include "ledger/objects/parallel.h"

namespace zef::migration {
namespace {

using namespace protocol;

constexpr std::size_t index_bytes_max = 64U << 20;  // in the cache, and of one shard's books
constexpr std::size_t indexes_at_once = 16;
constexpr std::size_t histories_bytes_max = 1U << 20;
constexpr Duration page_time_max = std::chrono::minutes(1);

Task<> let_others_run(Executor& executor) { co_await sleep_for(executor, Duration::zero()); }

template <class T>
Task<> keep_and_signal(Task<T> task, T& result, Event& done) {
  result = co_await std::move(task);
  done.set();
}

}  // namespace

BucketHistory::BucketHistory(Executor& executor, const Network& network, store::ObjectStore& certified,
                             std::uint64_t& books_opened)
    : executor_(executor),
      network_(without_epochs(network)),
      reader_(executor, certified, "certified"),
      books_opened_(books_opened),
      indexes_(
          index_bytes_max, [](const books::Index& index) { return index.memory(); },
          [this](BookKey key) { return read_index(key); }) {}

Task<Result<void>> BucketHistory::refresh() {
  ZEF_CO_TRY_ASSIGN(const NewestHead& newest, co_await require_newest_head(reader_, network_));
  const auto read_one = [&](std::size_t group) { return read_catalog(reader_, newest.head->head, group); };
  ZEF_CO_TRY_SET(catalogs_, co_await ledger::gather<books::Catalog>(executor_, ledger::group_count, 4, read_one));
  std::ranges::fill(book_sets_, nullptr);
  for (const books::Catalog& catalog : catalogs_)
    for (const books::BookSet& book_set : catalog.book_sets)
      for (const ShardId shard : book_set.shards) book_sets_[shard.value()] = &book_set;
  co_return Result<void>{};
}

Task<BucketHistory::Indexes::Shared> BucketHistory::read_index(BookKey key) {
  const books::Catalog& listed = catalogs_.at(key.group);
  const books::Catalog origin{
      .network = listed.network, .validator = listed.validator, .group = listed.group, .book_sets = {}};
  ZEF_CO_TRY_ASSIGN(const auto& blocks, co_await BookBlocks::open(reader_, origin, key.book));
  books_opened_ += opened_.insert(key.book.hash).second ? 1 : 0;
  co_return std::make_shared<const books::Index>(blocks.index());
}

Task<Result<Bytes>> BucketHistory::read_blocks(Hash book, store::Range range) {
  if (range.length > part_bytes_max)
    co_return reader_.about(books::book_key(book), {ErrorKind::corrupt, "a block exceeds the limit of 16 MiB"});
  co_return co_await reader_.get(books::book_key(book), range);
}

Task<Result<books::Shelf>> BucketHistory::open(ShardId shard) {
  std::vector<BookKey> keys;
  if (const books::BookSet* book_set = book_sets_[shard.value()])
    for (const books::PublicBook& book : book_set->books) keys.push_back({ledger::group_of(shard), book});
  std::vector<std::shared_ptr<const books::Index>> indexes;
  std::vector<Hash> hashes;
  std::size_t bytes = 0;
  for (std::size_t first = 0; first < keys.size(); first += indexes_at_once) {
    const std::size_t count = std::min(indexes_at_once, keys.size() - first);
    ZEF_CO_TRY_ASSIGN(auto& some,
                      co_await ledger::gather<std::shared_ptr<const books::Index>>(
                          executor_, count, count, [&](std::size_t i) { return indexes_.get(keys[first + i]); }));
    for (auto& index : some) {
      bytes += index->memory();
      hashes.push_back(index->hash());
      indexes.push_back(std::move(index));
    }
    if (bytes > index_bytes_max)
      co_return ledger::corrupt("the indexes of one shard's books exceed the limit of 64 MiB");
  }
  co_return books::Shelf{executor_,
                         shard,
                         std::move(indexes),
                         [this, hashes](std::size_t i, store::Range range) { return read_blocks(hashes[i], range); },
                         [this, hashes](std::size_t i, const Error& error) {
                           return reader_.about(books::book_key(hashes[i]), error).error();
                         },
                         [this] { return let_others_run(executor_); }};
}

Task<Result<std::vector<Proof>>> BucketHistory::read(ShardId shard, std::vector<HistoryCursor> accounts) {
  Result<std::vector<Proof>> proofs =
      fail(ErrorKind::unavailable, "the bucket took over a minute for a page of history");
  Event done(executor_);
  TaskScope scope;
  scope.spawn(keep_and_signal(read_without_deadline(shard, std::move(accounts)), proofs, done));
  co_await done.wait_for(page_time_max);
  co_return proofs;
}

Task<Result<std::vector<Proof>>> BucketHistory::read_without_deadline(ShardId shard,
                                                                      std::vector<HistoryCursor> accounts) {
  ZEF_CO_TRY_ASSIGN(const books::Shelf& shelf, co_await open(shard));
  std::vector<books::RequestRun> runs;
  for (HistoryCursor& cursor : accounts) runs.push_back({std::move(cursor.account), cursor.from});
  ZEF_CO_TRY(co_await books::read_histories(shelf, runs));
  co_return books::proofs_of(network_.id, runs, histories_bytes_max);
}

}  // namespace zef::migration
