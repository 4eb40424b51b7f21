// A validator's public books as a source for catch-ups (books/public_files.h). The bucket is not trusted.
//
// Thread rule: one executor. Reads may overlap, but not with refresh(). The store outlives it.
#pragma once

#include <set>

#include "audit/public_reader.h"
#include "books/history_scan.h"
#include "books/public_files.h"
#include "ledger/objects/shared_reads.h"
#include "migration/batch_link.h"

namespace zef::migration {

using namespace audit;

class BucketHistory final : public HistorySource {
 public:
  // Counts each book that it opens in `books_opened`, which outlives it.
  BucketHistory(Executor& executor, const protocol::Network& network, store::ObjectStore& certified,
                std::uint64_t& books_opened);

  // Reads the newest head and its catalogs. Errors: the bucket cannot be read, or is of another network.
  Task<Result<void>> refresh();
  Task<Result<std::vector<protocol::Proof>>> read(protocol::ShardId shard,
                                                  std::vector<protocol::HistoryCursor> accounts) override;

 private:
  struct BookKey {
    std::size_t group = 0;
    books::PublicBook book;
    friend bool operator<(const BookKey& a, const BookKey& b) { return a.book.hash < b.book.hash; }
  };
  using Indexes = ledger::SharedReads<BookKey, books::Index>;
  Task<Indexes::Shared> read_index(BookKey key);
  Task<Result<Bytes>> read_blocks(protocol::Hash book, store::Range range);
  Task<Result<books::Shelf>> open(protocol::ShardId shard);
  Task<Result<std::vector<protocol::Proof>>> read_without_deadline(protocol::ShardId shard,
                                                                   std::vector<protocol::HistoryCursor> accounts);

  Executor& executor_;
  protocol::Network network_;  // learns the bucket's epochs, which the process must not: retired keys can forge one
  PublicReader reader_;
  std::vector<books::Catalog> catalogs_;                                 // by group
  std::vector<const books::BookSet*> book_sets_{protocol::shard_count};  // null: the shard is unpublished
  std::set<protocol::Hash> opened_;
  std::uint64_t& books_opened_;
  Indexes indexes_;
};

}  // namespace zef::migration
