// `zef signer`: holds a validator's key, and signs for its workers (docs/signer.md).
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_signer_command(terminal::Program& program);

}  // namespace zef::cli
