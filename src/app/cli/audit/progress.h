// How far an audit is, on stderr: on a terminal a bar that moves, with rate and time left; elsewhere a line now and
// then. Says nothing about what takes less than a second.
//
// Thread rule: the main thread.
#pragma once

#include <optional>
#include <string>

#include "base/executor.h"

namespace zef::cli {

// "alpha  [#####---------------]  25 %  12 MB/s  0:40 left"
[[nodiscard]] std::string progress_line(const std::string& what, std::uint64_t done, std::uint64_t total,
                                        double seconds);

class AuditProgress {
 public:
  AuditProgress(const Clock& clock, std::string what);
  ~AuditProgress();  // clears the bar
  AuditProgress(const AuditProgress&) = delete;
  AuditProgress& operator=(const AuditProgress&) = delete;
  void update(std::uint64_t done, std::uint64_t total);  // bytes

 private:
  const Clock& clock_;
  std::string what_;
  MonotonicTime began_;
  std::optional<MonotonicTime> shown_;
  bool terminal_;
};

}  // namespace zef::cli
