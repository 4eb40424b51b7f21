// Queries that list accounts: those of an owner, and those that a sweep has to visit. They run between ticks, and
// combine working rows with tables. A page is complete up to its end, or refused (T7).
//
// Thread rule: one executor.
#pragma once

#include "net/fair_queue.h"
#include "tables/scan.h"
#include "worker/requests/bulk_budget.h"
#include "worker/state/page_work.h"
#include "worker/state/release.h"
#include "worker/state/shard_table.h"

namespace zef::worker {

struct SweepListing : protocol::QueryListing {
  bool as_behind = false;  // for QueryBehind and QueryBound: only the last page may be empty
  bool is_bulk = true;     // otherwise a payment may need it, and it does not wait for the budget
};

class Listings {
 public:
  using Respond = std::function<void(Caller, const protocol::Answer&)>;
  // `respond` is for responses that come later. It must hold them until the records logged so far are durable.
  // At most `reads_max` scans of each kind run at a time.
  Listings(tables::TableReader& reader, const ShardTable& shards, BulkBudget& budget, Respond respond,
           std::size_t reads_max);

  // Each returns the response if that needs no waiting.
  [[nodiscard]] std::optional<protocol::Answer> ask(Caller caller, protocol::QueryOwned query);
  [[nodiscard]] std::optional<protocol::Answer> ask(Caller caller, SweepListing query);

 private:
  struct OwnerSearch;
  Task<> list_owned(Caller caller, protocol::QueryOwned query);
  Task<Result<protocol::OwnedPage>> add_entries(net::FlowId flow, OwnerSearch& search, std::size_t size);
  Task<> list_in_turn(Caller caller, SweepListing query);
  Task<> list_within_budget(Caller caller, SweepListing query);
  Task<protocol::Answer> list_page(SweepListing query, std::size_t* gets = nullptr);
  Task<Result<protocol::ListingPage>> scan(const shard::Shard& shard, const SweepListing& query, std::size_t read_bytes,
                                           std::size_t* gets);

  tables::TableReader& reader_;
  const ShardTable& shards_;
  BulkBudget& budget_;
  Respond respond_;
  PageWork owner_work_;  // index lookups per tick
  std::uint64_t owner_queries_begun_ = 0, owner_queries_ended_ = 0;
  net::FairQueue owner_scans_;
  net::FairShares sweeps_waiting_;
  net::FairQueue sweep_scans_;
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::worker
