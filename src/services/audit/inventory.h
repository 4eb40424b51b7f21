// The books and tables that an auditor has read, for each of their shards, with a digest of the history in each book.
//
// A digest is a sum of keyed fingerprints of requests and credits. When compaction replaces books, the digests of those
// that left the list must equal what the new ones restate. So a continued audit verifies a compacted book without keeping
// history, and without believing the book's own account of what it was made from.
//
// Pure; one thread.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "books/public_files.h"

namespace zef::audit {

using ShardMask = std::uint64_t;                  // of the 64 shards of a group
using ShardDigests = std::vector<std::uint64_t>;  // by shard
using ShardBits = std::bitset<protocol::shard_count>;
using Catalogs = std::vector<std::optional<books::Catalog>>;  // by group

[[nodiscard]] inline ShardMask bit_of(protocol::ShardId shard) {
  return ShardMask{1} << shard.value() % books::group_shards;
}
[[nodiscard]] ShardMask mask_of(const books::Shelf& shelf);
// nullptr: the catalog does not cover the shard.
[[nodiscard]] const books::Shelf* shelf_of(const books::Catalog& catalog, protocol::ShardId shard);

// What one file holds of one shard.
struct Portion {
  std::uint64_t digest = 0;
  std::uint64_t count = 0;  // of a book: records of evidence; of a table: rows of genesis accounts
  static constexpr auto fields = codec::fields<&Portion::digest, &Portion::count>;
};
using Portions = codec::Bounded<Portion, books::group_shards, books::group_shards>;
[[nodiscard]] inline Portion& portion_of(Portions& portions, protocol::ShardId shard) {
  return portions[shard.value() % books::group_shards];
}

class Inventory {
 public:
  // All that a catalog says about a file, so that a changed description is verified again.
  struct Key {
    std::uint32_t group = 0;
    bool is_table = false;
    protocol::Hash hash;
    std::uint32_t index_bytes = 0;
    std::uint64_t bytes = 0;
    friend auto operator<=>(const Key&, const Key&) = default;
    static constexpr auto fields =
        codec::fields<&Key::group, &Key::is_table, &Key::hash, &Key::index_bytes, &Key::bytes>;
  };
  struct File {
    ShardMask read = 0;
    Portions portions;
    static constexpr auto fields = codec::fields<&File::read, &File::portions>;
  };
  using Saved = std::vector<std::pair<Key, File>>;

  Inventory() = default;
  explicit Inventory(const Saved& saved) : files_(saved.begin(), saved.end()) {}
  [[nodiscard]] Saved save() const { return {files_.begin(), files_.end()}; }

  // `listed`: a PublicBook or PublicTable. The result stays in place until keep_only().
  template <class Listed>
  [[nodiscard]] File& file(std::uint32_t group, const Listed& listed) {
    File& file = files_[key_of(group, listed)];
    file.portions.resize(books::group_shards);
    return file;
  }
  // Forgets what these catalogs do not list, and returns its digests.
  [[nodiscard]] ShardDigests keep_only(const Catalogs& catalogs);

  // Marks these shards as unread in every book.
  void forget_books_of(const ShardBits& shards);

  [[nodiscard]] ShardDigests digests() const;
  [[nodiscard]] std::uint64_t evidence() const { return count(false); }
  [[nodiscard]] std::uint64_t genesis_rows() const { return count(true); }

 private:
  template <class Listed>
  static Key key_of(std::uint32_t group, const Listed& listed) {
    return {group, std::same_as<Listed, books::PublicTable>, listed.hash, listed.index_bytes, listed.bytes};
  }
  [[nodiscard]] std::uint64_t count(bool of_tables) const;

  std::map<Key, File> files_;
};

}  // namespace zef::audit
