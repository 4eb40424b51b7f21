// The outcome of a drill: what its clients observed, its own results and failed checks, and a timeline.
//
// Thread rule: the loop's thread.
#pragma once

#include <string>
#include <vector>

#include "base/executor.h"
#include "terminal/command.h"

namespace zef::demo {

struct DrillFindings {
  std::uint64_t acknowledged = 0;  // operations
  std::uint64_t lost = 0;          // acknowledged requests, or credits of such, that are not there
  std::uint64_t duplicated = 0;    // requests or credits that no client caused, or that are there twice
  std::uint64_t errors = 0;        // that clients saw: refusals and failed queries
  std::string first_error;
  Duration longest_gap{};  // the longest that a client waited for a response
  bool supply_ok = false;

  void add_wait(Duration wait) { longest_gap = std::max(longest_gap, wait); }
  void add_error(const std::string& what) {
    if (errors++ == 0) first_error = what;
  }
};

class DrillReport {
 public:
  DrillReport(const Clock& clock, bool as_json) : clock_(clock), as_json_(as_json) {}

  // Starts the timeline. Earlier notes are dropped.
  void begin() { began_ = clock_.now(); }
  // Adds an event to the timeline, and prints it on stderr unless the output is JSON.
  void note(const std::string& event);
  void add_failure(std::string failure) { failures_.push_back(std::move(failure)); }
  void must(bool holds, std::string failure) {
    if (!holds) add_failure(std::move(failure));
  }
  // Returns `failed` unless every check passed.
  [[nodiscard]] terminal::ExitCode print(const std::string& drill) const;

  DrillFindings found;
  codec::Json results = codec::Json::object();  // specific to the drill

 private:
  const Clock& clock_;
  bool as_json_;
  std::optional<MonotonicTime> began_;
  codec::Json timeline_ = codec::Json::array();
  std::vector<std::string> failures_;
};

}  // namespace zef::demo
