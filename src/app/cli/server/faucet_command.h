// `zef faucet`: money of a test network for whoever asks (docs/faucet.md).
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_faucet_command(terminal::Program& program);

}  // namespace zef::cli
