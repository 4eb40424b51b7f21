// Reads the WAL records that a history index refers to. Store format 1 kept them after their slots were deleted, in one
// archive for each block of 64 slots.
//
// Thread rule: one executor.
#pragma once

#include <map>

#include "ledger/checkpoints/checkpoint.h"
#include "ledger/wal/segment.h"

namespace zef::upgrade {

inline constexpr ledger::Slot block_slots = 64;

using Records = std::map<ledger::LogPosition, ledger::LogRecord>;

// Errors: corrupt.
[[nodiscard]] Result<Records> decode_archive(const ledger::WorkerId& worker, std::uint64_t block, ByteView bytes);

// The records of those slots in [from, to) that exist and are intact.
Task<Result<Records>> read_slots(Executor& executor, store::ObjectStore& store, ledger::WorkerId worker,
                                 ledger::Slot from, ledger::Slot to);
// The records of a block, from its archive or else from its slots. Errors: corrupt (the archive), and those of the store.
Task<Result<Records>> read_block(Executor& executor, store::ObjectStore& store, ledger::WorkerId worker,
                                 std::uint64_t block);

[[nodiscard]] std::string archive_key(const ledger::WorkerId& worker, std::uint64_t block);

}  // namespace zef::upgrade
