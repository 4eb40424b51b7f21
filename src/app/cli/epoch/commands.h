// What operators do to change the committee and the fees of a network (docs/epochs.md): zef epoch.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_epoch_commands(terminal::Program& program);

}  // namespace zef::cli
