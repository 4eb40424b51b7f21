// A transport for sweeps. A sweep asks every validator about each of the 1,024 shards, and most shards of a simulated
// network have no account. This answers the queries about those shards itself, which saves many frames in a run with epochs.
//
// Thread rule: the simulation's thread.
#pragma once

#include <functional>
#include <memory>

#include "net/transport.h"
#include "protocol/types.h"

namespace zef::sim {

// `has_accounts`: whether any validator may have an open account in the shard. The executor outlives the result.
[[nodiscard]] std::unique_ptr<net::Transport> skip_empty_shards(std::unique_ptr<net::Transport> transport,
                                                                Executor& executor,
                                                                std::function<bool(protocol::ShardId)> has_accounts);

}  // namespace zef::sim
