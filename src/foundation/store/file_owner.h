// Creates the files and directories of a local store. What root creates in another user's directory gets that
// directory's owner, so that a command under sudo cannot lock the validator out. Any thread.
//
// That user may plant links and rename entries at any time. Root therefore changes the owner only through a descriptor
// of what it has just created, and writes through no link that another user could have made. A file system that refuses
// the change leaves the entry to root.
#pragma once

#include <sys/stat.h>

#include <string>

#include "files/descriptor.h"

namespace zef::store {

// On failure, these functions set errno.

// Creates and opens a file with a temporary name, under which a crash may leave it to root.
[[nodiscard]] files::Descriptor create_temp_file(const files::Descriptor& directory, const std::string& name, int flags,
                                                 mode_t mode);

// Creates a directory if `mode` has S_IFDIR, and otherwise an empty file. The entry gets its owner before its name.
// EEXIST: the name is taken.
[[nodiscard]] bool create_entry(const files::Descriptor& directory, const std::string& name, mode_t mode);

// Like open_directory(), for a directory whose entries the caller changes.
[[nodiscard]] files::Descriptor open_directory_to_write(const files::Descriptor& base, const std::string& path);

}  // namespace zef::store
