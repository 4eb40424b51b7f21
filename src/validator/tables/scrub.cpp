#include "tables/scrub.h"

#include "ledger/objects/objects.h"

namespace zef::tables {
namespace {

Task<Result<void>> scrub_object(store::ObjectStore& store, std::string key, store::Content intact, OnDamage action) {
  ZEF_CO_TRY_ASSIGN(const auto& got,
                    co_await ledger::allowing_damage(ledger::get_object(store, key, store::large_object)));
  if (got && *got && (*got)->bytes == *intact) co_return Result<void>{};
  if (action == OnDamage::report)
    co_return fail(ErrorKind::corrupt, key + ": damaged or missing; the shard's worker repairs it from another copy");
  co_return co_await ledger::repair_object(store, std::move(key), std::move(intact));
}

}  // namespace

Task<Result<void>> scrub(TableReader& reader, protocol::ShardId shard, const shard::Table& table, OnDamage action) {
  Result<void> outcome;
  for (std::size_t first = 0, end = 0; first < table.blocks().size(); first = end) {
    end = table.run_end(first, SIZE_MAX);
    ZEF_CHECK(table.blocks()[first].offset == 0);  // a repair overwrites the whole object with these blocks
    ZEF_CO_TRY_ASSIGN(const auto& blocks, co_await ledger::allowing_damage(reader.blocks(shard, table, first, end)));
    if (!blocks) {
      outcome = std::unexpected(blocks.error());
      continue;
    }
    Bytes joined;
    for (const TableReader::Block& block : *blocks) append(joined, *block);
    const store::Content intact = store::content(std::move(joined));
    for (unsigned copy = 0; copy < table.copies(); ++copy)
      ZEF_CO_TRY(co_await scrub_object(
          reader.store(), object_key({shard, table.name()}, table.blocks()[first].part, copy), intact, action));
  }
  co_return outcome;
}

}  // namespace zef::tables
