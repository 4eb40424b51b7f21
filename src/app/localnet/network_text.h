// A local network for people and for programs: its validators, their addresses and processes.
#pragma once

#include <string>

#include "codec/json.h"
#include "localnet/local_network.h"

namespace zef::localnet {

[[nodiscard]] std::string network_table(const LocalNetwork& network);
[[nodiscard]] codec::Json network_json(const LocalNetwork& network);

}  // namespace zef::localnet
