// How a Fleet learns at once that a worker has started, or that its process is gone.
#include <utility>

#include "base/mutant.h"
#include "controller/fleet_member.h"
#include "ledger/map/roster.h"

namespace zef::controller {
namespace {

// A killed process may close its connections a moment before its listening socket.
constexpr int examinations_max = 3;
constexpr Duration examine_again_after = std::chrono::milliseconds(50);
constexpr int witnesses_max = 3;

}  // namespace

Task<> Fleet::watch_roster() {
  for (;;) {
    co_await sleep_for(executor_, options_.report_every);
    if (!options_.pool && executor_.now() >= expected_until_) continue;
    const std::vector<WorkerId> ids = known();
    auto found = co_await ledger::active_on_roster(executor_, store_, sealed_, {ids.begin(), ids.end()});
    if (!found) continue;  // the listing reports what is wrong with the store
    for (ledger::WorkerHead& head : *found) meet(std::move(head));
  }
}

Task<Result<void>> Fleet::connect_to(net::Address address) {
  co_return co_await from_callback<Result<void>>(
      [&](auto done) { internal_.reach(address, options_.call_time_max, std::move(done)); });
}

// By a new connection: a firewall may leave the established ones alone.
Task<bool> Fleet::another_accepts() {
  int asked = 0;
  for (const auto& [id, member] : std::map(members_)) {
    if (member->gone || member->examining || !heard_lately(*member)) continue;
    if (co_await connect_to(member->client->address())) co_return true;
    if (++asked == witnesses_max) break;
  }
  co_return mutant("refusal_without_witness");
}

// Its connection broke, or could not be made. It is gone if its host refuses connections both before and after another
// worker has accepted one: a firewall that refuses for all, for however short a time, does not look like that.
Task<> Fleet::examine(std::shared_ptr<Member> member) {
  if (!on_gone_ || member->gone || std::exchange(member->examining, true)) co_return;
  const auto refused = [](const Result<void>& taken) { return !taken && net::is_refused_connection(taken.error()); };
  Result<void> taken = co_await connect_to(member->client->address());
  for (int i = 1; taken && i < examinations_max; ++i) {
    co_await sleep_for(executor_, examine_again_after);
    taken = co_await connect_to(member->client->address());
  }
  if (refused(taken) && co_await another_accepts()) {
    taken = co_await connect_to(member->client->address());
    if (refused(taken)) note_gone(*member);
  }
  member->examining = false;
}

void Fleet::note_gone(Member& member) {
  if (!std::exchange(member.gone, true) && on_gone_) on_gone_();
}

std::vector<WorkerId> Fleet::known() {
  std::vector<WorkerId> out;
  for (const auto& [id, member] : members_) out.push_back(id);
  return out;
}

std::vector<GoneWorker> Fleet::gone() {
  std::vector<GoneWorker> out;
  for (const auto& [id, member] : members_)
    if (member->gone) out.push_back({.worker = id});
  for (const ledger::WorkerHead& head : map().workers)
    if (!std::holds_alternative<ledger::Active>(head.state)) out.push_back({.worker = head.worker, .sealed = true});
  if (cut_off_ && members_.contains(*cut_off_)) out.push_back({.worker = *cut_off_, .sealed = true});
  return out;
}

}  // namespace zef::controller
