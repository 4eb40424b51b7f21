// Replaces the key and the store of a validator whose store is lost or rolled back
// (docs/incidents/lost-store.md). The process may be killed at any point: the next run continues.
//
// K1. The old store and anchor are never opened. The old key never votes: it only ends instances in a sweep, and
//     transfers its reward accounts.
// K2. The new key has never had a seat, and gets one store, which knows the newest epoch.
// K3. The new validator serves without voting while it catches up.
// K4. The proposal changes only this seat. Nothing here votes on it, because a thief could make such a proposal too.
// K5. A sweep migrates all accounts, and a reward account that an old key owns goes to the new key.
// K6. No proposal leaves the seat's fees in an account that its operator cannot spend from.
//
// Thread rule: the main thread; blocking.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "setup/validator_directory.h"

namespace zef::setup {

// Only `store` is required. A repeated run keeps the values that it is not given.
struct RecoveryRequest {
  std::string store;
  std::string anchor;
  std::string address;  // default: the seat's
  std::string key;      // default: generate one
  std::filesystem::path passphrase_file;
  std::string reward;  // default: the seat's account. Only the proposal records it
};

// Each receives a line, which may quote other validators.
struct RecoveryOutput {
  std::function<void(const std::string&)> progress;
  std::function<void(const std::string&)> warning;
};

// Returns once the new key is in the committee and the accounts have migrated. It waits without a time limit for the
// other operators, and for the new validator to be reachable.
[[nodiscard]] Result<void> recover(const ValidatorDirectory& directory, const RecoveryRequest& request,
                                   const RecoveryOutput& output);

// The settings with which `zef validator` serves such an address without a proxy.
[[nodiscard]] std::string_view listener_keys(const std::string& address);

}  // namespace zef::setup
