// Prepares a validator that has a seat in a proposed epoch, but not yet in the committee.
//
// Thread rule: the executor's thread. The driver and the transport outlive the tasks.
#pragma once

#include "migration/newcomer_catch_up.h"
#include "protocol/epochs.h"

namespace zef::reconfig {

// The newest epoch with the proposed committee, against which a newcomer's responses verify.
[[nodiscard]] protocol::Network with_seats(const protocol::Network& newest, const protocol::NewEpoch& next);

// migration::catch_up_newcomer() for the seat at `index`.
[[nodiscard]] Task<client::Outcome<migration::CatchUpReport>> catch_up(
    client::QuorumDriver& quorum, net::Transport& transport, protocol::NewEpoch next, protocol::ValidatorIndex index,
    migration::CatchUpOptions options, migration::CatchUpProgress progress);

// Sends all known epochs to the seat at `index`, which announcements do not reach. Returns whether it responded.
[[nodiscard]] Task<bool> show_epochs(client::QuorumDriver& quorum, net::Transport& transport, protocol::NewEpoch next,
                                     protocol::ValidatorIndex index);

}  // namespace zef::reconfig
