// The genesis of a simulated network, the committees that it will have, and all keys. Values only.
#pragma once

#include <deque>
#include <vector>

#include "crypto/keys.h"
#include "protocol/genesis.h"
#include "sim/random.h"
#include "sim/user.h"

namespace zef::sim {

struct PlannedSeat {
  std::size_t validator = 0;  // index among all validators
  std::uint64_t weight = 0;
};

struct SimGenesis {
  protocol::Genesis genesis;
  // Of all validators: those of the genesis, and then those that come in later.
  std::deque<crypto::SigningKey> validator_keys;
  std::vector<bool> byzantine;       // at most f of the weight of each committee
  std::vector<std::size_t> indexes;  // its eventual committee index
  // The planned committee of each epoch, from the genesis on.
  std::vector<std::vector<PlannedSeat>> committees;
  std::vector<KeySeed> account_seeds;  // by genesis index
};

enum class Byzantine { none, up_to_f, beyond_f };

// Accounts: most are rich, some have hardly enough for a fee.
[[nodiscard]] SimGenesis make_genesis(SimRng& rng, std::size_t validators, std::size_t accounts, Byzantine byzantine);
// One to three more committees: validators are replaced, join and leave.
void plan_committees(SimRng& rng, SimGenesis& made, Byzantine byzantine);

}  // namespace zef::sim
