// The objects through which commands reach a `zef validator`, which has no internal port.
//
//   single-process   "<Unix time of the start in ms> <metrics address>". Only monitoring reads it, to find a process
//                    that has not woken yet, and so is not in the registry of processes
//   conflicts        how many cases of equivocation the last worker knew, if any. Only monitoring reads it, which does
//                    not wake a resting process
//   scrub-request    `zef doctor` requests a repair of the store
//
// Thread rule: that of the store.
#pragma once

#include <optional>
#include <string>

#include "base/executor.h"
#include "base/task.h"
#include "store/object_store.h"

namespace zef::daemon {

struct SingleNote {
  WallTime started;
  std::string metrics;  // empty: it has no metrics address
};

Task<Result<void>> write_single_note(store::ObjectStore& store, SingleNote note);
// Empty if there is no note, or if it cannot be understood.
Task<Result<std::optional<SingleNote>>> read_single_note(store::ObjectStore& store);

Task<Result<void>> note_conflicts(store::ObjectStore& store, std::uint64_t count);
// Zero if there is no note, or if it cannot be understood.
Task<Result<std::uint64_t>> read_noted_conflicts(store::ObjectStore& store);

// In the response of /readyz: whose process this is, as store_mark() gives it.
inline constexpr const char* store_mark_header = "Zef-Store";
// The store's id, or "none".
Task<Result<std::string>> store_mark(store::ObjectStore& store);

Task<Result<void>> request_scrub(store::ObjectStore& store);
// Calls `scrub` at once if a request is waiting, because a wake may be brief, and within 10 s of each later one.
// Never returns.
Task<> serve_scrub_requests(Executor& executor, store::ObjectStore& store, std::function<void()> scrub);

}  // namespace zef::daemon
