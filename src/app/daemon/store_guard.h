// Keeps a process from using a store that is not its validator's: an empty store must never give an old key a fresh
// start (docs/operate/first-validator.md).
//
// Thread rule: the executor's thread.
#pragma once

#include <optional>
#include <string>

#include "ledger/identity/store_id.h"
#include "store/server_store.h"
#include "terminal/command.h"

namespace zef::daemon {

struct StoreGuard {
  std::string id;  // empty: not pinned
  std::uint64_t wait_s = 60;
  bool wait_for_store = false;

  void add_to(CLI::App& app);      // of a server: --store-id, --store-wait-s and --wait-for-store
  void add_pin_to(CLI::App& app);  // of a command that does not wait: --store-id

  // Errors: invalid_input.
  [[nodiscard]] Result<std::optional<ledger::StoreId>> pinned() const;
  // Errors: refused (an id is pinned, and the store has another one or none).
  [[nodiscard]] Task<Result<void>> check_pin(store::ObjectStore& store) const;
  // Before a server's first write. With a pinned id it is check_pin: that store was initialised before its id was
  // known, so there is nothing to wait for. Otherwise it waits for `zef store init`; refused after `wait_s`.
  // With `wait_for_store` there is no limit, and a store that is unreachable, missing or closed to this process is
  // waited for too. A store with the wrong id never is, nor one that needs `zef store upgrade`.
  [[nodiscard]] Task<Result<void>> admit(Executor& executor, store::ObjectStore& store) const;
  // The same, but a refusal names the store's directory if there is no store in it.
  [[nodiscard]] Task<Result<void>> check_pin(store::ServerStore& server) const;
  [[nodiscard]] Task<Result<void>> admit(Executor& executor, store::ServerStore& server) const;
  // For whatever uses a key. Errors: refused (no id is pinned), invalid_input.
  [[nodiscard]] Result<void> require_pin() const;
};

// Follows every recommendation of `zef validator join`.
inline constexpr const char* join_caution =
    "but only if the key has never voted: one that is restored from a backup would vote twice "
    "(docs/incidents/lost-store.md)";

// Appends that caution to the error for a server's unreadable genesis file, which recommends `zef validator join`.
template <class T>
[[nodiscard]] Result<T> with_join_caution(Result<T> read) {
  if (!read && read.error().cause == ErrorCause::genesis_unreadable)
    read.error().message += std::string(", ") + join_caution;
  return read;
}

}  // namespace zef::daemon
