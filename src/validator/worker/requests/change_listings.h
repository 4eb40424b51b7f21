// Serves QueryChanges between ticks, from working rows and tables (docs/internals/healing.md, H2). It is a bulk query.
// A page covers the shards that this worker reaches within its limits of size and time, and leaves the others out.
//
// Thread rule: one executor.
#pragma once

#include "tables/scan.h"
#include "worker/requests/bulk_budget.h"
#include "worker/state/shard_table.h"

namespace zef::worker {

class ChangeListings {
 public:
  // All must outlive it.
  struct Parts {
    tables::TableReader& reader;
    const ShardTable& shards;
    BulkBudget& budget;
    // Both hold the response until the records logged so far are durable.
    std::function<void(Caller, ConfirmedAnswer)> sign;
    std::function<void(Caller, const protocol::Answer&)> respond;
  };
  // `page_bytes`: HistoryOptions::page_bytes, from which the number of entries in a page follows.
  ChangeListings(Parts parts, std::size_t page_bytes);

  void ask(Caller caller, protocol::QueryChanges query) { scope_.spawn(serve(caller, std::move(query))); }

 private:
  struct Page;
  Task<> serve(Caller caller, protocol::QueryChanges query);
  Task<> add_shard(Page& page, const protocol::ShardCursor& cursor);
  Task<Result<void>> add_cold_accounts(shard::Tables tables, std::uint64_t floor, const protocol::ShardCursor& cursor,
                                       protocol::ShardChanges& changes, std::size_t& gets);

  Parts parts_;
  std::size_t accounts_max_;  // of one shard in one page
  TaskScope scope_;           // last: its tasks use everything above
};

}  // namespace zef::worker
