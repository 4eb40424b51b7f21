// Where monitoring finds the processes of a network on this machine: a file that Prometheus follows (file_sd_configs).
// Ports change when processes start again, and the file with them.
#pragma once

#include <filesystem>

#include "localnet/local_network.h"

namespace zef::localnet {

// [{"targets": ["127.0.0.1:40001", ...], "labels": {"validator": "validator-0"}}, ...]. Replaced atomically, and only if
// it changes: `written` is what it held.
[[nodiscard]] Result<void> write_scrape_targets(const std::filesystem::path& file,
                                                const std::vector<ValidatorView>& validators, std::string& written);

}  // namespace zef::localnet
