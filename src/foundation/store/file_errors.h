// The failures of system calls as errors of a local store. Any thread.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "files/descriptor.h"
#include "store/object_store.h"

namespace zef::store {

// What a failed system call means to the caller, with what to do about it. `doing` reads like "write".
[[nodiscard]] StoreError error_of_errno(int error, std::string_view doing, std::string_view path);
// link() was refused as a whole: exFAT and some network file systems do that.
[[nodiscard]] StoreError no_hard_links(std::string_view path);
// Other processes have interrupted every try of a call, which changed nothing.
[[nodiscard]] StoreError contended(std::string_view path);
// For a write that only repeats what is stored: its failed sync is not `ambiguous`, but a disk that needs attention.
[[nodiscard]] StoreError as_disk_failure(StoreError error);

// Reads until `out` is full or the file ends, and returns the number of bytes. A disk error is `corrupt`.
[[nodiscard]] StoreResult<std::size_t> read_at(const files::Descriptor& file, std::string_view path,
                                               std::uint64_t offset, std::span<std::uint8_t> out);

}  // namespace zef::store
