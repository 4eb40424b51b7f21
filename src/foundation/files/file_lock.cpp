#include "files/file_lock.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/file.h>

#include <cerrno>

#include "files/files.h"

namespace zef::files {
namespace {

constexpr std::uint64_t holder_bytes_max = 31;

}  // namespace

Result<FileLock> FileLock::take(const std::filesystem::path& path) {
  Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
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
