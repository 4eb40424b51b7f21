// Where a write to a path takes effect, after symbolic links, including dangling ones. Thread rule: blocking; any thread.
//
// A link of a user other than root and the caller is followed only into a directory of that user, who could write there
// anyway. The directory stays open, so that it cannot be swapped between the check and the write.
#pragma once

#include <sys/stat.h>

#include <filesystem>
#include <optional>

#include "base/result.h"
#include "files/descriptor.h"

namespace zef::files {

struct Destination {
  // refused: another user's link leads elsewhere. invalid_input: a device, pipe or socket, or a loop of links.
  [[nodiscard]] static Result<Destination> of(const std::filesystem::path& path);
  // Gives a new file the owner and group of the existing one, if the process may. Not in a directory such as /tmp, where
  // any user could have created the existing file to receive a secret.
  void pass_owner_to(const Descriptor& file) const;

  std::filesystem::path path;  // its last part is no link
  Descriptor directory;        // O_PATH
  std::optional<struct stat> existing;
};

}  // namespace zef::files
