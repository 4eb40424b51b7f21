// The temporary directory of one run, and its prefix in an object store. The destructor removes the directory, and the
// prefix too if the store is local.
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

  // A prefix within `asked`, because a store belongs to one network.
  [[nodiscard]] std::string store_url(const std::string& asked);
  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  // Cancels the removal.
  void keep() { path_ = store_ = std::filesystem::path(); }

 private:
  std::filesystem::path path_;
  std::filesystem::path store_;  // of ours, in a directory that was asked for
};

}  // namespace zef::localnet
