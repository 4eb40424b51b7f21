// Visits the newest version of each row of a shard, in the order of keys, with one GET's worth of each table in memory.
// Working rows and a table list that were taken together stay a consistent view, however long the scan takes.
//
// Thread rule: the reader's executor. The reader, the rows and the tables must outlive the scan.
#pragma once

#include "tables/reader.h"

namespace zef::tables {

struct ScanRange {
  std::string prefix{};
  std::string from{};                   // the lowest key, if that is not the prefix
  std::size_t read_bytes = 512U << 10;  // per GET; 0: single blocks, through the cache
  // Lets the scan skip blocks of the last table, which hide no older row. It may still visit rows that are not wanted.
  std::function<bool(shard::RowSummary)> wants_block{};
  // No row is wanted if a newer version is not, so blocks of all tables are skipped, and a GET ends at a wanted block.
  bool wants_newest_first = false;
  bool offers_blocks = false;   // to the cache, as the rows are about to be requested
  std::size_t* gets = nullptr;  // if set, counts the GETs of `read_bytes`
};

class Scan {
 public:
  // `working` is sorted. `tables` has the newest first.
  Scan(TableReader& reader, protocol::ShardId shard, std::span<const shard::Row> working,
       std::span<const shard::Table> tables, ScanRange range);

  // Continues until `visit` returns false. Returns whether it reached the end instead. Removed owner entries are
  // visited too.
  Task<Result<bool>> run(std::function<bool(RowView)> visit);

 private:
  struct Cursor {
    const shard::Table* table = nullptr;       // null: the working rows
    std::size_t next = 0;                      // block to read, or working row
    std::vector<TableReader::Block> blocks{};  // in reverse, so that the current one is last
    codec::Reader rows{ByteView()};
    std::optional<RowView> row{};  // empty if all blocks read so far are consumed
  };
  void advance(Cursor& cursor) const;
  [[nodiscard]] bool needs_read(Cursor& cursor) const;
  Task<Result<void>> read(Cursor& cursor);

  TableReader& reader_;
  protocol::ShardId shard_;
  std::span<const shard::Row> working_;
  ScanRange range_;
  std::vector<Cursor> cursors_;  // the newest first
};

[[nodiscard]] inline std::span<const shard::Table> all_of(const shard::Tables& tables) {
  return tables ? std::span<const shard::Table>(*tables) : std::span<const shard::Table>();
}

}  // namespace zef::tables
