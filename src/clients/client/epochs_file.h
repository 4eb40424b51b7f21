// Epochs that a client knows, beside its network.json: the next session begins with the newest committee and its addresses.
//
//   network.json.epochs    { "network": hex, "decisions": [Adoption, ...] }    of all epochs from 1 on
//
// It proves itself, so anybody may hand it on; without it, the validators in network.json tell. Thread rule: blocking.
#pragma once

#include <filesystem>

#include "base/result.h"
#include "protocol/epochs.h"

namespace zef::client {

[[nodiscard]] std::filesystem::path epochs_path(const std::filesystem::path& network_file);
// Learns of what is there; no file is no error. invalid_input; refused: of another network.
[[nodiscard]] Result<void> read_epochs_file(const std::filesystem::path& path, const protocol::Network& network);
[[nodiscard]] Result<void> write_epochs_file(const std::filesystem::path& path, const protocol::Network& network);

}  // namespace zef::client
