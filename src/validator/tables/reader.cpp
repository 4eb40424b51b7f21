#include "tables/reader.h"

#include "base/mutant.h"
#include "base/parallel.h"
#include "ledger/objects/objects.h"

namespace zef::tables {

using protocol::ShardId;

TableReader::TableReader(Executor& executor, store::ObjectStore& store, std::size_t cache_bytes,
                         std::function<void(const TableId&)> on_damage)
    : executor_(executor),
      store_(store),
      on_damage_(std::move(on_damage)),
      cache_(
          cache_bytes, [](const Bytes& block) { return block.size() + 4 * sizeof(Address); },
          [this](Address address) { return read_one(address); }) {}

std::optional<Bytes> TableReader::find_cached(ShardId shard, const shard::TableList& tables, std::string_view key) {
  for (const shard::Table& table : tables) {
    const auto number = table.block_of(key);
    if (!number) continue;
    const Block cached = cache_.find({{shard, table.name()}, *number});
    if (!cached && mutant("miss_is_absent")) continue;
    if (!cached) return std::nullopt;
    if (const ByteView value = find_value(*cached, key); !value.empty()) return to_bytes(value);
  }
  return Bytes();
}

Task<Result<Bytes>> TableReader::find(ShardId shard, const shard::TableList& tables, std::string_view key) {
  for (const shard::Table& table : tables) {
    const auto number = table.block_of(key);
    if (!number) continue;
    const Result<Block> got = co_await block(shard, table, *number);
    if (!got && mutant("failed_read_is_absent")) continue;
    ZEF_CO_TRY(got);
    if (const ByteView value = find_value(**got, key); !value.empty()) co_return to_bytes(value);
  }
  co_return Bytes();
}

Task<Result<TableReader::Block>> TableReader::block(ShardId shard, const shard::Table& table, std::size_t number) {
  ZEF_CHECK(number < table.blocks().size());
  return cache_.get({{shard, table.name()}, number, table.copies(), table.blocks()[number]});
}

Task<Result<TableReader::Block>> TableReader::read_one(Address address) {
  Block found;
  ZEF_CO_TRY(co_await read(address, {&address.location, 1}, {&found, 1}));
  co_return found;
}

Task<Result<std::vector<TableReader::Block>>> TableReader::blocks(ShardId shard, const shard::Table& table,
                                                                  std::size_t first, std::size_t end,
                                                                  std::size_t* gets) {
  ZEF_CHECK(first < end && end <= table.blocks().size());
  ZEF_CHECK(table.blocks()[first].part == table.blocks()[end - 1].part);  // one GET reads one object
  const Address address{{shard, table.name()}, first, table.copies()};
  std::vector<Block> found;
  for (std::size_t number = first; number < end; ++number) found.push_back(cache_.find({address.table, number}));
  if (std::ranges::count(found, Block()) == 0) co_return found;
  if (gets != nullptr) ++*gets;
  ZEF_CO_TRY(co_await read(address, std::span(table.blocks()).subspan(first, end - first), found));
  co_return found;
}

Task<std::size_t> TableReader::prefetch(ShardId shard, const shard::TableList& tables,
                                        std::span<const std::string> keys) {
  constexpr std::size_t runs_max = 4;              // for each table
  ZEF_COSTLY_CHECK(std::ranges::is_sorted(keys));  // a run only grows forwards
  std::vector<Run> runs;
  for (const shard::Table& table : tables) {
    const std::size_t before = runs.size();
    std::size_t limit = 0;  // of the last run
    for (const std::string& key : keys) {
      const auto number = table.block_of(key);
      if (!number || cache_.find({{shard, table.name()}, *number})) continue;
      if (*number < limit) {
        runs.back().end = *number + 1;
      } else if (runs.size() - before < runs_max) {
        runs.push_back({&table, *number, *number + 1});
        limit = table.run_end(*number, prefetch_bytes_max / runs_max);
      }
    }
  }
  co_await in_parallel(executor_, runs.size(), runs.size(), [&](std::size_t i) { return cache_run(shard, runs[i]); });
  co_return runs.size();
}

Task<> TableReader::cache_run(ShardId shard, Run run) {
  const auto read = co_await blocks(shard, *run.table, run.first, run.end);
  for (std::size_t i = 0; read && i < read->size(); ++i)
    cache_.insert({{shard, run.table->name()}, run.first + i}, (*read)[i]);
}

Task<Result<void>> TableReader::read(const Address& first, std::span<const shard::Table::Block> locations,
                                     std::span<Block> blocks) {
  ZEF_CHECK(first.copies > 0);  // an address that was built only for a cache lookup cannot be read
  const std::uint64_t begin = locations.front().offset;
  const store::Range range{begin, locations.back().offset - begin + locations.back().length};
  Result<void> reachable;
  // A single copy is read twice, as the damage may have happened in transit.
  for (unsigned attempt = 0; attempt < first.copies || (attempt == 1 && reachable); ++attempt) {
    const unsigned copy = attempt % first.copies;
    ++gets_;
    auto got = co_await ledger::get_object(store_, object_key(first.table, locations.front().part, copy), range);
    if (!got && !ledger::is_damage(got.error())) {
      reachable = std::unexpected(std::move(got.error()));
      continue;
    }
    const ByteView bytes = got && *got ? ByteView((*got)->bytes) : ByteView();
    for (std::size_t i = 0; i < locations.size() && locations[i].offset - begin + locations[i].length <= bytes.size();
         ++i) {
      const ByteView one = bytes.subspan(locations[i].offset - begin, locations[i].length);
      if (blocks[i] || !is_intact(one, first.table.name, first.number + i)) continue;
      const bool fills_buffer = one.size() == (*got)->bytes.capacity();
      blocks[i] = store::content(fills_buffer ? std::move((*got)->bytes) : to_bytes(one));
    }
    if (std::ranges::count(blocks, Block()) == 0) co_return Result<void>{};
    if (on_damage_) on_damage_(first.table);
  }
  ZEF_CO_TRY(reachable);
  co_return fail(ErrorKind::corrupt,
                 object_key(first.table, locations.front().part, 0) +
                     ": a block is damaged or missing in every copy. Restore this object, and no "
                     "other, from a copy of the store (docs/operate/object-stores.md#back-up-a-validator)");
}

void TableReader::offer(const TableId& table, std::size_t number, const Bytes& block) {
  ZEF_COSTLY_CHECK(is_intact(block, table.name, number));  // T1: a cached block proves rows absent without a check
  if (cache_.has_space_for(block)) cache_.insert({table, number}, store::content(block));
}

void TableReader::forget(ShardId shard, const shard::Table& table) {
  for (std::size_t number = 0; number < table.blocks().size(); ++number) cache_.erase({{shard, table.name()}, number});
}

}  // namespace zef::tables
