// A temporary directory of one run, and a place of its own in a store that was asked for: both are removed at the end, as
// far as they are files.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "base/result.h"

namespace zef::localnet {

class ScratchDirectory {
 public:
  // Its name begins with "zef-<what>-". Error: io.
  [[nodiscard]] static Result<std::unique_ptr<ScratchDirectory>> make(std::string_view what);
  ScratchDirectory() = default;
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;
  ~ScratchDirectory();

  // In the store that was asked for: stores belong to one network.
  [[nodiscard]] std::string store_url(const std::string& asked);
  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  // Both stay after all.
  void keep() { path_ = store_ = std::filesystem::path(); }

 private:
  std::filesystem::path path_;
  std::filesystem::path store_;  // of ours, in a directory that was asked for
};

}  // namespace zef::localnet
