// What one transfer costs one worker, in this process, on one core.
//
// Bytes in to bytes out: the encoded order and the encoded certificate of every transfer go in, encoded answers come
// out; between them everything a worker does (decode, verify, shard, log to a memory store, sign, deliver effects).
// Every client signs alone; the votes of certificates come in batches of the other validators' ticks. The yardstick,
// one libsodium verification, is measured in the same run, in turns with it, so that a machine whose speed drifts does
// not bend the ratio.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"

namespace zef::drills {

struct CoreBenchOptions {
  std::size_t accounts = 2048;          // each makes `rounds` transfers
  std::size_t rounds = 6;               // the first warms up and is not counted
  std::size_t vote_batch = 64;          // leaves in each batch signature of the other validators
  std::size_t tick_size = 128;          // messages in one turn of the worker
  std::size_t idle_accounts = 200'000;  // for the memory of an account that does nothing
  bool signer = false;                  // the worker's key is in a process of its own, whose time counts too
};

struct CoreBenchResult {
  std::uint64_t transfers = 0;
  double cpu_us_per_transfer = 0;                   // median over rounds
  double signer_us_per_transfer = 0;                // of it, in the processes of the signer; median
  double libsodium_verify_us = 0;                   // median
  double verify_many_us = 0;                        // median; one of 64 that are verified together
  double libsodium_verifications_per_transfer = 0;  // median of the rounds' ratios
  double log_bytes_per_transfer = 0;
  double bytes_per_account = 0;
  std::size_t vote_batch = 0;
  std::vector<std::pair<std::string, double>> stages_us;  // a transfer, in the order of a turn, from one round more
};

// Fails if anything was refused, or the supply is not exact in the end.
[[nodiscard]] Result<CoreBenchResult> run_core_bench(const CoreBenchOptions& options);

}  // namespace zef::drills
