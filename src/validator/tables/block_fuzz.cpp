// Any bytes as a table list, an object key, and the rows of a block with a valid checksum.
#include "tables/block.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace zef;
  const ByteView bytes(data, size);
  if (const auto list = shard::decode_tables(bytes)) {
    ZEF_CHECK(std::ranges::equal(codec::encode(**list), bytes));
    for (const shard::Table& table : **list)
      if (const auto block = table.block_of(as_text(bytes.last(3))))
        ZEF_CHECK(table.run_end(*block, 1000) <= table.blocks().size());
  }
  static_cast<void>(tables::table_of_object(as_text(bytes)));
  Bytes block = to_bytes(bytes);
  tables::seal_block(block, {}, 0);
  if (!tables::is_intact(block, {}, 0)) return 0;
  for (codec::Reader rows = tables::rows_in(block); !rows.rest().empty();) {
    const auto row = tables::RowView::decode(rows);
    static_cast<void>(shard::account_in(row.key, tables::find_value(block, row.key)));
    static_cast<void>(shard::owned_in(row.key));
    if (const auto uid = shard::uid_in(row.key))
      ZEF_CHECK(shard::row_key({static_cast<shard::RowKind>(row.key[0]), &*uid}) == row.key);
  }
  return 0;
}
