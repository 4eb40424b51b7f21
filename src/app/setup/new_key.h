// The keys of a new validator: its signing key, which signs the descriptor, and its internal certificates.
//
// Thread rule: the main thread; blocking.
#pragma once

#include "daemon/validator_key.h"
#include "net/certificates.h"
#include "reconfig/descriptor.h"

namespace zef::setup {

struct KeyPlan {
  daemon::KeyFlags key;
  bool generates_key = false;
  bool generates_passphrase = false;
};

// Generates or opens the key, and has it sign the descriptor. Errors: refused (the descriptor is another key's).
[[nodiscard]] Result<void> sign_descriptor(const KeyPlan& plan, reconfig::ValidatorDescriptor& descriptor);

// The objection to a validator whose fees would go to a key in an HSM or a KMS.
[[nodiscard]] std::string unspendable_reward(const std::string& validator);

// Creates the CA and the certificates that `directory` lacks; a renewal replaces all that it holds. Returns the names
// of the processes, without the pool's.
[[nodiscard]] Result<std::vector<std::string>> issue_certificates(const std::filesystem::path& directory,
                                                                  std::size_t workers,
                                                                  const net::CertificateOptions& options);

}  // namespace zef::setup
