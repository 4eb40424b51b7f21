// The wrappers behind FileCallHook. src/CMakeLists.txt lists the same calls for the linker.

#include "store/testing/file_calls.h"

#include <dirent.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdarg>

#include "base/testing/temp_directory.h"
#include "files/descriptor.h"

namespace zef::store::testing {
namespace {

using CallKind = FileCall::Kind;

bool call_fails(const FileCall& call, std::size_t* size = nullptr) {
  const int before = errno;
  const int verdict = FileCallHook::verdict_on(call);
  if (verdict == short_write && size != nullptr) *size = (*size + 1) / 2;
  errno = verdict > 0 ? verdict : before;
  return verdict > 0;
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming, bugprone-macro-parentheses): the linker's names, and parameter lists
#define ZEF_WRAP(Type, failure, name, kind, parameters, arguments) \
  Type __real_##name parameters;                                   \
  Type __wrap_##name parameters { return call_fails({#name, CallKind::kind}) ? failure : __real_##name arguments; }
#define ZEF_WRAP_SYNC(name)                                   \
  int __real_##name(int fd);                                  \
  int __wrap_##name(int fd) {                                 \
    if (!FileCallHook::is_active()) return __real_##name(fd); \
    return call_fails({#name, CallKind::sync, fd}) ? -1 : 0;  \
  }

extern "C" {
ZEF_WRAP(int, -1, fstat, read, (int fd, struct stat* out), (fd, out))
ZEF_WRAP(int, -1, fstatat, read, (int at, const char* path, struct stat* out, int flags), (at, path, out, flags))
ZEF_WRAP(int, -1, statx, read, (int at, const char* path, int flags, unsigned mask, struct statx* out),
         (at, path, flags, mask, out))
ZEF_WRAP(ssize_t, -1, pread, read, (int fd, void* out, size_t size, off_t offset), (fd, out, size, offset))
ZEF_WRAP(DIR*, nullptr, fdopendir, read, (int fd), (fd))
ZEF_WRAP(dirent*, nullptr, readdir, read, (DIR * directory), (directory))
ZEF_WRAP(int, -1, flock, lock, (int fd, int mode), (fd, mode))
ZEF_WRAP(int, -1, fchmod, change, (int fd, mode_t mode), (fd, mode))
ZEF_WRAP(int, -1, mkdirat, create, (int at, const char* path, mode_t mode), (at, path, mode))
ZEF_WRAP(int, -1, unlinkat, change, (int at, const char* path, int flags), (at, path, flags))
ZEF_WRAP(int, -1, renameat, change, (int at, const char* path, int to, const char* name), (at, path, to, name))
ZEF_WRAP(int, -1, linkat, change, (int at, const char* path, int to, const char* name, int flags),
         (at, path, to, name, flags))
ZEF_WRAP_SYNC(fsync)
ZEF_WRAP_SYNC(fdatasync)

int __real_openat(int at, const char* path, int flags, ...);
int __wrap_openat(int at, const char* path, int flags, ...) {
  const bool creates = (flags & O_CREAT) != 0;
  va_list rest;
  va_start(rest, flags);
  const mode_t mode = creates ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  return call_fails({"openat", creates ? CallKind::create : CallKind::read}) ? -1
                                                                             : __real_openat(at, path, flags, mode);
}

ssize_t __real_pwrite(int fd, const void* bytes, size_t size, off_t offset);
ssize_t __wrap_pwrite(int fd, const void* bytes, size_t size, off_t offset) {
  if (call_fails({"pwrite", CallKind::write, fd, static_cast<std::uint64_t>(offset), size}, &size)) return -1;
  return __real_pwrite(fd, bytes, size, offset);
}

ssize_t __real_write(int fd, const void* bytes, size_t size);
ssize_t __wrap_write(int fd, const void* bytes, size_t size) {
  const off_t offset = FileCallHook::is_active() ? ::lseek(fd, 0, SEEK_CUR) : -1;  // pipes have none
  if (offset >= 0 && call_fails({"write", CallKind::write, fd, static_cast<std::uint64_t>(offset), size}, &size))
    return -1;
  return __real_write(fd, bytes, size);
}
}
#undef ZEF_WRAP
#undef ZEF_WRAP_SYNC
// NOLINTEND(readability-identifier-naming, bugprone-macro-parentheses)

TEST(FileCalls, a_hook_shortens_and_fails_the_writes_of_a_library) {
  const zef::testing::TempDirectory directory;
  const files::Descriptor file(::open((directory / "file").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  const FileCallHook hook([](const FileCall& call) { return call.offset == 0 ? short_write : ENOSPC; });
  EXPECT_FALSE(write_all(file, as_bytes("four")));
  EXPECT_EQ(errno, ENOSPC);
  EXPECT_EQ(std::filesystem::file_size(directory / "file"), 2U);
}

}  // namespace zef::store::testing
