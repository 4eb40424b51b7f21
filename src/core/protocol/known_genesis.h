// A genesis that was checked before. Its NetworkId tells: whoever checked it wrote the id down, and any other genesis
// has another one.
#pragma once

#include "protocol/genesis.h"

namespace zef::protocol {

// As check_genesis, but for the keys of the accounts, which take nearly all of its time.
[[nodiscard]] std::expected<void, std::string> check_known_genesis(const Genesis& genesis);

}  // namespace zef::protocol
