// A file lock that is released when its process exits for any reason. The lock belongs to the open file. The file is never
// removed, so that no process can hold the lock of a deleted file.
#pragma once

#include <filesystem>
#include <string>
#include <utility>

#include "base/result.h"
#include "files/descriptor.h"

namespace zef::files {

class FileLock {
 public:
  // Makes the file (0600) if it is missing; never through a symbolic link. Root gives it to the directory's owner, who
  // would otherwise be locked out. refused: another process holds it.
  [[nodiscard]] static Result<FileLock> take(const std::filesystem::path& path);
  // Locks a file that write_file() replaces, through a hidden file beside it. Follows links as write_file() does.
  [[nodiscard]] static Result<FileLock> take_beside(const std::filesystem::path& path);
  // Writes into the file who has it, for holder_of().
  [[nodiscard]] Result<void> sign() const;

 private:
  static Result<FileLock> acquire(Descriptor file, const std::filesystem::path& path);
  FileLock(Descriptor file, std::filesystem::path path) : file_(std::move(file)), path_(std::move(path)) {}
  Descriptor file_;
  std::filesystem::path path_;
};

// The process that signed last; "?" if none did.
[[nodiscard]] std::string holder_of(const std::filesystem::path& path);

}  // namespace zef::files
