// Detects a worker that responds but cannot write to the store, while another one can. An outage of the whole store
// causes no failover.
#include <algorithm>
#include <limits>

#include "base/log.h"
#include "base/mutant.h"
#include "controller/fleet_member.h"
#include "ledger/objects/parallel.h"

namespace zef::controller {
namespace {

constexpr Duration store_check_period = std::chrono::seconds(3);
constexpr Duration cut_off_time_min = std::chrono::seconds(15);  // longer than a worker needs to notice a recovery

}  // namespace

// Empty if the worker does not respond. Without `tests`, a healthy worker makes no store request.
Task<std::optional<bool>> Fleet::can_write(std::shared_ptr<Member> member, bool tests) {
  const peer::AskHealth ask{.fresh_ms = tests ? 0 : std::numeric_limits<std::uint64_t>::max()};
  const auto health = peer::decode_answer<peer::WorkerHealth>(
      co_await member->client->call(codec::encode(peer::PeerRequest(ask)), options_.report_time_max));
  if (!health || health->worker != member->what.head.worker) co_return std::nullopt;
  member->damaged =
      std::ranges::count(health->faults, std::string_view(peer::cause::damage), &peer::WorkerFault::cause) > 0;
  co_return std::ranges::count(health->faults, std::string_view(peer::cause::store), &peer::WorkerFault::cause) == 0;
}

// The workers that report a store fault, provided that a possible new owner then passes a test write.
Task<std::set<WorkerId>> Fleet::find_cut_off() {
  std::vector<std::shared_ptr<Member>> asked;
  for (const auto& [id, member] : members_)
    if (heard_lately(*member)) asked.push_back(member);
  std::set<WorkerId> failing;
  if (asked.size() < 2) co_return failing;
  const auto writes = co_await ledger::gather_results<std::optional<bool>>(
      executor_, asked.size(), asked.size(), [&](std::size_t i) { return can_write(asked[i], false); });
  std::shared_ptr<Member> witness;
  for (std::size_t i = 0; i < asked.size(); ++i) {
    if (writes[i] == false) failing.insert(asked[i]->what.head.worker);
    if (writes[i] == true && !asked[i]->what.report->draining) witness = asked[i];
  }
  if (failing.empty() || mutant("cut_off_without_witness")) co_return failing;
  if (!witness || co_await can_write(witness, true) != true) failing.clear();
  co_return failing;
}

Task<> Fleet::watch_store_access() {
  std::map<WorkerId, MonotonicTime> since;
  for (;;) {
    co_await sleep_for(executor_, store_check_period);
    if (!on_gone_ || mutant("cut_off_worker_stays")) continue;  // only a controller acts on it
    const std::set<WorkerId> failing = co_await find_cut_off();
    std::erase_if(since, [&](const auto& entry) { return !failing.contains(entry.first); });
    if (cut_off_ && !failing.contains(*cut_off_)) cut_off_.reset();
    for (const WorkerId& worker : failing) {
      const MonotonicTime first = since.try_emplace(worker, executor_.now()).first->second;
      if (cut_off_ || executor_.now() - first < cut_off_time_min) continue;
      log::warning("controller", "worker {} cannot write to the store, although another worker can", worker.hex());
      cut_off_ = worker;
    }
  }
}

}  // namespace zef::controller
