// The signing key of a new validator, and its signature on the validator's descriptor.
//
// Thread rule: the main thread; blocking.
#pragma once

#include "daemon/validator_key.h"
#include "reconfig/descriptor.h"

namespace zef::setup {

struct KeyPlan {
  daemon::KeyFlags key;
  bool generates_key = false;
  bool generates_passphrase = false;
};

// Generates or opens the key, and has it sign the descriptor. Errors: refused (the descriptor is another key's).
[[nodiscard]] Result<void> sign_descriptor(const KeyPlan& plan, reconfig::Descriptor& descriptor);

}  // namespace zef::setup
