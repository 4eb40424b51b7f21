// Everything that one public head names, decoded into plain values, and the way back into signed files.
#pragma once

#include "books/book.h"
#include "books/public_files.h"
#include "books/table.h"
#include "protocol/testing/fixture.h"
#include "store/memory_store.h"

namespace zef::sim::testing {

struct BookContent {
  books::Title title;
  std::vector<books::Chapter> chapters;
  std::uint64_t length_error = 0;  // added to the length that the catalog states
  static constexpr auto fields = codec::fields<&BookContent::title, &BookContent::chapters, &BookContent::length_error>;
};
struct TableContent {
  books::TableTitle title;
  std::vector<books::AccountRow> rows;
  static constexpr auto fields = codec::fields<&TableContent::title, &TableContent::rows>;
};
struct ShelfContent {
  std::vector<protocol::ShardId> shards;
  std::uint64_t seen = 0;
  std::vector<BookContent> books;
  std::optional<TableContent> table;
  static constexpr auto fields =
      codec::fields<&ShelfContent::shards, &ShelfContent::seen, &ShelfContent::books, &ShelfContent::table>;
};
struct CatalogContent {
  books::Catalog catalog;  // its own shelves are ignored
  std::vector<ShelfContent> shelves;
  static constexpr auto fields = codec::fields<&CatalogContent::catalog, &CatalogContent::shelves>;
};
struct Publication {
  books::Head head;  // its own catalogs are ignored
  codec::Bounded<std::optional<CatalogContent>, ledger::group_count, ledger::group_count> catalogs;
  static constexpr auto fields = codec::fields<&Publication::head, &Publication::catalogs>;

  // All shelves, of a const or a mutable publication.
  template <class Self>
  [[nodiscard]] static auto shelves_of(Self& self) {
    std::vector<decltype(&self.catalogs[0]->shelves[0])> all;
    for (auto& catalog : self.catalogs)
      if (catalog)
        for (auto& shelf : catalog->shelves) all.push_back(&shelf);
    return all;
  }
};

struct PublicBuckets {
  std::shared_ptr<store::MemoryState> certified = std::make_shared<store::MemoryState>();
  std::shared_ptr<store::MemoryState> states = std::make_shared<store::MemoryState>();
};

// The newest head of an honest validator, as the head that follows it.
[[nodiscard]] Publication read_publication(const protocol::testing::TestNetwork& net, const PublicBuckets& buckets);

// Hashes and signs everything anew, with validator 0's key. Destroying it takes the files back.
class Published {
 public:
  Published(const protocol::testing::TestNetwork& net, const Publication& publication, PublicBuckets buckets);
  Published(const Published&) = delete;
  Published& operator=(const Published&) = delete;
  ~Published();

 private:
  void put(store::MemoryState& bucket, const std::string& key, Bytes bytes);
  books::Shelf write(const ShelfContent& content);

  PublicBuckets buckets_;
  struct Change {
    store::MemoryState* bucket;
    std::string key;
    std::optional<Bytes> before;
  };
  std::vector<Change> changes_;
};

}  // namespace zef::sim::testing
