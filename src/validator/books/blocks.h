// What the indexes of books and public tables share. Pure; any thread.
#pragma once

#include <fmt/format.h>

#include <algorithm>

#include "ledger/objects/corrupt.h"
#include "ledger/objects/packed.h"
#include "store/object_store.h"

namespace zef::books {

// The header of the `kind` of object with this hash, and the offset of its sections. Header() has the known version.
template <class Header>
Result<std::pair<Header, std::size_t>> open_header(std::string_view magic, std::string_view kind, ByteView beginning,
                                                   const crypto::Hash& hash) {
  ZEF_TRY_ASSIGN(const auto& opened, ledger::packed_open(magic, beginning));
  const std::size_t sections_at = beginning.size() - opened.sections.size();
  if (ledger::packed_hash(beginning.first(sections_at)) != hash)
    return ledger::corrupt(fmt::format("the {}'s hash does not match the expected hash", kind));
  ZEF_TRY_ASSIGN(auto& header, ledger::decode_stored<Header>(opened.header));
  if (header.version != Header().version)
    return ledger::corrupt(
        fmt::format("unsupported version {} (this program reads version {})", header.version, Header().version));
  return std::pair(std::move(header), sections_at);
}

// The last block for which `before` holds, or block 0. `before` holds for a prefix of the blocks.
std::size_t last_before(const auto& blocks, auto before) {
  const auto after = std::ranges::partition_point(blocks, before);
  return after == blocks.begin() ? 0 : static_cast<std::size_t>(after - blocks.begin()) - 1;
}

// A block as the header lists it.
template <class Key>
struct BlockEntry {
  Key first;
  ledger::Section section;
  static constexpr auto fields = codec::fields<&BlockEntry::first, &BlockEntry::section>;
};

// Locates and verifies the blocks of a book or table.
template <class Key>
class BlockIndex {
 public:
  [[nodiscard]] std::size_t block_count() const { return blocks_.size(); }
  [[nodiscard]] const Key& first_of(std::size_t block) const { return blocks_.at(block).first; }
  [[nodiscard]] store::Range range_of(std::size_t block) const { return ranges_.at(block); }  // in the object
  [[nodiscard]] Result<Bytes> unpack_block(std::size_t block, ByteView bytes) const {
    return ledger::unpack(blocks_.at(block).section, bytes);
  }

 protected:
  using Block = BlockEntry<Key>;

  // The first block starts at offset `at`. `ordered` compares the first keys of adjacent blocks.
  Result<void> set_blocks(std::vector<Block> blocks, std::uint64_t at, std::size_t unpacked_max, auto ordered) {
    blocks_ = std::move(blocks);
    for (std::size_t i = 0; i < blocks_.size(); ++i) {
      if (i > 0 && !ordered(first_of(i - 1), first_of(i))) return ledger::corrupt("blocks are not in ascending order");
      if (blocks_[i].section.unpacked > unpacked_max) return ledger::corrupt("a block is too long");
      ranges_.push_back({at, blocks_[i].section.length});
      at += ranges_.back().length;
    }
    return {};
  }

  std::vector<Block> blocks_;
  std::vector<store::Range> ranges_;
};

}  // namespace zef::books
