// `zef drill`: injects failures into a local network under steady load, and reports what the clients observed
// (docs/operate/drills.md).
#pragma once

#include "terminal/command.h"

namespace zef::drills {

void add_drill_commands(terminal::Program& program);
// A whole network under load gets new validators and new fees, and a forger tries to pay with the retired keys.
void add_epoch_drill(terminal::Program& program, CLI::App& group);
// `zef validator` runs on a local stand-in for a platform that scales it to zero.
void add_hosted_drill(terminal::Program& program, CLI::App& group);

}  // namespace zef::drills
