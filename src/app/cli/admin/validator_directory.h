// What `zef validator init`, `join` and `recover` share.
#pragma once

#include "setup/validator_directory.h"

namespace zef::cli {

// Opens the directory with this program's flags and this process's environment.
[[nodiscard]] Result<setup::ValidatorDirectory> open_validator_directory(const std::filesystem::path& path);
// The advice that ends a set-up.
[[nodiscard]] std::string how_to_start(const setup::ValidatorDirectory& directory);
// `text` as one word of a shell command.
[[nodiscard]] std::string shell_word(const std::string& text);

}  // namespace zef::cli
