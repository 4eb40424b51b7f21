// A user who audits validator 0 repeatedly with one command, and holds each result against the oracle.
#pragma once

#include "command.h"
#include "oracle.h"

namespace zef::forgeries {

inline constexpr std::uint64_t proven_age_max = 4;
inline constexpr std::uint64_t replay_age_max = 60;

enum class Mode : std::uint8_t { fresh, resumed, account, exported, mirrored };

class User {
 public:
  struct Options {
    Mode mode = Mode::fresh;
    std::vector<std::string> sources;  // validator 0, then honest validators that have all history
    std::filesystem::path genesis;
    std::filesystem::path directory;  // for its own files; emptied first
    bool sees_every_head = false;
  };
  User(const RealRun& real, const Oracle& oracle, Commands& commands, Options options);

  // The account that Mode::account asks for.
  void choose(const Uid& account);
  // From now on validator 0 may be accused. `head` is its first dishonest one.
  void distrust(std::uint64_t head) { forged_ = head; }
  // The lie in that head, if it is one that this command judges.
  [[nodiscard]] std::string lie() const;

  // Returns the rule of the first fault, if the status is 1. Throws if the oracle disagrees.
  std::optional<std::string> audit();
  [[nodiscard]] bool was_clean() const { return was_clean_; }  // the last audit

 private:
  Output run(std::vector<std::string> words, const std::string& source);
  std::optional<std::string> audit_mirror();
  std::optional<std::string> audit_export();
  std::optional<std::string> judge(const Output& output);
  [[nodiscard]] bool has_peers() const { return options_.sources.size() > 1; }
  [[nodiscard]] Cut expected_ledger() const;
  [[nodiscard]] std::string fault_due() const;
  [[nodiscard]] bool must_be_clean(const Cut& ledger) const;
  void check_proven(const codec::Json& report, int status, const Cut& ledger) const;
  void check_sources(const Output& output, const Cut& ledger) const;

  const RealRun& real_;
  const Oracle& oracle_;
  Commands& commands_;
  Options options_;
  Scope scope_;
  std::uint64_t resumptions_ = 0;
  std::optional<std::uint64_t> forged_;
  bool was_clean_ = false;
};

}  // namespace zef::forgeries
