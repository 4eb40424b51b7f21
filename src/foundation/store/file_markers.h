// Keeps the releases that cannot read groups or packs (file_layout.h) out of a local directory. Any thread.
//
// Those releases write each object as a file in the directory ~tmp or ~new, and then link or rename it. Here both names
// are files. A name is created only once, so no such process can start on this directory, and one that was running can
// write nothing more.
#pragma once

#include <string>

#include "base/result.h"
#include "files/descriptor.h"

namespace zef::store {

// Creates the markers that are missing. `path` names `root` in errors. Errors: refused (one is a directory), io.
[[nodiscard]] Result<void> claim_markers(const files::Descriptor& root, const std::string& path);

// If the URL names a local directory whose markers are directories, replaces those. No object moves. Idempotent.
[[nodiscard]] Result<void> upgrade_directory(std::string_view url);

}  // namespace zef::store
