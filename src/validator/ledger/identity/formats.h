// The store's format. Servers know today's and the one before, which lacks only the records of rules P.
// `zef store upgrade` converts the stores of earlier releases (docs/reference/storage-formats.md#converting-a-store).
//
// The object `format` keeps earlier releases out, but it does not show that the conversion is complete. The object
// `upgraded` does, and an upgrade lowers it before any other write. Without it, a survey of the store decides.
//
// Thread rule: that of the store.
#pragma once

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "ledger/objects/ids.h"
#include "store/object_store.h"

namespace zef::ledger {

inline constexpr std::uint32_t store_format = 6;
inline constexpr std::uint32_t served_format_min = 5;
// How often a worker in format 5 checks whether the store was upgraded.
inline constexpr Duration format_poll_period = std::chrono::seconds(1);
inline constexpr const char* upgraded_key = "upgraded";

// Errors: refused (a later release has written the store), and those of the store.
Task<Result<void>> check_not_newer(Executor& executor, store::ObjectStore& store);

// The survey: whether the map, one of its checkpoints or one of its owners has a format below served_format_min.
// Errors: corrupt (an object cannot be read, so its format is unknown), and those of the store.
Task<Result<bool>> holds_outdated_objects(Executor& executor, store::ObjectStore& store);

// Call before a process first writes to the store. An unknown format never passes, because garbage collection would
// delete the WAL slots that hold the history of an outdated checkpoint. An uninitialised store has no format, and passes.
// Returns the format in which to serve the store.
// Errors: refused (the store is outdated, or a later release has written it), and those of the survey.
Task<Result<std::uint32_t>> check_format(Executor& executor, store::ObjectStore& store);
// The same, but it also creates `upgraded` if the survey has shown the store to be current.
Task<Result<std::uint32_t>> check_and_mark_format(Executor& executor, store::ObjectStore& store);
// Whether an error of these two asks for an upgrade.
[[nodiscard]] inline bool needs_upgrade(const Error& error) {
  return error.kind == ErrorKind::refused && error.object == upgraded_key;
}

// Whether `upgraded` names today's format. Errors: as for check_not_newer().
Task<Result<bool>> is_upgraded(store::ObjectStore& store);

// In format 5, every worker declares the formats that it reads before it has a head, as those of release 0.5.0 do.
Task<Result<void>> declare_worker(store::ObjectStore& store, WorkerId self);
// Whether the worker has declared that it reads today's format.
Task<Result<bool>> reads_this_format(store::ObjectStore& store, WorkerId worker);

// Each writes its object, if that is missing, damaged or lower. Errors: as for check_not_newer().
Task<Result<void>> write_format(store::ObjectStore& store, std::uint32_t format);
Task<Result<void>> mark_upgraded(store::ObjectStore& store, std::uint32_t format = store_format);
// Restores a missing or damaged `format` from `upgraded`. Errors: as for check_not_newer().
Task<Result<void>> repair_format(store::ObjectStore& store);
// Lowers `upgraded`, so that check_format() refuses the store until mark_upgraded(). Errors: as for check_not_newer().
Task<Result<void>> mark_upgrade_begun(store::ObjectStore& store);

// Creates what a store needs before its map has today's version: the anchor, both ballots and `format`. Idempotent.
Task<Result<void>> prepare_format(store::ObjectStore& store, Rng& rng, std::uint32_t format = store_format);

}  // namespace zef::ledger
