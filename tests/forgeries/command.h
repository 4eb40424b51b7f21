// Runs `zef audit` commands, and returns only what their user sees.
#pragma once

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
  [[nodiscard]] std::uint64_t count() const { return count_; }
  // The last command line and its output.
  [[nodiscard]] const std::string& transcript() const { return transcript_; }

 private:
  std::string program_;
  std::uint64_t count_ = 0;
  std::string transcript_;
};

}  // namespace zef::forgeries
