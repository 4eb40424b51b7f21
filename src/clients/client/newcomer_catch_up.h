// Brings a validator that is to come into the committee all that has happened, so that nobody waits for that once it votes
// (docs/reference/epoch-rules.md). All accounts descend from those of the genesis, so the newcomer itself says which there are. It may end at
// any time: what the newcomer has, it keeps.
//
// Thread rule: the executor's thread. Driver and connection outlive it.
#pragma once

#include <string>
#include <vector>

#include "client/quorum_driver.h"

namespace zef::client {

struct CatchUpReport {
  std::uint64_t compared = 0;  // accounts
  std::uint64_t brought = 0;   // of them, those that lacked something
  struct Left {
    Uid account;
    std::string why;
  };
  std::vector<Left> left;
};

// Until the newcomer has each account as more than f of the committee had it when they were asked. `accounts_per_second` 0: as
// fast as it goes. unavailable: the newcomer does not answer.
[[nodiscard]] Task<Outcome<CatchUpReport>> catch_up_newcomer(QuorumDriver& quorum, ValidatorConnection& newcomer,
                                                             double accounts_per_second);

// Released names.
using LevelReport = CatchUpReport;
[[nodiscard]] inline auto bring_level(QuorumDriver& quorum, ValidatorConnection& newcomer, double accounts_per_second) {
  return catch_up_newcomer(quorum, newcomer, accounts_per_second);
}

}  // namespace zef::client
