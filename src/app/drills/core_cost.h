// What one transfer costs one worker, in this process, on one core.
//
// Bytes in to bytes out: the encoded order and the encoded certificate of every transfer go in, encoded answers come
// out; between them everything a worker does (decode, verify, shard, log to a memory store, sign, deliver effects).
// Every client signs alone; the votes of certificates come in batches of the other validators' ticks. The yardstick,
// one libsodium verification, is measured in the same run, in turns with it, so that a machine whose speed drifts does
// not bend the ratio.
#pragma once

#include "base/result.h"
#include "drills/results.h"

namespace zef::drills {

struct CoreBenchOptions {
  std::size_t accounts = 2048;          // each makes `rounds` transfers
  std::size_t rounds = 6;               // the first warms up and is not counted
  std::size_t vote_batch = 64;          // leaves in each batch signature of the other validators
  std::size_t tick_size = 128;          // messages in one turn of the worker
  std::size_t idle_accounts = 200'000;  // for the memory of an account that does nothing
  bool signer = false;                  // the worker's key is in a process of its own, whose time counts too
};

// Times and ratios are medians over the rounds; the times by stage come from one further round.
// Fails if anything was refused, or the supply is not exact in the end.
[[nodiscard]] Result<ResultRow> run_core_bench(const CoreBenchOptions& options);

}  // namespace zef::drills
