// Reads and verifies blocks of tables, from whichever copy is intact, and caches them. Blocks never change, so the
// cache cannot be stale.
//
// Errors: corrupt (no copy of a block is intact), and those of the store. Thread rule: one executor. Arguments that are
// passed by reference must outlive the task.
#pragma once

#include "ledger/objects/shared_reads.h"
#include "store/object_store.h"
#include "tables/block.h"

namespace zef::tables {

class TableReader {
 public:
  using Block = std::shared_ptr<const Bytes>;
  struct Metrics {
    std::uint64_t gets = 0;
    std::uint64_t cache_bytes = 0;
  };
  // `on_damage` is called for a damaged or missing copy, even if another one is intact.
  TableReader(Executor& executor, store::ObjectStore& store, std::size_t cache_bytes,
              std::function<void(const TableId&)> on_damage = {});

  // The value of an account or instance, which has no bytes if the tables prove the row absent. find_cached() returns
  // nullopt if it would need a read.
  [[nodiscard]] std::optional<Bytes> find_cached(protocol::ShardId shard, const shard::TableList& tables,
                                                 std::string_view key);
  Task<Result<Bytes>> find(protocol::ShardId shard, const shard::TableList& tables, std::string_view key);

  Task<Result<Block>> block(protocol::ShardId shard, const shard::Table& table, std::size_t number);
  // The blocks [first, end) of one object. They are not added to the cache, which a scan would flush. Increments
  // `gets`, if given, unless all of them were cached.
  Task<Result<std::vector<Block>>> blocks(protocol::ShardId shard, const shard::Table& table, std::size_t first,
                                          std::size_t end, std::size_t* gets = nullptr);

  // Caches the blocks that may hold these keys, which are sorted, with a few large GETs in parallel. Blocks beyond
  // `prefetch_bytes_max` for one table are left out, and errors are left to the lookups that follow. Returns the number of GETs.
  static constexpr std::size_t prefetch_bytes_max = 1U << 20;
  Task<std::size_t> prefetch(protocol::ShardId shard, const shard::TableList& tables,
                             std::span<const std::string> keys);

  // Caches a new block, unless that would evict another.
  void offer(const TableId& table, std::size_t number, const Bytes& block);
  void forget(protocol::ShardId shard, const shard::Table& table);

  [[nodiscard]] Executor& executor() const { return executor_; }
  [[nodiscard]] store::ObjectStore& store() const { return store_; }
  [[nodiscard]] Metrics metrics() const { return {gets_, cache_.bytes()}; }

 private:
  struct Address {
    TableId table;
    std::size_t number = 0;
    std::uint8_t copies = 0;  // this and `location` are needed only for a read
    shard::Table::Block location{};
    friend bool operator<(const Address& a, const Address& b) {
      return std::tie(a.table.name.nonce, a.number, a.table) < std::tie(b.table.name.nonce, b.number, b.table);
    }
  };
  struct Run {
    const shard::Table* table;
    std::size_t first, end;  // blocks
  };
  Task<> cache_run(protocol::ShardId shard, Run run);
  Task<Result<Block>> read_one(Address address);
  // Fills in those of `blocks` that are null.
  Task<Result<void>> read(const Address& first, std::span<const shard::Table::Block> locations,
                          std::span<Block> blocks);

  Executor& executor_;
  store::ObjectStore& store_;
  std::function<void(const TableId&)> on_damage_;
  std::uint64_t gets_ = 0;
  ledger::SharedReads<Address, Bytes> cache_;
};

}  // namespace zef::tables
