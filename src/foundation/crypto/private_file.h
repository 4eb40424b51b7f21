// Secrets from files that only their owner may read (files/private_file.h), into locked memory.
#pragma once

#include <filesystem>

#include "base/result.h"
#include "crypto/keys.h"

namespace zef::crypto {

// The whole file; `refused` if it is no private file, `invalid_input` if it is longer than size_max.
[[nodiscard]] Result<SecretBytes> read_private_file(const std::filesystem::path& path, std::size_t size_max);

}  // namespace zef::crypto
