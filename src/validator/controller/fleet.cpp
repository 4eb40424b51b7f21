#include "controller/fleet.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "controller/fleet_member.h"
#include "ledger/map/roster.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "store/errors.h"

namespace zef::controller {
namespace {

constexpr std::uint64_t bytes_per_account = 300;  // of a shard's state, about
constexpr std::size_t heads_per_refresh = 8;      // Active heads per read of the map; reports cover the rest
constexpr int rounds_in_touch = 3;                // polling periods for which a response counts as recent

double rate(std::uint64_t now, std::uint64_t before, Duration time) {
  if (now < before || time <= Duration::zero()) return 0;
  return static_cast<double>(now - before) / std::chrono::duration<double>(time).count();
}

}  // namespace

struct Fleet::Batch {
  explicit Batch(Executor& executor) : done(executor) {}
  std::vector<ShardId> shards;
  std::map<ShardId, WorkerId> owners;  // actual after moves; intended for failovers
  std::optional<Error> failure;        // of all
  Event done;
};

Fleet::Fleet(Executor& executor, Rng& rng, store::ObjectStore& store, net::Transport& internal, FleetOptions options)
    : executor_(executor),
      rng_(rng),
      store_(store),
      internal_(internal),
      options_(options),
      me_(ledger::random_id<WorkerId>(rng)),
      map_(executor, store),
      loads_(protocol::shard_count) {}

// ---- discovery

void Fleet::start() {
  scope_.spawn(find_again_and_again());
  scope_.spawn(ask_again_and_again());
  scope_.spawn(watch_roster());
  scope_.spawn(watch_store_access());
}

Task<> Fleet::find_again_and_again() {
  for (;;) {
    if (const auto found = co_await find(); !found && !store::is_store_outage(found.error()))
      log::warning("controller", "cannot list the workers: {}", found.error().message);
    const MonotonicTime looked = executor_.now();
    const auto all_well = [this] {
      return executor_.now() >= expected_until_ &&
             std::ranges::all_of(members_, [this](const auto& member) { return heard_lately(*member.second); });
    };
    do co_await sleep_for(executor_, options_.find_every);
    while (all_well() && executor_.now() - looked < options_.find_idle_every);
  }
}

void Fleet::expect_more() { expected_until_ = executor_.now() + options_.find_idle_every; }

bool Fleet::heard_lately(const Member& member) const {
  return member.what.report && executor_.now() - member.what.heard < rounds_in_touch * options_.report_every;
}

Task<Result<void>> Fleet::find() {
  std::set<WorkerId> alive;
  std::set<WorkerId> missing;
  for (const auto& [id, member] : members_) (heard_lately(*member) ? alive : missing).insert(id);
  ZEF_CO_TRY_ASSIGN(auto& active, co_await ledger::active_workers(executor_, store_, sealed_, std::move(alive)));
  for (ledger::WorkerHead& head : active) {
    missing.erase(head.worker);
    meet(std::move(head));
  }
  for (const WorkerId& worker : missing) members_.erase(worker);
  co_return Result<void>{};
}

void Fleet::meet(ledger::WorkerHead head) {
  if (members_.contains(head.worker) || sealed_.contains(head.worker)) return;
  const auto address = net::parse_address(head.internal_address);
  if (!address) return;
  const auto member = std::make_shared<Member>();
  net::RpcClientOptions options;
  options.on_lost = [this, weak = std::weak_ptr(member)] {
    if (auto there = weak.lock()) scope_.spawn(examine(std::move(there)));
  };
  member->client = std::make_unique<net::RpcClient>(executor_, internal_, *address, std::move(options));
  member->what.head = std::move(head);
  members_.emplace(member->what.head.worker, member);
}

void Fleet::forget(WorkerId sealed) {
  if (cut_off_ == sealed && !mutant("cut_off_worker_runs_on")) scope_.spawn(notify(sealed, peer::Fence{sealed}));
  sealed_.insert(sealed);
  members_.erase(sealed);
}

// ---- reports

Task<> Fleet::ask_again_and_again() {
  for (;;) {
    for (const auto& [id, member] : members_) {
      if (member->asking)
        reach(member);
      else
        scope_.spawn(ask(member));
    }
    co_await sleep_for(executor_, options_.report_every);
  }
}

// It has not answered since the last round: dead, or busy?
void Fleet::reach(const std::shared_ptr<Member>& member) {
  internal_.reach(member->client->address(), options_.call_time_max,
                  [this, weak = std::weak_ptr(member)](const Result<void>& taken) {
                    if (const auto there = weak.lock(); there && taken) there->reached = executor_.now();
                  });
}

Task<> Fleet::ask(std::shared_ptr<Member> member) {
  member->asking = true;
  const Bytes query = codec::encode(peer::PeerRequest(peer::AskReport{}));
  auto report = peer::decode_answer<peer::LoadReport>(co_await member->client->call(query, options_.report_time_max));
  member->asking = false;
  if (!report)
    co_await examine(member);
  else if (report->worker == member->what.head.worker || mutant("report_of_any_worker"))
    take(*member, std::move(*report));
  else
    note_gone(*member);  // addresses are reused
}

// Loads are rates between two reports, in cores; a shard's part of the worker's load is its part of the messages.
void Fleet::take(Member& member, peer::LoadReport report) {
  FleetMember& what = member.what;
  const MonotonicTime now = executor_.now();
  if (what.report) {
    const Duration time = now - what.heard;
    what.cpu = rate(report.cpu_us, what.report->cpu_us, time) / 1e6;
    what.answered = rate(report.answered, what.report->answered, time);
  }
  // What is scarce need not be the processor: the queries answered, as a part of those that it can answer, count too.
  double busy = what.cpu;
  if (report.queries_max > 0)
    busy = std::max(
        busy, static_cast<double>(report.millicores) / 1000 * what.answered / static_cast<double>(report.queries_max));
  // The part of a new value in the average.
  double newest = 1;
  if (what.report && options_.smoothing > Duration::zero())
    newest = 1 - std::exp(-std::chrono::duration<double>(now - what.heard) / options_.smoothing);
  std::vector<const peer::ShardReport*> before(protocol::shard_count);
  if (what.report)
    for (const peer::ShardReport& shard : what.report->shards)
      if (shard.shard.value() < before.size()) before[shard.shard.value()] = &shard;
  std::uint64_t sum = 0;
  std::vector<std::uint64_t> work;
  for (const peer::ShardReport& shard : report.shards) {
    const auto* known = shard.shard.value() < before.size() ? before[shard.shard.value()] : nullptr;
    const bool goes_on = known != nullptr && known->epoch == shard.epoch && known->work <= shard.work;
    work.push_back(goes_on ? shard.work - known->work : 0);
    sum += work.back();
  }
  what.shards.clear();
  for (std::size_t i = 0; i < work.size(); ++i) {
    const peer::ShardReport& shard = report.shards[i];
    const double part = sum == 0 ? 0 : static_cast<double>(work[i]) / static_cast<double>(sum);
    double& load = loads_[std::min<std::size_t>(shard.shard.value(), protocol::shard_count - 1)];
    load += (busy * part - load) * newest;
    what.shards.push_back({.shard = shard.shard, .load = load, .bytes = shard.accounts * bytes_per_account});
  }
  member.gone = false;
  what.heard = now;
  what.report = std::move(report);
}

Task<Result<void>> Fleet::refresh() {
  ZEF_CO_TRY(co_await find());
  for (const auto& [id, member] : std::map(members_))
    if (!member->asking) scope_.spawn(ask(member));
  const MonotonicTime until = executor_.now() + options_.call_time_max;
  const auto waiting = [this] {
    return std::ranges::any_of(members_, [](const auto& member) { return member.second->asking; });
  };
  while (waiting() && executor_.now() < until) co_await sleep_for(executor_, std::chrono::milliseconds(5));
  ZEF_CO_TRY(co_await owners());
  co_return Result<void>{};
}

std::vector<FleetMember> Fleet::members() const {
  std::vector<FleetMember> out;
  for (const auto& [id, member] : members_) out.push_back(member->what);
  return out;
}

std::vector<WorkerReport> Fleet::reports() {
  std::vector<WorkerReport> out;
  for (const auto& [id, member] : members_) {
    const FleetMember& what = member->what;
    if (!what.report) continue;
    out.push_back({.worker = id,
                   .name = what.report->name,
                   .counter = what.report->counter,
                   .cores = static_cast<double>(what.report->millicores) / 1000,
                   .shards = what.shards,
                   .log_backlog = std::chrono::microseconds(what.report->backlog_us),
                   .flush_interval = std::chrono::microseconds(what.report->flush_us),
                   .draining = what.report->draining,
                   .retiring = what.report->retiring});
  }
  return out;
}

std::vector<WorkerId> Fleet::busy() {
  std::vector<WorkerId> out;
  for (const auto& [id, member] : members_)
    if (member->asking && member->reached &&
        executor_.now() - *member->reached < rounds_in_touch * options_.report_every)
      out.push_back(id);
  return out;
}

Task<Result<ShardOwners>> Fleet::owners() {
  ZEF_CO_TRY(co_await map_.read(heads_per_refresh));
  ShardOwners out;
  for (const ledger::ShardEntry& entry : map().entries) out.push_back(entry.owner);
  for (const ledger::WorkerHead& head : map().workers)
    if (std::holds_alternative<ledger::Active>(head.state)) meet(head);
  co_return out;
}

bool Fleet::is_blocked(ShardId shard) const {
  if (!map().damaged.empty() && map().damaged.contains(ledger::group_key(ledger::group_of(shard)))) return true;
  const auto owner = members_.find(map().entries.at(shard.value()).owner);
  if (owner == members_.end() || cut_off_ == owner->first) return false;
  const Member& member = *owner->second;
  return member.damaged && !member.gone && heard_lately(member) &&
         !std::ranges::binary_search(member.what.shards, shard, {}, &ShardLoad::shard);
}

// ---- commands

Task<Result<void>> Fleet::command(WorkerId worker, peer::PeerRequest request) {
  const auto found = members_.find(worker);
  if (found == members_.end()) co_return fail(ErrorKind::unavailable, "unknown worker " + worker.hex());
  const auto member = found->second;
  // Another worker may have its address.
  if (member->gone) co_return fail(ErrorKind::unavailable, fmt::format("worker {} has ended", worker.hex()));
  ZEF_CO_TRY_ASSIGN(const auto& answer, peer::decode_answer<peer::CommandAnswer>(co_await member->client->call(
                                            codec::encode(request), options_.call_time_max)));
  if (!answer.refused.empty()) co_return fail(ErrorKind::refused, answer.refused);
  co_return Result<void>{};
}

Task<Result<void>> Fleet::retire(WorkerId worker, bool away) { return command(worker, peer::Retire{away}); }

Task<Result<void>> Fleet::scrub(WorkerId worker) { return command(worker, peer::Scrub{}); }

Task<> Fleet::notify(WorkerId worker, peer::PeerRequest request) { (void)co_await command(worker, std::move(request)); }

bool Fleet::has_ended(WorkerId worker) const {
  const auto found = members_.find(worker);
  return found == members_.end() || found->second->gone;
}

// Whether the worker has exited, or has reported a drain after `since`.
bool Fleet::takes_nothing(WorkerId worker, MonotonicTime since) const {
  if (has_ended(worker)) return true;
  const FleetMember& what = members_.at(worker)->what;
  return what.report && what.heard > since && what.report->draining;
}

// Runs until `from` owns none of the shards, the deadline passes, or `to` accepts no shards. The command is repeated,
// because the source only logs that the shards are already moving or that the recipient is busy.
Task<Result<std::vector<ledger::OwnedShard>>> Fleet::make_move(WorkerId from, WorkerId to,
                                                               std::vector<ShardId> shards) {
  const MonotonicTime begun = executor_.now();
  const MonotonicTime until = begun + options_.move_time_max;
  std::vector<ShardId> left = shards;
  MonotonicTime sent{};
  for (;;) {
    if (sent == MonotonicTime{} || executor_.now() - sent >= options_.resend_after) {
      sent = executor_.now();
      const auto done = co_await command(from, peer::Give{.to = to, .shards = {left.begin(), left.end()}});
      if (!done && left.size() == shards.size()) co_return std::unexpected(done.error());
      if (const auto receiver = members_.find(to); receiver != members_.end() && !receiver->second->asking)
        scope_.spawn(ask(receiver->second));
    }
    co_await sleep_for(executor_, options_.poll_period);
    auto entries = co_await ledger::read_entries(executor_, store_, shards);
    if (!entries) co_return entries;
    left.clear();
    for (const ledger::OwnedShard& one : *entries)
      if (one.entry.owner == from) left.push_back(one.shard);
    if (left.empty() || executor_.now() >= until || has_ended(from) || takes_nothing(to, begun)) co_return entries;
  }
}

template <class Key>
std::shared_ptr<Fleet::Batch> Fleet::join(std::map<Key, std::shared_ptr<Batch>>& open, const Key& key,
                                          Task<> (Fleet::*flow)(Key, std::shared_ptr<Batch>)) {
  std::shared_ptr<Batch>& what = open[key];
  if (!what) {
    what = std::make_shared<Batch>(executor_);
    executor_.post([this, key, flow, still = std::weak_ptr(what)] {
      if (auto there = still.lock()) scope_.spawn((this->*flow)(key, std::move(there)));
    });
  }
  return what;
}

Task<> Fleet::carry_out(std::pair<WorkerId, WorkerId> who, std::shared_ptr<Batch> batch) {
  batches_.erase(who);  // later moves start a new batch
  const auto entries = co_await make_move(who.first, who.second, batch->shards);
  std::size_t elsewhere = 0;
  if (entries) {
    for (const ledger::OwnedShard& one : *entries) {
      batch->owners[one.shard] = one.entry.owner;
      elsewhere += one.entry.owner != who.second;
    }
  } else {
    batch->failure = entries.error();
    elsewhere = batch->shards.size();
  }
  if (elsewhere > 0)
    log::warning(
        "controller", "{} of {} shards did not move from worker {} to worker {}: {}", elsewhere, batch->shards.size(),
        who.first.hex(), who.second.hex(),
        entries ? "the move was cancelled or superseded, or the recipient is draining" : entries.error().message);
  batch->done.set();
}

Task<Result<void>> Fleet::move(Move move) {
  const std::pair who(move.from, move.to);
  const auto mine = join(batches_, who, &Fleet::carry_out);
  mine->shards.push_back(move.shard);
  co_await mine->done.wait();
  if (mine->failure) co_return std::unexpected(*mine->failure);
  if (mine->owners.at(move.shard) != move.to)
    co_return fail(ErrorKind::refused, fmt::format("the move to worker {} was cancelled or superseded", move.to.hex()));
  co_return Result<void>{};
}

Task<Result<std::size_t>> Fleet::give(WorkerId from, WorkerId to, std::vector<ShardId> shards) {
  ZEF_CO_TRY_ASSIGN(const auto& entries, co_await make_move(from, to, std::move(shards)));
  co_return static_cast<std::size_t>(
      std::ranges::count_if(entries, [&](const ledger::OwnedShard& one) { return one.entry.owner == to; }));
}

// One pass over the map, however many new owners share the victim's shards.
Task<> Fleet::deal(WorkerId victim, std::shared_ptr<Batch> dealing) {
  dealings_.erase(victim);  // later failovers start a new batch
  const auto choose = [&](ShardId shard) {
    const auto found = dealing->owners.find(shard);
    return found == dealing->owners.end() ? WorkerId{} : found->second;
  };
  const auto changed = co_await ledger::fail_over(executor_, store_, rng_, me_, victim, choose);
  if (changed)
    forget(victim);
  else
    dealing->failure = changed.error();
  dealing->done.set();
}

Task<Result<void>> Fleet::dismiss(WorkerId worker) {
  ZEF_CO_TRY(co_await ledger::seal_worker({&executor_, store_, rng_, me_}, worker));
  forget(worker);
  co_return Result<void>{};
}

Task<Result<void>> Fleet::fail_over(Failover failover) {
  const auto mine = join(dealings_, failover.victim, &Fleet::deal);
  for (const ShardId shard : failover.shards) mine->owners[shard] = failover.by;
  co_await mine->done.wait();
  if (mine->failure) co_return std::unexpected(*mine->failure);
  scope_.spawn(notify(failover.by, peer::LookAtMap{}));
  co_return Result<void>{};
}

}  // namespace zef::controller
