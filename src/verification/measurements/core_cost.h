// What one transfer costs one worker, in this process, on one core.
//
// The measurement runs from encoded orders and certificates to encoded responses. It includes decoding, verification,
// the shards, a WAL in memory, signing and the delivery of effects. Every client signs alone, and the other validators
// sign their votes in batches. The reference, one libsodium verification, is measured before and after each round, so
// that a drift in the machine's speed does not distort the ratio.
#pragma once

#include "base/result.h"
#include "demo/results.h"

namespace zef::measurements {

using namespace demo;

struct CoreBenchOptions {
  std::size_t accounts = 2048;          // each makes `rounds` transfers
  std::size_t rounds = 6;               // the first warms up and is not counted
  std::size_t vote_batch = 64;          // leaves in each batch signature of the other validators
  std::size_t tick_size = 128;          // messages in one tick of the worker
  std::size_t idle_accounts = 200'000;  // for the memory of an account that does nothing
  bool signer = false;                  // the worker's key is in a process of its own, whose time counts too
};

// Times and ratios are medians over the rounds; the times by stage come from one further round.
// Fails if anything was refused, or the supply is not exact in the end.
[[nodiscard]] Result<ResultRow> run_core_bench(const CoreBenchOptions& options);

}  // namespace zef::measurements
