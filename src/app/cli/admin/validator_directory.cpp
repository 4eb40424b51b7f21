#include "cli/admin/validator_directory.h"

#include <algorithm>
#include <cctype>

#include "cli/program.h"

namespace zef::cli {

using namespace setup;
using namespace terminal;

Result<ValidatorDirectory> open_validator_directory(const std::filesystem::path& path) {
  Program program;
  add_commands(program);
  return ValidatorDirectory::open(path, program.app);
}

std::string how_to_start(const ValidatorDirectory& directory) {
  const std::string config = visible(shell_word(directory.config_path()));
  if (directory.setting("signer").empty()) return "start it with: zef validator --config " + config;
  return fmt::format("start it with: zef signer --config {0}, and then: zef validator --config {0}", config);
}

std::string shell_word(const std::string& text) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("/._-").contains(static_cast<char>(c));
  };
  if (std::ranges::all_of(text, is_plain)) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? "'\\''" : std::string(1, c);
  return word + "'";
}

}  // namespace zef::cli
