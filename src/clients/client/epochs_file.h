// Caches the known epochs beside network.json, so that the next session starts with the newest committee.
//
//   network.json.epochs    { "network": hex, "decisions": [Adoption, ...] }    of all epochs from 1 on
//
// The decisions are verified, so the file may come from an untrusted source. Without it, the client fetches them from
// the validators in network.json. Thread rule: blocking.
#pragma once

#include <filesystem>

#include "base/result.h"
#include "protocol/epochs.h"

namespace zef::client {

[[nodiscard]] std::filesystem::path epochs_path(const std::filesystem::path& network_file);
// Adds the file's epochs, if it exists, to `network`. invalid_input: malformed. refused: of another network.
[[nodiscard]] Result<void> read_epochs_file(const std::filesystem::path& path, const protocol::Network& network);
[[nodiscard]] Result<void> write_epochs_file(const std::filesystem::path& path, const protocol::Network& network);

}  // namespace zef::client
