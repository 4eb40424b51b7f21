// The warning about reward keys, and the internal certificates of a validator.
#pragma once

#include "net/certificates.h"
#include "terminal/command.h"

namespace zef::cli {

// The warning for a validator whose fees go to a key in an HSM or a KMS.
[[nodiscard]] std::string unspendable_reward(const std::string& validator);

// Creates the CA and the certificates that `directory` lacks; a renewal replaces all that it holds. Returns the names
// of the processes, without the pool's.
[[nodiscard]] Result<std::vector<std::string>> issue_certificates(const std::filesystem::path& directory,
                                                                  std::size_t workers,
                                                                  const net::CertificateOptions& options);

}  // namespace zef::cli
