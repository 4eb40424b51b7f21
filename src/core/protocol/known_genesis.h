// A cheaper check for a genesis that was fully checked before, as shown by a recorded NetworkId.
#pragma once

#include "protocol/genesis.h"

namespace zef::protocol {

// As check_genesis, but for the keys of the accounts, which take nearly all of its time.
[[nodiscard]] std::expected<void, std::string> check_known_genesis(const Genesis& genesis);

}  // namespace zef::protocol
