// What signs for the worker of `zef worker` or `zef validator`: the validator's key, or a signer that holds it.
//
// Thread rule: the loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "daemon/process.h"
#include "daemon/startup.h"
#include "daemon/validator_key.h"
#include "ledger/objects/objects.h"

namespace zef::daemon {

struct WorkerKeyFlags {
  KeyFlags own;
  std::string signer;

  void add_to(CLI::App& app);
  [[nodiscard]] bool is_in_memory() const { return signer.empty() && own.is_file(); }
  // Validates the flags, and returns KeyFlags::read_secret(). A dry run tests the key's files instead.
  [[nodiscard]] Result<KeyFlags::Secret> prepare(const Startup& startup, const protocol::Genesis& genesis,
                                                 bool newcomer) const;
  // A signer needs `process.internal`, and signs on behalf of `worker`. `waits`: retry an outage without a limit.
  [[nodiscard]] Result<std::unique_ptr<crypto::Signer>> open(ServerProcess& process, KeyFlags::Secret secret,
                                                             bool waits,
                                                             std::function<ledger::WorkerId()> worker) const;
};

}  // namespace zef::daemon
