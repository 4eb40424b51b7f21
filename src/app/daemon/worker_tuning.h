// The settings of a worker, in `zef worker` and in `zef validator`.
#pragma once

#include <optional>

#include "daemon/process.h"
#include "worker/worker.h"

namespace zef::daemon {

// The flags that tune a worker.
struct WorkerTuning {
  worker::WorkerOptions options;  // those that flags set directly
  std::uint64_t checkpoint_log_mib = 256;
  std::optional<std::uint64_t> checkpoint_log_slots;
  std::uint64_t account_memory_mib = 512;
  std::uint64_t table_cache_mib = 256;
  std::uint64_t table_copies = 2;
  std::string anchor;
  bool accept_rollback_risk = false;

  void add_to(CLI::App& app);
  // Errors: refused (a restored or a second store could make the key sign twice), invalid_input.
  [[nodiscard]] Result<void> check_votes_are_kept(const ProcessFlags& flags) const;
  // Shows an accepted risk in the metrics. The process has opened both its store and its pages.
  void report_rollback_risk(ServerProcess& process) const;
  // All options but the addresses. The process has opened its store, and outlives the worker. `key_is_local`: the key is
  // in this process's memory.
  [[nodiscard]] worker::WorkerOptions options_for(ServerProcess& process, const StoreFlags& store,
                                                  bool key_is_local) const;
};

[[nodiscard]] ServerWork work_of(const worker::Worker& worker);

}  // namespace zef::daemon
