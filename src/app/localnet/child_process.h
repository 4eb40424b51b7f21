// One child process of this program: `zef <arguments>`, its standard output read here, its standard error in a log
// file.
//
// The child gets SIGKILL when this process ends (PR_SET_PDEATHSIG: the caller of spawn() must be the thread that
// lives as long as the process, the main thread), inherits no descriptor but the three, and is in a process group of
// its own, so that Ctrl-C reaches this process alone, which then stops its children in order. Only pids that spawn()
// returned and that were not reaped are signalled or waited for.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "files/descriptor.h"

namespace zef::localnet {

// The CPU time of a running process so far; 0 if there is no such process.
[[nodiscard]] std::uint64_t processor_us_of(pid_t process);

class ChildProcess {
 public:
  struct Ended {
    int exit_status = -1;  // -1: by a signal
    int signal = 0;
    std::uint64_t processor_us = 0;
  };

  // The child's environment is this process's with `settings` (NAME=VALUE), and without the variables that configure a
  // validator: those are meant for another one.
  [[nodiscard]] static Result<ChildProcess> spawn(const std::vector<std::string>& arguments,
                                                  const std::filesystem::path& log,
                                                  const std::vector<std::string>& settings = {},
                                                  const std::string& program = {});
  ChildProcess(ChildProcess&& other) noexcept;
  ChildProcess& operator=(ChildProcess&&) = delete;
  ~ChildProcess();  // kills (-9) and reaps what still runs

  [[nodiscard]] pid_t pid() const { return pid_; }
  void signal(int number) const;  // does nothing once the child is reaped
  // How the child exited, or nothing while it runs. Does not block, and may be repeated.
  [[nodiscard]] std::optional<Ended> reap();
  // The next whole line of its standard output, if it has written one.
  [[nodiscard]] std::optional<std::string> take_line();
  // The last line that it wrote to its log.
  [[nodiscard]] std::string last_words() const;
  [[nodiscard]] std::uint64_t processor_us() const { return processor_us_of(pid_); }

 private:
  ChildProcess(pid_t pid, files::Descriptor output, std::filesystem::path log, std::uint64_t log_from)
      : pid_(pid), output_(std::move(output)), log_(std::move(log)), log_from_(log_from) {}

  pid_t pid_;
  files::Descriptor output_;
  std::string buffer_;
  std::filesystem::path log_;
  std::uint64_t log_from_;
  std::optional<Ended> ended_;
};

}  // namespace zef::localnet
