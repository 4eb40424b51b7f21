#include "tables/block.h"

#include <fmt/core.h>

#include <array>
#include <charconv>

#include "ledger/objects/crc32c.h"

namespace zef::tables {
namespace {

constexpr std::size_t trailer_bytes = 16;

// RowView::decode, inlined for the usual lengths: each lookup walks through a block.
inline RowView next_row(codec::Reader& rows) {
  const ByteView rest = rows.rest();
  if (rest.empty() || rest[0] >= 0x80 || rest.size() < rest[0] + 3U) return RowView::decode(rows);
  const std::size_t key = rest[0], low = rest[key + 1], high = rest[key + 2];
  if (low < 0x80 || high != 1) return RowView::decode(rows);
  return {as_text(rows.raw(key + 3).subspan(1, key)), rows.raw(low)};  // 128 to 255 bytes
}

}  // namespace

std::string object_key(const TableId& table, std::uint32_t part, unsigned copy) {
  return fmt::format("{}{:04}/{:08x}-{:08x}-{:016x}-{:x}-{:x}", object_prefix, table.shard.value(),
                     table.name.shard_epoch, table.name.number, table.name.nonce, part, copy);
}

std::optional<TableId> table_of_object(std::string_view key) {
  std::array<std::uint64_t, 6> fields{};
  std::size_t at = object_prefix.size();
  for (std::size_t i = 0; i < fields.size() && at < key.size(); ++i) {
    const auto parsed = std::from_chars(key.data() + at, key.data() + key.size(), fields[i], i == 0 ? 10 : 16);
    at = static_cast<std::size_t>(parsed.ptr - key.data()) + 1;
  }
  const TableId table{protocol::ShardId(static_cast<std::uint16_t>(fields[0] % protocol::shard_count)),
                      {fields[1], fields[2], fields[3]}};
  if (object_key(table, static_cast<std::uint32_t>(fields[4]), static_cast<unsigned>(fields[5])) != key)
    return std::nullopt;
  return table;
}

void seal_block(Bytes& rows, const shard::TableName& table, std::size_t number) {
  codec::Writer writer(rows);
  writer.fixed(table.nonce);
  writer.fixed(static_cast<std::uint32_t>(number));
  writer.fixed(ledger::crc32c(writer.written()));
}

bool is_intact(ByteView block, const shard::TableName& table, std::size_t number) {
  if (block.size() <= trailer_bytes) return false;
  codec::Reader trailer(block.last(trailer_bytes));
  if (trailer.fixed<std::uint64_t>() != table.nonce || trailer.fixed<std::uint32_t>() != number ||
      trailer.fixed<std::uint32_t>() != ledger::crc32c(block.first(block.size() - sizeof(std::uint32_t))))
    return false;
  codec::Reader rows = rows_in(block);
  while (!rows.rest().empty()) next_row(rows);
  return !rows.error();
}

codec::Reader rows_in(ByteView block) {
  ZEF_CHECK(block.size() > trailer_bytes);  // an intact block has at least one row
  return codec::Reader(block.first(block.size() - trailer_bytes));
}

ByteView find_value(ByteView block, std::string_view key) {
  // Each row's position depends on the previous row, so the walk would take its cache misses one at a time.
  constexpr std::size_t line_bytes = 64, prefetched_bytes_max = 12U << 10;
  for (std::size_t at = 0; at < std::min(block.size(), prefetched_bytes_max); at += line_bytes)
    __builtin_prefetch(&block[at]);
  for (codec::Reader rows = rows_in(block); !rows.rest().empty();)
    if (const RowView row = next_row(rows); row.key >= key) return row.key == key ? row.value : ByteView();
  return {};
}

}  // namespace zef::tables
