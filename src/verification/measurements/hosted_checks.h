// What the hosted drill finds in the store: garbage, the verdict of an audit, and the bill.
//
// Thread rule: the loop's thread.
#pragma once

#include <set>
#include <string>

#include "audit/verdict.h"
#include "costs/price_sheet.h"
#include "drills/stand_in_store.h"
#include "localnet/local_network.h"

namespace zef::measurements {

struct StoreContents {
  std::set<std::string> keys;
  // Of a validator at rest, what has to go in time: WAL slots that no shard needs, checkpoints that the map does not
  // name, objects of interrupted probes, and service logs.
  std::set<std::string> garbage;
  std::size_t activations = 0;  // workers that have ever started
  std::size_t permanent = 0;    // rule G2: heads, SEALs and formats
  bool lost_votes = false;
};
[[nodiscard]] Task<Result<StoreContents>> read_contents(net::Loop& loop, const drills::StandInStore& store);

// Of the buckets "certified" and "states".
[[nodiscard]] Task<Result<audit::SourceReport>> audit_buckets(net::Loop& loop, const drills::StandInStore& store,
                                                              const localnet::LocalNetwork& network);

// Dollars for 30 days that are each like `day`, with `bytes` in the store.
[[nodiscard]] double monthly_store_bill(costs::Usage day, std::uint64_t bytes, const costs::PriceSheet& prices);

}  // namespace zef::measurements
