// Reads records of confirmed segments or their archives, for the history of stores from before books. Keeps the most
// recently used segments in memory, up to `bytes_max` (at least one).
//
// Thread rule: that of ledger/shared_reads.h.
#pragma once

#include "ledger/segment.h"
#include "ledger/shared_reads.h"
#include "ledger/takeover.h"

namespace zef::ledger {

class SegmentCache {
 public:
  SegmentCache(store::ObjectStore& store, std::size_t bytes_max);
  Task<Result<Bytes>> record_body(ReadPosition position);
  // Bytes of segments that were fetched and unpacked since the last call, for the caller's work budget.
  [[nodiscard]] std::size_t take_fetched_bytes() { return segments_.take_read_bytes(); }

 private:
  using Key = std::pair<WorkerId, Slot>;
  using Segments = SharedReads<Key, Segment>;
  Task<Segments::Shared> read(WorkerId worker, Slot slot);
  Task<Segments::Shared> read_archived(WorkerId worker, Slot slot);

  store::ObjectStore& store_;
  Segments segments_;
};

}  // namespace zef::ledger
