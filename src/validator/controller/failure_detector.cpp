#include "controller/failure_detector.h"

#include <algorithm>

#include "base/mutant.h"

namespace zef::controller {

void FailureDetector::tick(MonotonicTime now) {
  const Duration gap = last_tick_ ? now - *last_tick_ : Duration::zero();
  last_tick_ = now;
  if (gap < options_.stood_still) return;
  const Duration lost = gap - options_.stood_still / 2;  // one that is always late learns of deaths too
  for (auto& [worker, seen] : seen_) {
    seen.since += lost;
    if (seen.reached) *seen.reached += lost;
  }
}

void FailureDetector::watch(const WorkerId& worker, MonotonicTime now) {
  seen_.try_emplace(worker, Seen{.since = now});
}

void FailureDetector::heard(const WorkerId& worker, std::uint64_t counter, MonotonicTime now) {
  Seen& seen = seen_.try_emplace(worker, Seen{.since = now}).first->second;
  if (seen.ever_heard && counter <= seen.counter) return;
  seen.ever_heard = true;
  seen.counter = counter;
  seen.since = now;
  seen.gone = seen.dead = false;
}

void FailureDetector::gone(const WorkerId& worker, bool urgent, MonotonicTime now) {
  Seen& seen = seen_.try_emplace(worker, Seen{.since = now}).first->second;
  seen.gone = true;
  if (!urgent || suspect(worker, now)) return;
  if (last_sudden_ && now - *last_sudden_ < options_.stall && !mutant("refusals_without_limit")) return;
  if (mutant("gone_heir_is_given_time") && links(seen, now) > 0) return;
  seen.dead = true;
  last_sudden_ = now;
}

void FailureDetector::sealed(const WorkerId& worker, MonotonicTime now) {
  Seen& seen = seen_.try_emplace(worker, Seen{.since = now}).first->second;
  seen.gone = seen.dead = true;
}

void FailureDetector::forget_all_but(const std::set<WorkerId>& workers) {
  std::erase_if(seen_, [&](const auto& seen) { return !workers.contains(seen.first); });
}

void FailureDetector::reached(const WorkerId& worker, MonotonicTime now) {
  seen_.try_emplace(worker, Seen{.since = now}).first->second.reached = now;
}

void FailureDetector::inherits(const WorkerId& new_owner, const WorkerId& from, MonotonicTime now) {
  const auto found = seen_.find(from);
  if (found == seen_.end() || !suspect(from, now)) return;
  const unsigned before = links(found->second, now);
  Seen& seen = seen_.try_emplace(new_owner, Seen{.since = now}).first->second;
  seen.links = std::max(links(seen, now), before + 1);
  seen.probation_since = now;
}

unsigned FailureDetector::links(const Seen& seen, MonotonicTime now) const {
  return now - seen.probation_since < options_.probation ? seen.links : 0;
}

Duration FailureDetector::timeout(const Seen& seen, MonotonicTime now) const {
  if (seen.gone) return options_.stall;
  const bool accepts = seen.reached && now - *seen.reached < options_.stall;
  return (accepts ? options_.busy_max : options_.stall) * (1U << std::min(links(seen, now), options_.doublings_max));
}

bool FailureDetector::suspect(const WorkerId& worker, MonotonicTime now) const {
  const auto found = seen_.find(worker);
  if (found == seen_.end()) return false;
  if (found->second.dead) return true;
  return now - found->second.since >= timeout(found->second, now);
}

bool FailureDetector::alive(const WorkerId& worker, MonotonicTime now) const {
  const auto found = seen_.find(worker);
  return found != seen_.end() && found->second.ever_heard && !found->second.gone &&
         now - found->second.since < options_.stall;
}

bool FailureDetector::abandoned(const WorkerId& worker, MonotonicTime now) const {
  if (!suspect(worker, now)) return false;
  const Seen& seen = seen_.at(worker);
  return seen.gone || now - seen.since >= options_.abandoned_after;
}

}  // namespace zef::controller
