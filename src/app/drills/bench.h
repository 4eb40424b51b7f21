// `zef bench`: confirmed transfers a second through a whole network of its own, with clients that each sign alone.
#pragma once

#include "terminal/command.h"

namespace zef::drills {

void add_bench_command(terminal::Program& program);

}  // namespace zef::drills
