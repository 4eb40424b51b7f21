// Checks, before a proposal is adopted, that each of its validators responds at its address.
//
// Thread rule: the executor's thread.
#pragma once

#include <string>
#include <vector>

#include "base/task.h"
#include "net/transport.h"
#include "protocol/epochs.h"

namespace zef::reconfig {

struct SeatReadiness {
  protocol::Seat seat;
  std::string error;           // empty: it is ready
  std::uint64_t executed = 0;  // operations, as reported
  bool is_new = false;         // its key has no vote in the newest epoch
  bool level = false;          // of a new key: its healer has caught up
};

// Of all seats with weight, in their order; some seconds at most. `newest`: the epoch before the proposed one.
[[nodiscard]] Task<std::vector<SeatReadiness>> ask_if_ready(Executor& executor, net::Transport& transport,
                                                            const protocol::Network& newest, protocol::NewEpoch next);
// Whether those of the seats that are ready can confirm a payment on their own.
[[nodiscard]] bool has_ready_quorum(const std::vector<SeatReadiness>& seats);

}  // namespace zef::reconfig
