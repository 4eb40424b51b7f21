#include "files/files.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <system_error>
#include <thread>

#include "files/descriptor.h"
#include "files/destination.h"
#include "files/temporary_path.h"

namespace zef::files {
namespace {

constexpr int temporary_attempts_max = 2000;
constexpr std::chrono::milliseconds temporary_pause{5};

// Locks the file, and checks that it still has the name. A file system without locks does not prevent writing.
bool lock_as_named(const Descriptor& file, int directory, const char* name) {
  if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) return false;
  struct stat opened{};
  struct stat named{};
  return ::fstat(file.get(), &opened) == 0 && ::fstatat(directory, name, &named, AT_SYMLINK_NOFOLLOW) == 0 &&
         opened.st_ino == named.st_ino;
}

// All writers of a file use one temporary name. They take turns: only the holder of its lock renames or removes it.
Result<Descriptor> create_temporary(const Destination& to, const char* name, ::mode_t mode) {
  const int directory = to.directory.get();
  for (int attempt = 0; attempt < temporary_attempts_max; ++attempt) {
    if (attempt > 0) std::this_thread::sleep_for(temporary_pause);
    Descriptor file(::openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
    if (file.valid()) {
      if (lock_as_named(file, directory, name)) return file;
      continue;
    }
    if (errno != EEXIST) return io_error("create", to.path);
    const Descriptor other(::openat(directory, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    const bool is_left_by_crash = other.valid() ? lock_as_named(other, directory, name) : errno != ENOENT;
    if (is_left_by_crash && ::unlinkat(directory, name, 0) != 0) return io_error("create", to.path);
  }
  return fail(ErrorKind::io, fmt::format("cannot replace {}: another process is writing it", to.path.string()));
}

}  // namespace

std::unexpected<Error> io_error(std::string_view doing, const std::filesystem::path& path) {
  const int error = errno;
  return fail(error == ENOENT ? ErrorKind::not_found : ErrorKind::io,
              fmt::format("cannot {} {}: {}", doing, path.string(), std::strerror(error)));
}

Result<Bytes> read_file(const std::filesystem::path& path, std::uint64_t size_max) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.valid()) return io_error("open", path);
  struct stat status{};
  if (::fstat(file.get(), &status) != 0) return io_error("examine", path);
  if (!S_ISREG(status.st_mode)) return fail(ErrorKind::invalid_input, path.string() + " is not a file");
  const auto size = static_cast<std::uint64_t>(status.st_size);
  if (size > size_max)
    return fail(ErrorKind::invalid_input, fmt::format("{} has {} bytes, which exceeds the limit of {} for such a file",
                                                      path.string(), size, size_max));
  Bytes content(size);
  const auto got = read_up_to(file, content);
  if (!got) return io_error("read", path);
  content.resize(*got);
  return content;
}

Result<void> write_file(const std::filesystem::path& path, ByteView content, ::mode_t mode) {
  ZEF_TRY_ASSIGN(const auto& to, Destination::of(path));
  const std::filesystem::path name = to.path.filename();
  const std::filesystem::path fresh = temporary_path_of(name);
  ZEF_TRY_ASSIGN(const auto& file, create_temporary(to, fresh.c_str(), mode));
  to.pass_owner_to(file);
  if (!write_all(file, content)) return io_error("write", path);
  if (::fsync(file.get()) != 0) return io_error("sync", path);
  if (::renameat(to.directory.get(), fresh.c_str(), to.directory.get(), name.c_str()) != 0)
    return io_error("replace", path);
  return sync_directory_of(to.path);
}

Result<void> sync_directory_of(const std::filesystem::path& path) {
  const std::filesystem::path directory = path.has_parent_path() ? path.parent_path() : std::filesystem::path(".");
  const Descriptor opened(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened.valid() || ::fsync(opened.get()) != 0) return io_error("sync", directory);
  return {};
}

Result<void> make_directory(const std::filesystem::path& path) {
  std::error_code error;
  if (path.has_parent_path()) std::filesystem::create_directories(path.parent_path(), error);
  if (error)
    return fail(ErrorKind::io, fmt::format("cannot create {}: {}", path.parent_path().string(), error.message()));
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return io_error("make", path);
  if (!std::filesystem::is_directory(path, error))
    return fail(ErrorKind::invalid_input, path.string() + " is not a directory: name another one");
  return {};
}

std::string last_line(const std::filesystem::path& path, std::uint64_t from) {
  constexpr std::uint64_t tail_bytes = 16U << 10;
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status{};
  if (!file.valid() || ::fstat(file.get(), &status) != 0) return {};
  const auto size = static_cast<std::uint64_t>(status.st_size);
  if (size <= from) return {};
  const std::uint64_t begin = std::max(from, size > tail_bytes ? size - tail_bytes : 0);
  if (::lseek(file.get(), static_cast<off_t>(begin), SEEK_SET) < 0) return {};
  Bytes tail(size - begin);
  const auto got = read_up_to(file, tail);
  if (!got) return {};
  std::string_view text = as_text(ByteView(tail).first(*got));
  while (text.ends_with('\n')) text.remove_suffix(1);
  return std::string(text.substr(text.rfind('\n') + 1));  // npos + 1 is 0
}

}  // namespace zef::files
