// Moves idle rows from a worker's shards into tables, and finds the tables that this replaces
// (docs/internals/storage.md#tables). A compaction may be abandoned at any point: only the record Cooled commits it.
//
// Thread rule: one executor.
#pragma once

#include "tables/compaction.h"
#include "worker/state/shard_table.h"

namespace zef::worker {

struct TableOptions {
  Duration cool_after = std::chrono::minutes(2);  // the period of cooling rounds; zero: never
  std::size_t rows_min = 16;                      // fewer idle rows in a shard are not worth a PUT
  std::size_t memory_bytes = 512U << 20;          // for working rows
  std::size_t cache_bytes = 256U << 20;
  std::size_t reads_max = 64;  // see ColdReads
  tables::CompactionOptions compaction{};
};

class Cooler {
 public:
  static constexpr std::size_t bytes_per_row = 300;  // in memory, with its indexes

  // All must outlive it.
  struct Parts {
    Executor& executor;
    Rng& rng;
    tables::TableReader& reader;
    ShardTable& shards;
    std::function<void(ServedShard&, std::vector<shard::Record>)> log;
  };
  struct Metrics {
    std::uint64_t compactions = 0, failures = 0, bytes = 0;
  };
  Cooler(Parts parts, TableOptions options);

  void start();
  void stop() { scope_.clear(); }

  // Whether working rows have reached their limit and this shard has its share, so that no order may add another.
  [[nodiscard]] bool is_full(const shard::Shard& shard) const { return shard.working_weight() >= shard_rows_max_; }
  // Call while a catch-up runs at full speed. It credits accounts at random, and would fetch cooled rows again at once, so
  // rounds then wait until it ends or memory is short.
  void note_catch_up();
  // Before a rest: cools all rows, so that the next wake is short. Returns false once that is done. It is tried once
  // for each value of `activity`, and `activity` must change with each query.
  [[nodiscard]] bool delays_rest(std::uint64_t activity);
  // The objects of replaced tables. Returns none if no shard has saved other tables since the last call.
  Task<Result<std::vector<std::string>>> find_garbage();

  [[nodiscard]] const Metrics& metrics() const { return metrics_; }

 private:
  Task<> run();
  Task<> watch_memory();
  Task<> cool_active_rows_too();
  Task<> begin_period();
  Task<> cool_all();
  Task<> cool(protocol::ShardId id);
  Task<> wait_for_effects(std::uint64_t waiting_max);
  [[nodiscard]] bool is_catching_up() const { return parts_.executor.now() < catch_up_ends_; }
  [[nodiscard]] bool is_garbage(const tables::TableId& table) const;
  [[nodiscard]] std::vector<protocol::ShardId> candidates() const;

  Parts parts_;
  TableOptions options_;
  std::uint64_t next_number_ = 0;
  std::size_t shard_rows_max_ = SIZE_MAX;                       // no limit while there is memory
  std::vector<MonotonicTime> retry_at_{protocol::shard_count};  // after a failed compaction, even under pressure
  MonotonicTime catch_up_ends_ = MonotonicTime::min();
  bool resting_ = false;
  std::optional<std::uint64_t> rested_at_;  // `activity`
  std::optional<Error> failure_;            // of this round
  // Replaced lists, which a scan or a lookup may still be reading.
  std::multimap<protocol::ShardId, std::weak_ptr<const shard::TableList>> replaced_;
  std::map<protocol::ShardId, shard::TableName> collected_;  // the newest saved tables at the last listing
  Metrics metrics_;
  Event wanted_{parts_.executor};
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::worker
