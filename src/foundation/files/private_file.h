// Files that only their owner may read: sealed keys, passphrases, keys of TLS certificates. Opening refuses a mode
// wider than 0600, a symbolic link and anything that is not a regular file; writing never overwrites and is atomic and
// durable. Secrets are read by crypto/private_file.h, which keeps them in locked memory.
//
// One other form is accepted, by processes other than root's: a file of root's with at most mode 0440 on a read-only
// mount, also behind symbolic links. Kubernetes hands a Secret to a pod's group that way, and renews it in place.
#pragma once

#include <filesystem>

#include "base/bytes.h"
#include "base/result.h"
#include "files/descriptor.h"

namespace zef::files {

// For reading; `refused` if it is no private file.
[[nodiscard]] Result<Descriptor> open_private_file(const std::filesystem::path& path);

// Creates the file with mode 0600, synced with its directory when this returns; `refused` if something is there already.
[[nodiscard]] Result<void> write_private_file(const std::filesystem::path& path, ByteView content);

}  // namespace zef::files
