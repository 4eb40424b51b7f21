#include "files/file_lock.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/file.h>

#include <cerrno>

#include "files/destination.h"
#include "files/files.h"

namespace zef::files {
namespace {

constexpr std::uint64_t holder_bytes_max = 31;
constexpr int lock_file_flags = O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW;

}  // namespace

Result<FileLock> FileLock::take(const std::filesystem::path& path) {
  const Descriptor directory(::open((path.parent_path() / ".").c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  struct stat parent{};
  if (!directory.valid() || ::fstat(directory.get(), &parent) != 0) return io_error("open", path);
  const std::string name = path.filename().string();
  Descriptor created(::openat(directory.get(), name.c_str(), lock_file_flags | O_EXCL, 0600));
  if (!created.valid())
    return acquire(Descriptor(::openat(directory.get(), name.c_str(), lock_file_flags, 0600)), path);
  [[maybe_unused]] const int refused = ::fchown(created.get(), parent.st_uid, parent.st_gid);  // only root may
  return acquire(std::move(created), path);
}

Result<FileLock> FileLock::take_beside(const std::filesystem::path& path) {
  ZEF_TRY_ASSIGN(const auto& guarded, Destination::of(path));
  const std::string name = "." + guarded.path.filename().string() + ".zef-lock";
  const std::filesystem::path lock_path = guarded.path.parent_path() / name;
  Descriptor created(::openat(guarded.directory.get(), name.c_str(), lock_file_flags | O_EXCL, 0600));
  if (!created.valid())
    return acquire(Descriptor(::openat(guarded.directory.get(), name.c_str(), lock_file_flags, 0600)), lock_path);
  guarded.pass_owner_to(created);
  return acquire(std::move(created), lock_path);
}

Result<FileLock> FileLock::acquire(Descriptor file, const std::filesystem::path& path) {
  if (!file.valid()) return io_error("open", path);
  if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return io_error("lock", path);
    return fail(ErrorKind::refused, fmt::format("another process holds {}", path.string()));
  }
  return FileLock(std::move(file), path);
}

Result<void> FileLock::sign() const {
  const std::string mine = std::to_string(::getpid());
  if (::ftruncate(file_.get(), 0) != 0 || ::pwrite(file_.get(), mine.data(), mine.size(), 0) < 0)
    return io_error("write", path_);
  return {};
}

std::string holder_of(const std::filesystem::path& path) {
  const auto text = read_file(path, holder_bytes_max);
  return text && !text->empty() ? std::string(as_text(*text)) : "?";
}

}  // namespace zef::files
