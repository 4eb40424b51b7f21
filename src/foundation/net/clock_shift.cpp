#include "net/clock_shift.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>

#include "files/descriptor.h"
#include "files/files.h"
#include "net/loop_impl.h"

namespace zef::net {

struct ClockShift::Offsets {
  std::atomic<std::int64_t> monotonic_ns, wall_ns;
};

Result<std::unique_ptr<ClockShift>> ClockShift::create(const std::filesystem::path& path) {
  ZEF_TRY(files::write_file(path, Bytes(sizeof(Offsets))));
  return open(path);
}

Result<std::unique_ptr<ClockShift>> ClockShift::open(const std::filesystem::path& path) {
  const auto failed = [&path] {
    return fail(errno == ENOENT ? ErrorKind::not_found : ErrorKind::io,
                fmt::format("cannot open {}: {}", path.string(), std::strerror(errno)));
  };
  const files::Descriptor file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  struct stat status{};
  if (!file.valid() || ::fstat(file.get(), &status) != 0) return failed();
  if (status.st_size != sizeof(Offsets))
    return fail(ErrorKind::invalid_input, path.string() + " was not written by a drill");
  void* const mapped = ::mmap(nullptr, sizeof(Offsets), PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  if (mapped == MAP_FAILED) return failed();
  return std::unique_ptr<ClockShift>(new ClockShift(static_cast<Offsets*>(mapped)));
}

ClockShift::~ClockShift() { ::munmap(offsets_, sizeof(Offsets)); }

void ClockShift::add(Duration monotonic, Duration wall) {
  offsets_->monotonic_ns += monotonic.count();
  offsets_->wall_ns += wall.count();
}

MonotonicTime ClockShift::now() {
  const MonotonicTime real = std::chrono::steady_clock::now();  // first: the process may be frozen after this line
  latest_ = std::max(latest_, real + Duration(offsets_->monotonic_ns.load()));
  return latest_;
}

WallTime ClockShift::wall_now() const { return std::chrono::system_clock::now() + Duration(offsets_->wall_ns.load()); }

void shift_clocks(Loop& loop, std::unique_ptr<ClockShift> shift) { loop.impl().shift = std::move(shift); }

}  // namespace zef::net
