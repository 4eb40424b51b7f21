// The setup of most drills: the processes of one validator out of four, load on it, and an observer that records its
// workers and their shards.
//
// Thread rule: the loop's thread.
#pragma once

#include "controller/fleet.h"
#include "costs/process_registry.h"
#include "demo/drill_load.h"
#include "demo/testbed.h"
#include "store/server_store.h"

namespace zef::drills {

using namespace demo;

struct DrillFlags {
  std::string store;
  std::string dir;  // of a network that was made for drills before; empty: a temporary one
  std::uint64_t workers = 3;
  std::uint64_t accounts = 64;
  double rate = 100;  // operations per second
  std::uint64_t times = 3;
  std::uint64_t stall_ms = 3000;
  std::uint64_t restart_after_ms = 8000;
  std::uint64_t outage_s = 10;
  std::uint64_t bearable_ms = 1000;
  std::vector<int> store_pids;
  std::optional<std::uint64_t> flush_delay_ms;         // of the workers' WALs: 25 unless the store is a directory
  std::optional<std::uint64_t> checkpoint_every_ms{};  // short, where history must reach the books
  bool gateway = false;                                // the validator has one
  bool spares_last_account = false;                    // the load leaves that account to the scenario
  bool json = false;
};

class DrillStage : public Testbed {
 public:
  explicit DrillStage(const DrillFlags& given) : flags(given), report(loop, given.json) {}
  // Makes or opens the network; starts nothing. The validator has `workers_min` to `flags.workers` workers.
  [[nodiscard]] Result<void> prepare(std::uint64_t workers_min, std::vector<std::string> worker_flags,
                                     std::vector<std::string> controller_flags);

  // Starts the validator and the observer.
  [[nodiscard]] Task<Result<void>> start();
  // Stops the load, puts its findings into the report, and stops the validator.
  [[nodiscard]] Task<> finish();
  // The validator's store, also after the end.
  [[nodiscard]] store::ObjectStore& store() { return store_->store(); }

  // As the observer saw them last.
  [[nodiscard]] std::size_t shards_of(const ledger::WorkerId& worker) const;
  [[nodiscard]] std::size_t orphans() const;
  [[nodiscard]] std::size_t serving() const;  // workers that live and own something
  [[nodiscard]] std::optional<controller::FleetMember> member(const std::string& name) const;
  [[nodiscard]] bool is_back(const ledger::WorkerHead& before) const;  // another process of its name lives
  [[nodiscard]] controller::Fleet& fleet() { return *fleet_; }
  [[nodiscard]] std::size_t worker_processes() const;

  const DrillFlags& flags;
  DrillReport report;
  std::unique_ptr<DrillLoad> load;

 private:
  Task<> observe();
  void compare_with_before();

  std::unique_ptr<net::Transport> internal_;
  std::unique_ptr<store::ServerStore> store_;
  std::unique_ptr<controller::Fleet> fleet_;
  std::unique_ptr<costs::ProcessRecord> record_;      // the store bills what this process asks, too
  std::map<std::string, std::size_t> shards_before_;  // by worker name and id
  TaskScope scope_;                                   // last: its tasks use everything above
};

// What a drill does while the load runs.
using Scenario = Task<> (*)(DrillStage&);

// Registers a drill with the flags that all drills on this stage share. The references live as long as the program.
std::pair<DrillFlags&, CLI::App&> add_drill(terminal::Program& program, CLI::App& group, const std::string& name,
                                            const std::string& what, Scenario scenario,
                                            const DrillFlags& defaults = {});

}  // namespace zef::drills
