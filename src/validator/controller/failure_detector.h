// Failure suspicion: who is silent for too long is suspect, and loses its shards. Judged by the observer's own
// monotonic clock only; a wrong suspicion costs availability, never safety (docs/internals/shard-map.md, "Takeover").
//
// A process that still takes connections is busy, not dead, and has more time. What stopped one worker may go with its
// shards to the next: the timeouts of a worker that has just received shards of a suspect double with each earlier heir,
// so that one bad shard cannot quickly stop one worker after the other.
//
// A process that is gone needs no time, heir or not. Its failover starts at once, for one worker in `stall`: should the
// evidence be wrong for many, they are sealed no faster than silent ones.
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
  Duration stall = std::chrono::seconds(3);             // silence of one that takes no connections
  Duration busy_max = std::chrono::seconds(10);         // of one that does
  Duration probation = std::chrono::minutes(5);         // how long shards of a suspect count against who has got them
  unsigned doublings_max = 4;                           // of both, for the heir of an heir of an heir ...
  Duration abandoned_after = std::chrono::seconds(30);  // silence of one that owns nothing
  Duration stood_still = std::chrono::seconds(1);       // without a look: it was the observer that was stopped
};

class FailureDetector {
 public:
  explicit FailureDetector(FailureDetectorOptions options = {}) : options_(options) {}

  // To be called several times a second: time in which nobody looked is no silence of others.
  void tick(MonotonicTime now);
  // The worker ought to be alive: from now on its silence counts. Only the first call for a worker matters.
  void watch(const WorkerId& worker, MonotonicTime now);
  // Its newest report. One heard again, or an older one that arrives late, is no sign of life.
  void heard(const WorkerId& worker, std::uint64_t counter, MonotonicTime now);
  // Its process has taken a connection, whatever it does besides.
  void reached(const WorkerId& worker, MonotonicTime now);
  // It has got shards of this one, which matters if that one was suspect.
  void inherits(const WorkerId& new_owner, const WorkerId& from, MonotonicTime now);
  // Its process is gone, until it is heard again. `urgent`: it owns shards, so it may be the one that is suspect at once.
  void gone(const WorkerId& worker, bool urgent, MonotonicTime now);
  // Its log takes no records, so no suspicion of it can be wrong.
  void sealed(const WorkerId& worker, MonotonicTime now);
  void forget(const WorkerId& worker) { seen_.erase(worker); }
  void forget_all_but(const std::set<WorkerId>& workers);

  // Workers that nobody looked for are unknown, and not suspect.
  [[nodiscard]] bool suspect(const WorkerId& worker, MonotonicTime now) const;
  // Heard of, and lately enough.
  [[nodiscard]] bool alive(const WorkerId& worker, MonotonicTime now) const;
  // Neither: it does not answer, and is given time.
  [[nodiscard]] bool busy(const WorkerId& worker, MonotonicTime now) const;
  // Suspect, and not expected back.
  [[nodiscard]] bool abandoned(const WorkerId& worker, MonotonicTime now) const;

 private:
  struct Seen {
    bool ever_heard = false;
    std::uint64_t counter = 0;
    MonotonicTime since;  // when the counter changed, or the worker was first looked for
    std::optional<MonotonicTime> reached;
    unsigned links = 0;  // of suspects that had its shards, one after the other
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
