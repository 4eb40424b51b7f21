// Finds evidence of equivocation (C5) in WAL slots. A history index does not refer to it, and garbage collection will
// delete those slots without an archive, so the upgrade moves it into books.
//
// Thread rule: one executor.
#pragma once

#include "ledger/checkpoints/checkpoint.h"

namespace zef::upgrade {

struct Evidence {
  protocol::Uid account;  // or instance
  std::uint64_t shard_epoch = 0;
  ledger::LogPosition at;
  Bytes record;
};

// Reads all slots that these sealed workers have left.
Task<Result<std::vector<Evidence>>> find_evidence(Executor& executor, store::ObjectStore& store,
                                                  std::vector<ledger::WorkerHead> sealed);

}  // namespace zef::upgrade
