// Writes a process's record to its validator's registry, and reads the whole registry (format: registry_page.h).
//
// Cost: a PUT when a process begins, some more in its first minutes, one every 10 minutes, and one at its end; with
// each a GET if another process has written the page meanwhile. That is 0.001 $ a day for a process at 5 $ for a
// million PUTs. A reader needs a LIST and up to 16 GETs.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "costs/registry_page.h"
#include "store/metered_store.h"
#include "store/object_store.h"

namespace zef::costs {

// The part of a process' usage that its store has counted.
[[nodiscard]] Usage asked_of_store(const store::StoreMetrics& asked);

// Reports a server process's usage periodically, until destroyed. A store outage only delays the reports.
class ProcessRecord {
 public:
  struct Options {
    std::string role;
    std::string name;
    std::function<Usage()> usage;               // so far; run_ms is known here
    Duration first = std::chrono::seconds(15);  // the second time; then it takes twice as long each time, up to `every`
    Duration every = std::chrono::minutes(10);
  };
  // Pass the store without retries: the next report covers a failed one.
  ProcessRecord(Executor& executor, Rng& rng, store::ObjectStore& store, Options options);

  // Published with the next report.
  void set_fact(const std::string& name, std::string text) { me_.facts[name] = std::move(text); }
  // Starts reporting.
  void start() { scope_.spawn(run()); }
  // The last words. Takes `time_max` at most.
  Task<void> end(Duration time_max = std::chrono::seconds(2));

 private:
  Task<> run();
  Task<void> flush();
  Task<bool> read_page();  // false: it cannot be written now

  Executor& executor_;
  Rng& rng_;
  store::ObjectStore& store_;
  const Options options_;
  const std::string key_;
  const MonotonicTime began_;
  ProcessInfo me_;
  Usage reported_;                    // what the register has certainly heard of
  std::optional<RegistryPage> page_;  // As last read or written. Empty if it must be read.
  std::optional<store::Tag> tag_;     // The page's tag. Empty if there is no page yet.
  bool given_up_ = false;             // the page is of a later release
  TaskScope scope_;                   // last: its tasks use everything above
};

struct Registry {
  std::vector<ProcessInfo> processes;  // by role and name, the newest first
  std::vector<UsagePeriod> history;    // from the oldest on, one for each role and time
};
// Damaged pages are left out, and logged. Errors: those of the store.
[[nodiscard]] Task<Result<Registry>> read_registry(store::ObjectStore& store);

// Leaves out what was recorded by a clock that was far ahead of `now`. A bill would otherwise last until then.
[[nodiscard]] Registry without_future(Registry all, WallTime now);

// Whether a process is alive, as far as the register knows: one that was killed is missed after some time. A
// report from far in the future proves as little as an old one.
[[nodiscard]] bool seems_alive(const ProcessInfo& process, WallTime now);

}  // namespace zef::costs
