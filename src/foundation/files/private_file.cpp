#include "files/private_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <string>

#include "files/files.h"

namespace zef::files {
namespace {

std::unexpected<Error> private_file_error(const std::filesystem::path& path, const char* action, int error) {
  return fail(error == ENOENT ? ErrorKind::not_found : ErrorKind::io,
              path.string() + ": cannot " + action + ": " + std::strerror(error));
}

// Non-blocking, so that opening a FIFO cannot hang before it is refused.
constexpr int private_read_flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK;

bool is_mounted_secret(const Descriptor& file) {
  struct stat status{};
  struct statvfs mount{};
  return ::fstat(file.get(), &status) == 0 && ::fstatvfs(file.get(), &mount) == 0 && S_ISREG(status.st_mode) &&
         status.st_uid == 0 && (status.st_mode & 07777 & ~0440U) == 0 && (mount.f_flag & ST_RDONLY) != 0;
}

}  // namespace

Result<Descriptor> open_private_file(const std::filesystem::path& path) {
  if (::geteuid() != 0) {
    Descriptor mounted(::open(path.c_str(), private_read_flags));
    if (mounted.valid() && is_mounted_secret(mounted)) return mounted;
  }
  Descriptor file(::open(path.c_str(), private_read_flags | O_NOFOLLOW));
  if (!file.valid() && errno == ELOOP)
    return fail(ErrorKind::refused, path.string() + ": is a symbolic link; name the file itself");
  if (!file.valid()) return private_file_error(path, "open", errno);
  // Checks the open file, so that it cannot be swapped between check and use.
  struct stat status{};
  if (::fstat(file.get(), &status) != 0) return private_file_error(path, "examine", errno);
  if (!S_ISREG(status.st_mode)) return fail(ErrorKind::refused, path.string() + ": is not a regular file");
  if ((status.st_mode & 07777 & ~0600U) != 0)
    return fail(ErrorKind::refused,
                path.string() + ": other users can access this file; run: chmod 600 " + path.string());
  return file;
}

// Writes and syncs a temporary file, then links it: link() never replaces, and a crash leaves either nothing or the
// whole file (and perhaps a hidden temporary file).
Result<void> write_private_file(const std::filesystem::path& path, ByteView content) {
  const std::filesystem::path directory = path.has_parent_path() ? path.parent_path() : std::filesystem::path(".");
  std::string temporary = (directory / ("." + path.filename().string() + ".XXXXXX")).string();
  const Descriptor file(::mkostemp(temporary.data(), O_CLOEXEC));  // mode 0600
  if (!file.valid()) return private_file_error(path, "create", errno);
  const auto abandon = [&](const char* action) {
    const int error = errno;
    ::unlink(temporary.c_str());
    if (error == EEXIST) return fail(ErrorKind::refused, path.string() + ": already exists and is not overwritten");
    return private_file_error(path, action, error);
  };
  if (!write_all(file, content) || ::fsync(file.get()) != 0) return abandon("write");
  if (::link(temporary.c_str(), path.c_str()) != 0) return abandon("create");
  if (::unlink(temporary.c_str()) != 0) return private_file_error(path, "remove the temporary file of", errno);
  return sync_directory_of(path);
}

}  // namespace zef::files
