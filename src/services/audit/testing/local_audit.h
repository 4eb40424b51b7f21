// An audit of two buckets in memory, for tests.
#pragma once

#include <cstdlib>
#include <string>

#include "audit/auditor.h"
#include "base/testing/manual_executor.h"
#include "protocol/testing/fixture.h"
#include "store/memory_store.h"

namespace zef::audit::testing {

// How many seeds a test tries: ZEF_AUDIT_SEEDS, or as many as there is time for in every run.
inline std::uint64_t seeds_or(std::uint64_t usual) {
  const char* wanted = std::getenv("ZEF_AUDIT_SEEDS");
  return wanted == nullptr ? usual : std::strtoull(wanted, nullptr, 10);
}

struct LocalAudit {
  LocalAudit(const protocol::testing::TestNetwork& net, std::shared_ptr<store::MemoryState> certified_state,
             std::shared_ptr<store::MemoryState> states_state, Auditor::Options options = {})
      : certified(store::make_memory_store(executor, std::move(certified_state))),
        states(store::make_memory_store(executor, std::move(states_state))),
        auditor({.executor = executor,
                 .genesis = net.genesis(),
                 .network = net.network(),
                 .certified = *certified,
                 .states = *states},
                std::move(options)) {}

  Result<void> advance() { return executor.run_until(auditor.advance()); }
  // One line for each fault.
  [[nodiscard]] std::string faults() const {
    std::string text;
    for (const Fault& fault : auditor.faults())
      text += fault.rule + " " + fault.file + " " + fault.account + ": " + fault.what + "\n";
    return text;
  }

  zef::testing::ManualExecutor executor;
  std::unique_ptr<store::ObjectStore> certified;
  std::unique_ptr<store::ObjectStore> states;
  Auditor auditor;
};

}  // namespace zef::audit::testing
