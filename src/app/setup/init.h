// Creates everything that a validator needs before the genesis exists (`zef validator init`).
//
// A key must never get a second store, or it could vote twice. So only a key that this run generates, or that the
// operator declares unused, may reserve one, and a configuration that pins a store is never given another. The request
// and the store are checked before the key is generated.
//
// Thread rule: the main thread; blocking.
#pragma once

#include <functional>

#include "setup/new_key.h"
#include "setup/validator_directory.h"

namespace zef::setup {

struct InitRequest {
  std::string name;
  std::string address;
  std::string network_name;
  std::string store;
  std::string anchor;
  bool accept_rollback_risk = false;
  // Asked if a new validator has neither. Returns a URL, or "" to give up. May be empty.
  std::function<std::string()> ask_for_anchor{};
  daemon::KeyFlags key;
  bool key_is_unused = false;
  std::string reward_key;
  std::string signer;
  std::size_t workers = 16;
};

struct InitResult {
  reconfig::ValidatorDescriptor descriptor;
  std::string generated_key;    // its file; empty if the key existed
  std::string passphrase_file;  // empty if there is none
  bool was_configured = false;
};

// Idempotent. Errors: refused (the key or the store may be in use, or no anchor protects them), invalid_input, those of the store.
[[nodiscard]] Result<InitResult> init_validator(const ValidatorDirectory& directory, const InitRequest& request);

}  // namespace zef::setup
