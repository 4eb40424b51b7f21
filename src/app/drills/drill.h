// zef drill crash|move|scale|store-outage|flood|zombie: game days. A validator of a network of its own is under steady
// load while something is done to it; the report says what its clients saw (docs/operations.md, "Drills"). And
// epoch_drill.h.
#pragma once

#include "terminal/command.h"

namespace zef::drills {

void add_drill_commands(terminal::Program& program);

}  // namespace zef::drills
