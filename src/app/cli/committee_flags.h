// How a command that verifies signatures learns the current committee. Retired keys may have leaked, so the files under
// examination cannot name it (docs/reference/epoch-rules.md, E11).
#pragma once

#include <filesystem>

#include "terminal/command.h"

namespace zef::cli {

struct CommitteeFlags {
  std::filesystem::path network;
  bool offline = false;

  void add_to(CLI::App& app) {
    terminal::add_nonempty(app, "--network", network,
                           "File with the validators' addresses, which are asked for the current committee. Default: "
                           "network.json beside the genesis file");
    app.add_flag("--offline", offline,
                 "Ask no validator, and trust that the newest committee in the file network.json.epochs is still the "
                 "current one");
  }

  // The network.json to use. With --offline it need not exist, because only the epochs beside it are read.
  [[nodiscard]] Result<std::filesystem::path> network_file(const std::filesystem::path& dir,
                                                           const std::filesystem::path& genesis) const {
    auto file = !network.empty() ? network : (dir.empty() ? genesis.parent_path() : dir) / "network.json";
    if ((offline && network.empty()) || terminal::path_exists(file)) return file;
    return terminal::invalid_usage(
        "there is no {}, and only the validators can show that the signers' keys are not retired: name their addresses "
        "with --network, or pass --offline to trust the known epochs",
        file.string());
  }
};

inline constexpr std::string_view committee_is_unknown =
    "too few validators responded to determine the current committee: try again, or pass --offline to trust the known "
    "epochs";

}  // namespace zef::cli
