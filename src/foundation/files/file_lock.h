// A lock that ends with its process, however that ends: what locks is the open file, not its being there. The file
// stays, so that nobody can hold a lock of a file that is gone.
#pragma once

#include <filesystem>
#include <string>
#include <utility>

#include "base/result.h"
#include "files/descriptor.h"

namespace zef::files {

class FileLock {
 public:
  // Makes the file (0600) if it is missing; never through a symbolic link. refused: another process holds it.
  [[nodiscard]] static Result<FileLock> take(const std::filesystem::path& path);
  // Writes into the file who has it, for holder_of().
  [[nodiscard]] Result<void> sign() const;

 private:
  FileLock(Descriptor file, std::filesystem::path path) : file_(std::move(file)), path_(std::move(path)) {}
  Descriptor file_;
  std::filesystem::path path_;
};

// The process that signed last; "?" if none did.
[[nodiscard]] std::string holder_of(const std::filesystem::path& path);

}  // namespace zef::files
