// Detects failed workers by timeout, which triggers failover. It uses only the observer's monotonic clock. A false
// positive costs availability, never safety (docs/internals/storage.md#the-shard-map).
//
// A worker that still accepts connections is *busy*, and gets a longer timeout. A shard may stall each worker that
// receives it, so a new shard owner's timeouts double for every suspect that has recently held its shards.
//
// A worker whose process is *gone* is suspect at once, even if it is a new owner. This applies to one worker per
// `stall`, so that wrong evidence about many workers seals them no faster than silence would.
//
// Thread rule: none; the time is passed in.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <unordered_map>

#include "controller/reports.h"

namespace zef::controller {

struct FailureDetectorOptions {
  Duration stall = std::chrono::seconds(3);             // timeout if the worker accepts no connections
  Duration busy_max = std::chrono::seconds(10);         // timeout if it does
  Duration probation = std::chrono::minutes(5);         // how long a new owner's timeouts stay extended
  unsigned doublings_max = 4;                           // of both timeouts
  Duration abandoned_after = std::chrono::seconds(30);  // timeout for a worker without shards
  Duration stood_still = std::chrono::seconds(1);       // such a gap between ticks means that the observer was paused
};

class FailureDetector {
 public:
  explicit FailureDetector(FailureDetectorOptions options = {}) : options_(options) {}

  // Call several times per second. Pauses of the observer do not count as silence of the workers.
  void tick(MonotonicTime now);
  // Starts the timeout of a worker that should be alive. Only the first call for a worker has an effect.
  void watch(const WorkerId& worker, MonotonicTime now);
  // Records a report. Repeated and outdated reports are ignored.
  void heard(const WorkerId& worker, std::uint64_t counter, MonotonicTime now);
  // Records that the worker accepted a connection.
  void reached(const WorkerId& worker, MonotonicTime now);
  // Records a transfer of shards. It extends the new owner's timeouts if `from` is suspect.
  void inherits(const WorkerId& new_owner, const WorkerId& from, MonotonicTime now);
  // Marks the process as gone until its next report. `urgent`: it owns shards, so it may become suspect at once.
  void gone(const WorkerId& worker, bool urgent, MonotonicTime now);
  // Makes a sealed worker suspect at once, which cannot be a false positive.
  void sealed(const WorkerId& worker, MonotonicTime now);
  void forget_all_but(const std::set<WorkerId>& workers);

  // Whether the worker counts as failed. Unknown workers do not.
  [[nodiscard]] bool suspect(const WorkerId& worker, MonotonicTime now) const;
  // Whether the worker has reported within `stall`, and is not gone.
  [[nodiscard]] bool alive(const WorkerId& worker, MonotonicTime now) const;
  // Suspect, and not expected back.
  [[nodiscard]] bool abandoned(const WorkerId& worker, MonotonicTime now) const;

 private:
  struct Seen {
    bool ever_heard = false;
    std::uint64_t counter = 0;
    MonotonicTime since;  // when the counter last changed, or watching started
    std::optional<MonotonicTime> reached;
    unsigned links = 0;  // consecutive suspects that held its shards
    MonotonicTime probation_since;
    bool gone = false;
    bool dead = false;  // suspect without any silence
  };
  [[nodiscard]] unsigned links(const Seen& seen, MonotonicTime now) const;
  [[nodiscard]] Duration timeout(const Seen& seen, MonotonicTime now) const;

  FailureDetectorOptions options_;
  std::unordered_map<WorkerId, Seen> seen_;
  std::optional<MonotonicTime> last_tick_;
  std::optional<MonotonicTime> last_sudden_;  // when a worker was last made suspect for being gone
};

}  // namespace zef::controller
