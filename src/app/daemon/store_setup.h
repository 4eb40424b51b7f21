// Checks and initialises the store of a new validator. An empty store must never give an old key a fresh start
// (store_guard.h), so whatever runs this unattended must pin the id that the first run returned.
//
// Thread rule: blocking calls with an event loop of their own. They print nothing.
#pragma once

#include <string>

#include "daemon/server_flags.h"
#include "daemon/store_guard.h"
#include "protocol/genesis.h"
#include "store/server_store.h"

namespace zef::daemon {

// Whether the store at this URL is publicly readable. It may be empty, so a temporary object is written.
[[nodiscard]] Task<Result<store::Exposure>> exposure_of_new(store::ServerStore& server, Rng& rng, std::string url);

// Whether a validator could use this store: it responds, passes the conformance probe, is private, and has no rule
// that destroys objects. Leaves no object.
// Errors: refused (it does not qualify), and those of the store.
[[nodiscard]] Result<void> check_new_store(const StoreFlags& flags);
// The same for a store or an anchor that must also be empty.
[[nodiscard]] Result<void> check_empty_store(const std::string& url);

struct StoreSetup {
  StoreFlags store;
  StoreGuard guard;  // with an id, the store is only checked
  ledger::StoreIdentity identity;
  std::uint64_t workers = 2;                  // named w0, w1, ...
  const protocol::Network* epochs = nullptr;  // recorded in the store
  bool newcomer = false;                      // needs `epochs`
  std::string anchor{};                       // URL of the external anchor; empty: none
};

// check_new_store, then ledger::set_up_store, then the enrolment in the anchor. Idempotent. Enrolling means trusting the
// store, so the enrolment of one that workers have used is only checked.
[[nodiscard]] Result<ledger::StoreId> initialise(const StoreSetup& setup);

// What keeps a job that is run again from initialising a lost store.
struct UnattendedSetup {
  std::string until;       // the last day (UTC) on which a store without a pinned id is accepted; empty: any
  std::string config_map;  // in the pod's namespace: pins the id if it exists, else is created with it; empty: none
};
inline constexpr std::chrono::days setup_window_max{7};

// Whether `until` allows an initialisation now. Errors: invalid_input (no date, or too far ahead), refused (it is over).
[[nodiscard]] Result<void> check_setup_window(const std::string& until, WallTime now);

[[nodiscard]] Result<ledger::StoreId> initialise(StoreSetup setup, const UnattendedSetup& unattended);

// Whether this validator may publish there. Errors: refused (it is a validator's store, or has another's books), those
// of the bucket.
Task<Result<void>> check_public_bucket(store::ServerStore& bucket, ledger::StoreIdentity identity);

}  // namespace zef::daemon
