#include "tables/scan.h"

#include "base/mutant.h"

namespace zef::tables {

Scan::Scan(TableReader& reader, protocol::ShardId shard, std::span<const shard::Row> working,
           std::span<const shard::Table> tables, ScanRange range)
    : reader_(reader), shard_(shard), working_(working), range_(std::move(range)), cursors_(1) {
  ZEF_COSTLY_CHECK(shard::keys_ascend(working));  // T4: otherwise an older version of a row could be visited too
  if (range_.from < range_.prefix) range_.from = range_.prefix;
  advance(cursors_.front());
  for (const shard::Table& table : tables) cursors_.push_back({&table, table.seek(range_.from)});
}

void Scan::advance(Cursor& cursor) const {
  do {
    cursor.row.reset();
    if (cursor.table == nullptr) {
      if (cursor.next == working_.size()) return;
      const shard::Row& row = working_[cursor.next++];
      cursor.row = RowView{row.key, row.value};
      continue;
    }
    if (cursor.rows.rest().empty()) {
      ZEF_CHECK(!cursor.blocks.empty());  // an exhausted cursor is read before it advances again
      cursor.blocks.pop_back();
      if (cursor.blocks.empty()) return;
      cursor.rows = rows_in(*cursor.blocks.back());
    }
    cursor.row = RowView::decode(cursor.rows);
    ZEF_CHECK(!cursor.rows.error());  // the reader returns only blocks whose rows it has parsed
  } while (cursor.row->key < range_.from);
}

bool Scan::needs_read(Cursor& cursor) const {
  if (cursor.row || cursor.table == nullptr) return false;
  const auto& blocks = cursor.table->blocks();
  if (range_.wants_block && (range_.wants_newest_first || &cursor == &cursors_.back()))
    while (cursor.next < blocks.size() && !range_.wants_block(blocks[cursor.next].summary)) ++cursor.next;
  return cursor.next < blocks.size() &&
         cursor.table->separator(cursor.next).substr(0, range_.prefix.size()) <= range_.prefix;
}

Task<Result<void>> Scan::read(Cursor& cursor) {
  ZEF_CHECK(cursor.blocks.empty());  // T4, T7: the rows of a block that is replaced early would be skipped
  if (range_.read_bytes == 0) {
    ZEF_CO_TRY_ASSIGN(auto& block, co_await reader_.block(shard_, *cursor.table, cursor.next));
    cursor.blocks.push_back(std::move(block));
  } else {
    std::size_t end = cursor.table->run_end(cursor.next, range_.read_bytes);
    while (range_.wants_newest_first && !range_.wants_block(cursor.table->blocks()[end - 1].summary)) --end;
    ZEF_CO_TRY_SET(cursor.blocks, co_await reader_.blocks(shard_, *cursor.table, cursor.next, end, range_.gets));
    for (std::size_t i = 0; range_.offers_blocks && i < cursor.blocks.size(); ++i)
      reader_.offer({shard_, cursor.table->name()}, cursor.next + i, *cursor.blocks[i]);
    std::ranges::reverse(cursor.blocks);
  }
  co_await sleep_for(reader_.executor(), Duration::zero());  // cached blocks would never let other work run
  cursor.next += cursor.blocks.size();
  cursor.rows = rows_in(*cursor.blocks.back());
  advance(cursor);
  co_return Result<void>{};
}

Task<Result<bool>> Scan::run(std::function<bool(RowView)> visit) {
  for (;;) {
    Cursor* first = nullptr;
    for (Cursor& cursor : cursors_) {
      while (needs_read(cursor)) ZEF_CO_TRY(co_await read(cursor));
      if (!cursor.row) continue;
      const int order = first == nullptr ? -1 : cursor.row->key.compare(first->row->key);
      if (order < 0)
        first = &cursor;
      else if (order == 0)  // an older version
        advance(mutant("merge_prefers_base") ? *std::exchange(first, &cursor) : cursor);
    }
    if (first == nullptr || !first->row->key.starts_with(range_.prefix)) co_return true;
    const bool more = visit(*first->row);
    advance(*first);
    if (!more) co_return false;
  }
}

}  // namespace zef::tables
