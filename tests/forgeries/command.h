// Runs `zef audit` commands, and returns only what their user sees.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "codec/json.h"

namespace zef::forgeries {

struct Output {
  int status = 0;
  codec::Json json;  // null if the command printed anything else
};

class Commands {
 public:
  // Without a program the commands run in this process, as starting `zef` takes longer than a small audit.
  explicit Commands(std::string program) : program_(std::move(program)) {}

  Output run(const std::vector<std::string>& words);
  // Runs a command that prints JSON lines, in another process. Stops it once `wants_more` returns false for a line.
  // Returns the last line that it was given.
  Output watch(const std::vector<std::string>& words, const std::function<bool(const codec::Json&)>& wants_more);
  [[nodiscard]] std::uint64_t count() const { return count_; }
  // The last command line and its output.
  [[nodiscard]] const std::string& transcript() const { return transcript_; }

 private:
  std::vector<const char*> arguments_of(const std::vector<std::string>& words);

  std::string program_;
  std::uint64_t count_ = 0;
  std::string transcript_;
};

}  // namespace zef::forgeries
