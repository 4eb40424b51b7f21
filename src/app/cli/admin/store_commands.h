// `zef store ...`: whose an object store is, and where its validator publishes.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_store_commands(terminal::Program& program);

}  // namespace zef::cli
