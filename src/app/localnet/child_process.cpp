#include "localnet/child_process.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <utility>

#include "files/files.h"

namespace zef::localnet {

namespace {

constexpr std::size_t line_bytes_max = 64U << 10;

std::unexpected<Error> io_error(std::string_view doing) {
  return fail(ErrorKind::io, fmt::format("cannot {}: {}", doing, std::strerror(errno)));
}

std::uint64_t microseconds(const timeval& time) {
  return static_cast<std::uint64_t>(time.tv_sec) * 1'000'000 + static_cast<std::uint64_t>(time.tv_usec);
}

std::vector<std::string> environment_with(const std::vector<std::string>& settings) {
  std::vector<std::string> all = settings;
  for (char* const* entry = environ; *entry != nullptr; ++entry) {
    const std::string_view variable = *entry, name = variable.substr(0, variable.find('=') + 1);
    const bool replaced = std::ranges::any_of(settings, [name](const std::string& it) { return it.starts_with(name); });
    if (!replaced && (!name.starts_with("ZEF_") || name == "ZEF_VERIFY=")) all.emplace_back(variable);
  }
  return all;
}

std::vector<char*> pointers_to(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

// In the child, after fork: only calls that are safe there.
[[noreturn]] void become(pid_t parent, const char* program, char* const* arguments, char* const* environment, int input,
                         int output, int log) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);  // it ended before the line above
  ::setpgid(0, 0);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  if (::dup2(input, STDIN_FILENO) < 0 || ::dup2(output, STDOUT_FILENO) < 0 || ::dup2(log, STDERR_FILENO) < 0)
    ::_exit(1);
  ::close_range(3, ~0U, 0);
  ::execve(program, arguments, environment);
  constexpr char failed[] = "zef: cannot execute the program of a child process\n";
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, failed, sizeof failed - 1);
  ::_exit(1);
}

}  // namespace

Result<ChildProcess> ChildProcess::spawn(const std::vector<std::string>& arguments, const std::filesystem::path& log,
                                         const std::vector<std::string>& settings, const std::string& program) {
  const files::Descriptor log_file(::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640));
  if (!log_file.valid()) return io_error("open " + log.string());
  struct stat status{};
  ::fstat(log_file.get(), &status);
  const files::Descriptor input(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  int pipe[2] = {-1, -1};
  if (!input.valid() || ::pipe2(pipe, O_CLOEXEC) != 0) return io_error("create a pipe for a child process");
  files::Descriptor output(pipe[0]);
  const files::Descriptor its_output(pipe[1]);

  std::vector<std::string> words = {"zef"};
  words.insert(words.end(), arguments.begin(), arguments.end());
  std::vector<std::string> variables = environment_with(settings);
  const std::vector<char*> pointers = pointers_to(words), environment = pointers_to(variables);

  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid == 0)
    become(parent, program.empty() ? "/proc/self/exe" : program.c_str(), pointers.data(), environment.data(),
           input.get(), its_output.get(), log_file.get());
  if (pid < 0) return io_error("start a child process");
  ::fcntl(output.get(), F_SETFL, O_NONBLOCK);
  return ChildProcess(pid, std::move(output), log, static_cast<std::uint64_t>(status.st_size));
}

ChildProcess::ChildProcess(ChildProcess&& other) noexcept
    : pid_(std::exchange(other.pid_, -1)),
      output_(std::move(other.output_)),
      buffer_(std::move(other.buffer_)),
      log_(std::move(other.log_)),
      log_from_(other.log_from_),
      ended_(other.ended_) {}

ChildProcess::~ChildProcess() {
  if (pid_ > 0) {
    ::kill(pid_, SIGKILL);
    while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
    }
  }
}

void ChildProcess::signal(int number) const {
  if (pid_ > 0) ::kill(pid_, number);
}

std::optional<ChildProcess::Ended> ChildProcess::reap() {
  if (pid_ <= 0) return ended_;
  int status = 0;
  rusage usage{};
  if (::wait4(pid_, &status, WNOHANG, &usage) != pid_) return std::nullopt;
  pid_ = -1;
  ended_ = Ended{.exit_status = WIFEXITED(status) ? WEXITSTATUS(status) : -1,
                 .signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0,
                 .processor_us = microseconds(usage.ru_utime) + microseconds(usage.ru_stime)};
  return ended_;
}

std::optional<std::string> ChildProcess::take_line() {
  char chunk[4096];
  while (output_.valid() && buffer_.size() < line_bytes_max) {
    const ssize_t got = ::read(output_.get(), chunk, sizeof chunk);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) break;
    buffer_.append(chunk, static_cast<std::size_t>(got));
  }
  const auto end = buffer_.find('\n');
  if (end == std::string::npos) return std::nullopt;
  std::string line = buffer_.substr(0, end);
  buffer_.erase(0, end + 1);
  return line;
}

std::string ChildProcess::last_words() const { return files::last_line(log_, log_from_); }

std::uint64_t processor_us_of(pid_t process) {
  clockid_t clock{};
  timespec time{};
  if (process <= 0 || ::clock_getcpuclockid(process, &clock) != 0 || ::clock_gettime(clock, &time) != 0) return 0;
  return static_cast<std::uint64_t>(time.tv_sec) * 1'000'000 + static_cast<std::uint64_t>(time.tv_nsec) / 1000;
}

}  // namespace zef::localnet
