// zef drill epoch: a whole network under load gets new validators and new fees, and whoever has the keys of the old ones tries
// to pay with them (docs/operations.md, "Drills").
#pragma once

#include "terminal/command.h"

namespace zef::drills {

void add_epoch_drill(terminal::Program& program, CLI::App& group);

}  // namespace zef::drills
