// Shard placement: plans failovers and the next few moves from the map, the reports and the moves in progress
// (docs/operate/scaling.md). The caller repeats this as moves finish, until the plan is empty.
//
// Priorities: failover (heaviest shard first, to the least loaded worker), draining, then rebalancing. Rebalancing
// prefers the moves that remove the most imbalance per byte. Each lowers the sum of load^2 / cores, so it terminates.
// The gap between `imbalance` and `aim` keeps small swings in load from moving shards.
//
// A shard that alone exceeds a worker's share is *hot*. Its worker carries as little else as possible, and the other
// workers are balanced among themselves.
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <vector>

#include "controller/reports.h"

namespace zef::controller {

struct PlacementOptions {
  std::size_t moves_per_worker = 2;  // concurrent, as source or recipient
  // Per failed worker. Each reads its whole WAL, so more would slow the failover; moves spread the load later.
  std::size_t new_owners_max = 4;
  double imbalance = 1.25;  // highest load / mean, beyond which shards move ...
  double aim = 1.10;        // ... until the ratio falls to this, within one plan
  // While a worker has less than this fraction of its share, all workers above their share give up shards. 0: a new
  // worker gets nothing while the others are within `imbalance`.
  double starved_below = 0;
  // Added to each shard's measured load. It spreads an idle validator's shards, and accounts for timers and
  // checkpoints.
  double shard_weight = 0.0001;
  // The fixed cost of a move, expressed in bytes: two sequential writes and a brief delay for clients.
  std::uint64_t move_bytes = 1U << 20;
  // The extra load that a hot shard's worker may carry, as a fraction of the mean.
  double beside_hot = 0.05;
};

struct PlacedWorker {
  WorkerId worker;
  double cores = 1;
  bool takes = true;    // alive and not draining, so it may receive shards
  bool leaves = false;  // draining
  bool dead = false;    // its shards need a failover
};

struct PlacedShard {
  ShardId shard;
  WorkerId owner;  // zeros or an unlisted worker: the shard needs a failover
  double load = 0;
  std::uint64_t bytes = 0;
};

struct Move {
  ShardId shard;
  WorkerId from;
  WorkerId to;
  friend bool operator==(const Move&, const Move&) = default;
};

// Reassigns shards of a failed worker, or unowned ones (`victim` is zeros), to the worker `by`. A victim is sealed
// once, so one plan reassigns all its shards.
struct Failover {
  WorkerId victim;
  WorkerId by;
  std::vector<ShardId> shards;
};

struct Plan {
  std::vector<Failover> failovers;
  std::vector<Move> moves;  // new ones only
};

[[nodiscard]] Plan place(const PlacementOptions& options, const std::vector<PlacedWorker>& workers,
                         const std::vector<PlacedShard>& shards, const std::vector<Move>& under_way);

}  // namespace zef::controller
