// Genesis files: JSON for people (".json"), or the canonical bytes (".bcs") for networks with many accounts.
// Thread rule: blocking; any thread.
#pragma once

#include <filesystem>

#include "base/result.h"
#include "protocol/genesis.h"

namespace zef::client {

inline constexpr std::uint64_t genesis_bytes_max = 1ULL << 32;

// Fails with not_found, or with invalid_input and the location if parsing or protocol::check_genesis fails.
[[nodiscard]] Result<protocol::Genesis> read_genesis(const std::filesystem::path& path);
// As read_genesis(), without checking the accounts' keys. The caller must compare the NetworkId with one recorded after
// a full check: that of a wallet (Wallet::open), a validator's store (Worker::start) or a local network's directory.
// Any other genesis has another id.
[[nodiscard]] Result<protocol::Genesis> read_known_genesis(const std::filesystem::path& path);
// Replaces the file. Its extension selects the format.
[[nodiscard]] Result<void> write_genesis(const std::filesystem::path& path, const protocol::Genesis& genesis);

}  // namespace zef::client
