// Genesis files: JSON for people (".json"), or the canonical bytes (".bcs") for networks with many accounts.
// Thread rule: blocking; any thread.
#pragma once

#include <filesystem>

#include "base/result.h"
#include "protocol/genesis.h"

namespace zef::client {

inline constexpr std::uint64_t genesis_bytes_max = 1ULL << 32;

// not_found, invalid_input (does not parse, or breaks a rule of protocol::check_genesis, with the place).
[[nodiscard]] Result<protocol::Genesis> read_genesis(const std::filesystem::path& path);
// For who then compares its NetworkId with one that was written down when the genesis had been checked: that of a
// wallet (Wallet::open), of a validator's store (Worker::start) or of a local network's directory. The keys of the
// accounts are not checked again; any other genesis has another id.
[[nodiscard]] Result<protocol::Genesis> read_known_genesis(const std::filesystem::path& path);
// By its extension. Replaces the file.
[[nodiscard]] Result<void> write_genesis(const std::filesystem::path& path, const protocol::Genesis& genesis);

}  // namespace zef::client
