// Keeps a process that could never serve from sealing the running worker of its name (docs/internals/storage.md#the-shard-map,
// "Takeover"). This protects availability only: sealing is always safe.
//
// Thread rule: one executor.
#pragma once

#include <functional>

#include "ledger/identity/store_identity.h"
#include "ledger/ownership/takeover.h"
#include "net/transport.h"

namespace zef::worker {

// All must outlive the check.
struct Successor {
  Executor& executor;
  net::Transport& client_transport;
  net::Transport& internal_transport;
  std::function<Task<Result<void>>()> test_signature;
  Duration wait;  // for the running worker's first response
};

// Succeeds if `running` does not respond as a worker of this validator. Otherwise the worker `self`, which listens and
// has a head, must show that the running one accepts its certificate, that its advertised addresses lead to it, and
// that it can sign. Errors: refused.
Task<Result<void>> check_succession(Successor successor, ledger::StoreIdentity validator, ledger::WorkerIdentity self,
                                    ledger::WorkerHead running);

}  // namespace zef::worker
