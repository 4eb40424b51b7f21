// Whole files in and out, and directories.
//
// Writing is atomic and durable: a fresh file beside it, synced, renamed, and the directory synced. Thread rule: blocking;
// any thread.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace zef::files {

// "cannot DOING PATH", with the cause in errno: not_found or io.
[[nodiscard]] std::unexpected<Error> io_error(std::string_view doing, const std::filesystem::path& path);
// The whole file. not_found, io; invalid_input if it is longer than size_max.
[[nodiscard]] Result<Bytes> read_file(const std::filesystem::path& path, std::uint64_t size_max);
// Replaces the file, and keeps its owner if the process may. A symbolic link stays, and its target is written. refused:
// another user's link leads to a directory which that user does not own.
[[nodiscard]] Result<void> write_file(const std::filesystem::path& path, ByteView content, ::mode_t mode = 0644);
// What was made, renamed or removed in the directory of this file is on disk when this returns.
[[nodiscard]] Result<void> sync_directory_of(const std::filesystem::path& path);
// Makes the directory (0700) and its parents.
[[nodiscard]] Result<void> make_directory(const std::filesystem::path& path);
// The last line of a text file that is not empty, from an offset on; "" if there is none.
[[nodiscard]] std::string last_line(const std::filesystem::path& path, std::uint64_t from);

}  // namespace zef::files
