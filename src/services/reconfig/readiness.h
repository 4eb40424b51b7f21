// Whether the validators of a proposed epoch are there: each is asked at its address, before anybody adopts the proposal.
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
  std::uint64_t executed = 0;  // operations, as it says
};

// Of all seats with weight, in their order; some seconds at most. `newest`: the epoch before the proposed one.
[[nodiscard]] Task<std::vector<SeatReadiness>> ask_if_ready(Executor& executor, net::Transport& transport,
                                                            const protocol::Network& newest, protocol::NewEpoch next);
// Whether those of the seats that are ready can confirm a payment on their own.
[[nodiscard]] bool has_ready_quorum(const std::vector<SeatReadiness>& seats);

}  // namespace zef::reconfig
