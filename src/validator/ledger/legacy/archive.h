// An archive: the account history and evidence from 64 trimmed slots, as one immutable, compressed object
// (docs/internals/legacy-stores.md). Records keep their WAL positions.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <map>

#include "base/executor.h"
#include "ledger/segment.h"
#include "store/object_store.h"

namespace zef::ledger {

// Whether a record must be kept when its slot is deleted.
using KeepRecord = std::function<bool(ByteView body)>;

// Archives the slots from archive_slots * block to `end`, which must all exist, or verifies the existing archive. Slots
// are immutable, so any worker may do this at any time.
Task<Result<void>> archive_slots_of(Executor& executor, store::ObjectStore& store, WorkerId worker, std::uint64_t block,
                                    Slot end, const KeepRecord& keep);

// The archived segments. Records that were not kept have empty bodies. Errors: not_found (no such archive).
Task<Result<std::map<Slot, Segment>>> read_archive(store::ObjectStore& store, WorkerId worker, std::uint64_t block);

// The encoding, which is public for tests.
struct ArchivedRecord {
  Slot slot = 0;
  std::uint32_t index = 0;
  protocol::ShardId shard;
  std::uint64_t epoch = 0;
  Bytes body;
  friend bool operator==(const ArchivedRecord&, const ArchivedRecord&) = default;
  static constexpr auto fields = codec::fields<&ArchivedRecord::slot, &ArchivedRecord::index, &ArchivedRecord::shard,
                                               &ArchivedRecord::epoch, &ArchivedRecord::body>;
};
struct Archive {
  Slot end = 0;
  std::vector<ArchivedRecord> records;  // by ascending position
};
[[nodiscard]] Bytes encode_archive(const WorkerId& worker, std::uint64_t block, const Archive& archive);
[[nodiscard]] Result<Archive> decode_archive(const WorkerId& worker, std::uint64_t block, ByteView bytes);

}  // namespace zef::ledger
