// The tables that hold a shard's cold rows, with the index of each (docs/internals/storage.md#tables). The list is part of the
// shard's state; the blocks are in the store. Pure; any thread.
//
//   list  = sequence of one or two tables, the newest first
//   table = name, copies u8, part size u32, Bloom filter (bytes), sequence of blocks
//   block = separator (bytes), length (ULEB128), summary (shard/row.h)
#pragma once

#include <memory>

#include "shard/row.h"

namespace zef::shard {

// Ascends with each compaction of a shard.
struct TableName {
  std::uint64_t shard_epoch = 0;
  std::uint64_t number = 0;
  std::uint64_t nonce = 0;  // random, as a restored store can repeat the other two
  friend auto operator<=>(const TableName&, const TableName&) = default;
  static constexpr auto fields = codec::fields<&TableName::shard_epoch, &TableName::number, &TableName::nonce>;
};

class Table {
 public:
  static constexpr std::uint8_t copies_max = 3;
  static constexpr std::uint32_t block_bytes_max = 16U << 20;
  struct Block {
    std::uint32_t part = 0;  // which object
    std::uint32_t offset = 0;
    std::uint32_t length = 0;
    RowSummary summary;
    std::uint32_t separator_end = 0;
  };

  Table() = default;
  // An object ends with the block that takes it to `part_bytes`.
  Table(TableName name, std::uint8_t copies, std::uint32_t part_bytes)
      : name_(name), copies_(copies), part_bytes_(part_bytes) {}

  // `separator` is above all keys of earlier blocks, and not above any key of this one.
  void add_block(std::string_view separator, std::uint32_t length, RowSummary summary);
  // Builds the Bloom filter from the filter_hash() of every account and instance key.
  void set_filter(std::span<const std::uint64_t> hashes);
  [[nodiscard]] static std::uint64_t filter_hash(std::string_view key);

  [[nodiscard]] const TableName& name() const { return name_; }
  [[nodiscard]] std::uint8_t copies() const { return copies_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // in one copy
  [[nodiscard]] const std::vector<Block>& blocks() const { return blocks_; }
  [[nodiscard]] std::string_view separator(std::size_t block) const;
  // The block in which a scan from this key starts; 0 if there are no blocks.
  [[nodiscard]] std::size_t seek(std::string_view key) const;
  // The only block that can hold this account or instance. Empty if the index or the filter proves it absent (T1).
  [[nodiscard]] std::optional<std::size_t> block_of(std::string_view key) const;
  // The end of the run of blocks from `first` that one GET of about `bytes` can read.
  [[nodiscard]] std::size_t run_end(std::size_t first, std::size_t bytes) const;

  void encode(codec::Writer& writer) const;
  static Table decode(codec::Reader& reader);

 private:
  [[nodiscard]] bool passes_filter(std::uint64_t hash) const;

  TableName name_;
  std::uint8_t copies_ = 1;
  std::uint32_t part_bytes_ = 0;
  std::uint64_t bytes_ = 0;
  Bytes filter_;  // empty: any key may be present
  std::string separators_;
  std::vector<Block> blocks_;
};

// The recent table, if there is one, and then the base table.
using TableList = codec::Bounded<Table, 1, 2>;
// Null if the shard has never cooled. The cold rows are unchanged for as long as a shard has the same pointer.
using Tables = std::shared_ptr<const TableList>;

[[nodiscard]] std::vector<TableName> names_of(const Tables& tables);

// Errors: corrupt.
[[nodiscard]] Result<Tables> decode_tables(ByteView bytes);

}  // namespace zef::shard
