// Audits the sources of a conspiracy in random order, and checks the two rules of docs/reference/audit-rules.md: the order
// does not matter, and no honest key is charged. Every figure that is reported as proven must be real.
#pragma once

#include "command.h"
#include "conspiracy.h"

namespace zef::forgeries {

class ConspiracyTrial {
 public:
  ConspiracyTrial(const CommitteeRun& real, std::uint64_t seed, std::filesystem::path directory, Commands& commands);

  // Returns the exit status. A disagreement is an exception.
  int run();
  [[nodiscard]] std::string description() const;

 private:
  [[nodiscard]] std::vector<std::string> with_sources(std::vector<std::string> words, std::vector<std::string> sources);
  int audit_in_two_orders(const std::vector<std::string>& words);
  int audit_resumed();
  int audit_watched();
  int audit_exported();
  void check_report(const codec::Json& report, bool is_final) const;
  void check_balance(const codec::Json& proof) const;

  const CommitteeRun& real_;
  std::filesystem::path directory_;
  Commands& commands_;
  sim::SimRng random_;
  Conspiracy conspiracy_;
  std::vector<std::string> sources_;
  bool names_all_honest_ = true;
  std::string_view command_;
};

}  // namespace zef::forgeries
