#include "audit/inventory.h"

#include <algorithm>

namespace zef::audit {

ShardMask mask_of(const books::Shelf& shelf) {
  ShardMask mask = 0;
  for (const protocol::ShardId shard : shelf.shards) mask |= bit_of(shard);
  return mask;
}

const books::Shelf* shelf_of(const books::Catalog& catalog, protocol::ShardId shard) {
  const auto found = std::ranges::find_if(
      catalog.shelves, [shard](const books::Shelf& shelf) { return std::ranges::binary_search(shelf.shards, shard); });
  return found == catalog.shelves.end() ? nullptr : &*found;
}

ShardDigests Inventory::keep_only(const Catalogs& catalogs) {
  std::map<Key, ShardMask> listed;
  for (const auto& catalog : catalogs) {
    if (!catalog) continue;
    for (const books::Shelf& shelf : catalog->shelves) {
      const ShardMask mask = mask_of(shelf);
      for (const books::PublicBook& book : shelf.books) listed[key_of(catalog->group, book)] |= mask;
      if (shelf.table) listed[key_of(catalog->group, *shelf.table)] |= mask;
    }
  }
  ShardDigests dropped(protocol::shard_count);
  for (auto& [key, file] : files_) {
    file.read &= listed[key];
    for (std::size_t i = 0; i < books::group_shards; ++i)
      if ((file.read >> i & 1) == 0)
        dropped[key.group * books::group_shards + i] += std::exchange(file.portions[i], {}).digest;
  }
  std::erase_if(files_, [](const auto& entry) { return entry.second.read == 0; });
  return dropped;
}

void Inventory::forget_books_of(const ShardBits& shards) {
  for (auto& [key, file] : files_)
    for (std::size_t i = 0; i < books::group_shards; ++i)
      if (!key.is_table && shards[key.group * books::group_shards + i]) {
        file.read &= ~(ShardMask{1} << i);
        file.portions[i] = {};
      }
}

ShardDigests Inventory::digests() const {
  ShardDigests sums(protocol::shard_count);
  for (const auto& [key, file] : files_)
    for (std::size_t i = 0; i < books::group_shards; ++i)
      sums[key.group * books::group_shards + i] += file.portions[i].digest;
  return sums;
}

std::uint64_t Inventory::count(bool of_tables) const {
  std::uint64_t sum = 0;
  for (const auto& [key, file] : files_)
    if (key.is_table == of_tables)
      for (const Portion& portion : file.portions) sum += portion.count;
  return sum;
}

}  // namespace zef::audit
