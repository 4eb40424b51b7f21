#include "controller/process_driver.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "base/text.h"
#include "files/descriptor.h"
#include "files/files.h"

namespace zef::controller {
namespace {

constexpr int count_max = 1024;

std::unexpected<Error> io_error(const std::filesystem::path& file, const char* what) {
  return fail(ErrorKind::io, fmt::format("{}: cannot {}: {}", file.string(), what, std::strerror(errno)));
}

// Held while a number is read and another one written, against other controllers.
Result<files::Descriptor> lock(const std::filesystem::path& file) {
  const std::string path = file.string() + ".lock";
  files::Descriptor fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (fd.get() < 0) return io_error(path, "open the file");
  if (::flock(fd.get(), LOCK_EX) != 0) return io_error(path, "lock the file");
  return fd;
}

}  // namespace

Result<int> read_worker_count(const std::filesystem::path& file) {
  std::ifstream in(file);
  if (!in) return io_error(file, "read the file");
  std::string text;
  std::getline(in, text);
  const int count = parse_integer<int>(text).value_or(0);
  if (count < 1 || count > count_max)
    return fail(ErrorKind::corrupt,
                fmt::format("{}: contains \"{}\", but must contain a number of workers from 1 to {}", file.string(),
                            text, count_max));
  return count;
}

Result<void> write_worker_count(const std::filesystem::path& file, int count) {
  return files::write_file(file, as_bytes(fmt::format("{}\n", count)));
}

Task<Result<int>> ProcessDriver::current() { co_return read_worker_count(file_); }

Task<Result<void>> ProcessDriver::set(int count) {
  ZEF_CO_TRY_ASSIGN([[maybe_unused]] const auto& held, lock(file_));
  ZEF_CO_TRY_ASSIGN(const auto& now, read_worker_count(file_));
  if (count < now)
    co_return fail(ErrorKind::refused,
                   fmt::format("{} workers are running; the number can be reduced only by retiring a worker", now));
  if (count == now) co_return Result<void>{};
  co_return write_worker_count(file_, count);
}

Task<Result<void>> ProcessDriver::retire(std::string worker) {
  ZEF_CO_TRY_ASSIGN([[maybe_unused]] const auto& held, lock(file_));
  ZEF_CO_TRY_ASSIGN(const auto& now, read_worker_count(file_));
  if (now < 2 || ordinal_of(worker) != now - 1)
    co_return fail(ErrorKind::refused,
                   fmt::format("cannot retire {}: it is not the last of the {} workers", worker, now));
  co_return write_worker_count(file_, now - 1);
}

}  // namespace zef::controller
