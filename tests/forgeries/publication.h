// Everything that one public head names, decoded into plain values, and the way back into signed files.
#pragma once

#include <filesystem>
#include <unordered_map>

#include "books/book.h"
#include "books/public_files.h"
#include "books/table.h"
#include "protocol/epochs.h"
#include "protocol/testing/fixture.h"
#include "store/memory_store.h"

namespace zef::forgeries {

using protocol::testing::TestNetwork;

struct BookContent {
  books::Title title;
  std::vector<books::AccountSegment> segments;
  std::uint64_t length_error = 0;  // added to the length that the catalog states
  static constexpr auto fields = codec::fields<&BookContent::title, &BookContent::segments, &BookContent::length_error>;
};
struct TableContent {
  books::TableTitle title;
  std::vector<books::AccountRow> rows;
  static constexpr auto fields = codec::fields<&TableContent::title, &TableContent::rows>;
};
struct BookSetContent {
  std::vector<protocol::ShardId> shards;
  std::uint64_t seen = 0;
  std::vector<BookContent> books;
  std::optional<TableContent> table;
  static constexpr auto fields =
      codec::fields<&BookSetContent::shards, &BookSetContent::seen, &BookSetContent::books, &BookSetContent::table>;
};
struct CatalogContent {
  books::Catalog catalog;  // its own book sets are ignored
  std::vector<BookSetContent> book_sets;
  static constexpr auto fields = codec::fields<&CatalogContent::catalog, &CatalogContent::book_sets>;
};
struct Publication {
  // Its own catalogs are ignored. `number` and `before` are errors that are added to the right values.
  books::Head head;
  codec::Bounded<std::optional<CatalogContent>, ledger::group_count, ledger::group_count> catalogs;
  static constexpr auto fields = codec::fields<&Publication::head, &Publication::catalogs>;

  // All book sets, of a const or a mutable publication.
  template <class Self>
  [[nodiscard]] static auto book_sets_of(Self& self) {
    std::vector<decltype(&self.catalogs[0]->book_sets[0])> all;
    for (auto& catalog : self.catalogs)
      if (catalog)
        for (auto& book_set : catalog->book_sets) all.push_back(&book_set);
    return all;
  }
};

// The order of account segments and rows in their files.
inline constexpr auto file_order = [](const auto& entry) {
  return std::pair(protocol::shard_of(entry.account), entry.account);
};

// Without any catalog.
[[nodiscard]] Publication blank_publication(const TestNetwork& net, protocol::ValidatorIndex validator);
// All heads in the buckets of an honest validator, oldest first.
[[nodiscard]] std::vector<Publication> read_publications(const TestNetwork& net, const store::MemoryState& certified,
                                                         const store::MemoryState& states);

using Catalogs = std::array<books::Catalog, ledger::group_count>;  // an unpublished group has no book sets

// The public directory of one validator.
class Source {
 public:
  Source(std::filesystem::path directory, const crypto::SigningKey& key);

  [[nodiscard]] std::string url() const { return directory_.string(); }
  // Writes the files and signs the next head.
  Catalogs publish(const Publication& publication);
  void publish(const protocol::Adoption& decision) const;
  // Removes all later heads.
  void rewind(std::uint64_t head);

 private:
  void put(std::string_view bucket, std::string_view key, ByteView bytes) const;
  std::optional<books::PublicBook> write(const BookContent& book);
  books::PublicTable write(const TableContent& table);
  protocol::Hash write(const books::Catalog& catalog);

  std::filesystem::path directory_;
  const crypto::SigningKey& key_;
  std::vector<Bytes> heads_;
  // The files that exist, by their encoded content.
  std::unordered_map<std::string, books::PublicBook> books_;
  std::unordered_map<std::string, books::PublicTable> tables_;
  std::unordered_map<std::string, protocol::Hash> catalogs_;
};

}  // namespace zef::forgeries
