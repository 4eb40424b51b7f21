// Trials on one real run: validator 0 publishes, honestly or not, and a user audits. A disagreement is an exception.
#pragma once

#include "mutator.h"
#include "user.h"

namespace zef::forgeries {

struct Tally {
  std::uint64_t forgeries = 0;
  std::uint64_t lies = 0;
  std::uint64_t lagging = 0;
  std::uint64_t honest_audits = 0;
  std::map<std::uint64_t, std::uint64_t> lies_by_age;  // at the first audit with status 1
  std::map<std::string, std::uint64_t> lies_by_rule;
};

class Trials {
 public:
  // The directory is emptied first. It keeps the files of the last trial.
  Trials(std::uint64_t seed, const std::filesystem::path& directory, Commands& commands, Tally& tally);

  // Audits each head of the real run.
  void run_honest(std::uint64_t seed);
  void run_forgery(std::uint64_t seed);
  // What the last trial did.
  [[nodiscard]] std::string description() const;

 private:
  void publish(const Publication& publication);
  void show_honest_heads(std::uint64_t count);
  [[nodiscard]] User::Options any_user(sim::SimRng& random) const;

  std::filesystem::path directory_;
  Commands& commands_;
  Tally& tally_;
  RealRun real_;
  Mutator mutator_;
  Oracle oracle_;
  std::vector<Source> sources_;  // by validator
  std::uint64_t honest_heads_ = 0;
  std::string what_;
};

}  // namespace zef::forgeries
