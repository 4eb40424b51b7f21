// What a drill tells: what its clients saw, what it found besides, when what happened, and whether all is as it must be.
//
// Thread rule: the loop's thread.
#pragma once

#include <string>
#include <vector>

#include "base/executor.h"
#include "terminal/command.h"

namespace zef::drills {

struct DrillFindings {
  std::uint64_t acknowledged = 0;  // operations
  std::uint64_t lost = 0;          // acknowledged requests, or credits of such, that are not there
  std::uint64_t duplicated = 0;    // requests or credits that nobody caused, or that are there twice
  std::uint64_t errors = 0;        // that clients saw: refusals and unanswered questions
  std::string first_error;
  Duration longest_gap{};  // the longest that a client waited for an answer
  bool supply_ok = false;

  void add_error(const std::string& what) {
    if (errors++ == 0) first_error = what;
  }
};

// What a drill found besides what all have: for the report, and whether it is as it must be.
struct DrillResult {
  codec::Json results = codec::Json::object();
  std::vector<std::string> wrong;
};
void must(DrillResult& result, bool holds, std::string what);

struct DrillEvent {
  double at = 0;  // seconds since the load began
  std::string what;
};

// What is noted before it begins is not told.
class Timeline {
 public:
  Timeline(const Executor& executor, bool silent) : executor_(executor), silent_(silent) {}
  void begin() { began_ = executor_.now(); }
  void note(std::string what);  // on stderr too, unless it is silent
  [[nodiscard]] const std::vector<DrillEvent>& events() const { return events_; }

 private:
  const Executor& executor_;
  bool silent_;
  MonotonicTime began_{};
  std::vector<DrillEvent> events_;
};

struct DrillReport {
  DrillFindings found;
  DrillResult result;
  std::vector<DrillEvent> timeline;
};
// Prints the report; failed unless every check passed.
[[nodiscard]] terminal::ExitCode print_report(const std::string& drill, const DrillReport& report, bool as_json);

}  // namespace zef::drills
