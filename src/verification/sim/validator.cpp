#include "sim/validator.h"

#include <fmt/core.h>

#include <algorithm>
#include <bitset>
#include <utility>

#include "ledger/anchor/rollback.h"
#include "ledger/external_anchor.h"
#include "ledger/identity/store_identity.h"
#include "ledger/map/roster.h"
#include "ledger/ownership/ownership.h"
#include "sim/validator_processes.h"

namespace zef::sim {

namespace {

constexpr Duration restart_min = std::chrono::milliseconds(50);
constexpr Duration restart_max = std::chrono::milliseconds(800);
constexpr std::size_t stale_queries_max = 200;  // for one stalled worker

}  // namespace

std::string worker_host(std::size_t validator, std::size_t slot) { return fmt::format("v{}-w{}", validator, slot); }

Validator::Validator(Schedule& schedule, Network& network, SimRng rng, const protocol::Genesis& genesis,
                     const crypto::SigningKey& key, std::size_t index, std::size_t position,
                     const ValidatorOptions& options)
    : schedule_(schedule),
      network_(network),
      rng_(rng),
      genesis_(genesis),
      key_(key),
      index_(index),
      seat_(static_cast<std::uint16_t>(position)),
      options_(options),
      supervisor_(schedule.make_process()),
      address_{fmt::format("v{}", index), 7000},
      inner_address_{fmt::format("v{}{}", index, options.behind_front ? "-inner" : ""), 7000},
      bucket_(schedule, rng_.fork()),
      certified_(schedule, rng_.fork()),
      states_(schedule, rng_.fork()),
      count_(options.workers) {
  const std::size_t slots = options.workers + (options.controllers > 0 ? 1 : 0);
  for (std::size_t i = 0; i < slots; ++i) {
    slots_.push_back({.name = fmt::format("w{}", i), .process = nullptr, .strays = {}});
    sites_.push_back(network.new_site());
  }
  for (std::size_t i = 0; i < std::max<std::size_t>(options.controllers, 1); ++i) sites_.push_back(network.new_site());
  sites_.push_back(network.new_site());
  stale_transport_ = network.transport(supervisor_, sites_.back());
  rescuers_store_ = bucket_.open(supervisor_);
  if (options.controllers > 0)
    make_controllers(options.controllers, static_cast<int>(options.workers_min), static_cast<int>(slots));
  if (options.single != nullptr) make_platform();
}
Validator::~Validator() = default;

void Validator::make_platform() {
  const auto options = [this](SimExecutor& executor, SimRng& rng) {
    return WorkerProcess::options_of(*this, 0, executor, rng);
  };
  const auto on_awake = [this] {
    ++starts_;
    if (on_serving_) on_serving_();
  };
  platform_ = std::make_unique<Platform>(
      Platform::World{schedule_, network_, sites_.front(), bucket_, *options_.single, genesis_, key_,
                      fmt::format("validator {}", index_), options, on_awake},
      rng_.fork());
}

void Validator::roughen_platform() {
  if (platform_) platform_->set_rough(true);
}

void Validator::make_controllers(std::size_t count, int workers_min, int workers_max) {
  const auto first = sites_.begin() + static_cast<std::ptrdiff_t>(slots_.size());
  controllers_ = std::make_unique<Controllers>(
      Controllers::World{schedule_, network_, bucket_}, rng_.fork(),
      WorkerSlots{.count = [this] { return static_cast<int>(count_); },
                  .raise = [this](int to) { raise(static_cast<std::size_t>(to)); },
                  .end_last = [this] { end_last(); }},
      std::vector<Site>(first, first + static_cast<std::ptrdiff_t>(count)), workers_min, workers_max, options_.pool);
}

void Validator::start(const protocol::Network& rules) {
  initialise_store(rules);
  for (std::size_t i = 0; i < count_ && !platform_; ++i) start_worker(i);
  if (platform_) {
    ++starts_;
    platform_->start();
  }
  start_balancer();
  if (controllers_) controllers_->start();
}

void Validator::tidy_up() {
  tidied_up_ = true;
  if (platform_) return platform_->set_rough(false);
  if (controllers_ || !failed_over_) return;
  make_controllers(1, static_cast<int>(count_), static_cast<int>(count_));
  controllers_->start();
}

Task<> Validator::run_worker(std::size_t slot, WorkerProcess& process) {
  Result<void> started;
  if (options_.checks_rollback) started = co_await ledger::check_not_rolled_back(process.executor, process.store);
  if (started && options_.probes_anchor)
    started = co_await ledger::probe_store(process.executor, process.store, process.rng, true);
  if (started) started = co_await process.worker.start();
  if (!started) {
    note_alarm(started.error());
    co_return ended(slot, &process);
  }
  process.serving = true;
  if (on_serving_) on_serving_();
  (void)co_await ledger::join_roster(process.executor, process.store, process.rng, process.worker.id());
}

void Validator::start_worker(std::size_t slot) {
  ++starts_;
  Slot& where = slots_[slot];
  ZEF_CHECK(!where.process);
  where.process = std::make_unique<WorkerProcess>(*this, schedule_.make_process(), slot, rng_.fork());
  WorkerProcess* process = where.process.get();
  process->executor.serve_as(fmt::format("worker {} of validator {}", slot, index_));
  process->worker.on_fatal([this, slot, process](const Error&) { ended(slot, process); });
  process->scope.spawn(run_worker(slot, *process));
}

// A process is never destroyed inside one of its own calls; from this moment on it does nothing any more.
void Validator::ended(std::size_t slot, const WorkerProcess* process) {
  const_cast<WorkerProcess*>(process)->executor.kill();
  supervisor_.post([this, slot, process] {
    Slot& where = slots_[slot];
    std::erase_if(where.strays, [process](const auto& stray) { return stray.get() == process; });
    if (where.process.get() != process) return;
    where.process.reset();
    restart_later(slot, rng_.between(restart_min, restart_max));
  });
}

void Validator::restart_later(std::size_t slot, Duration down) {
  supervisor_.after(down, [this, slot] {
    if (!slots_[slot].process && slot < count_) start_worker(slot);
  });
}

namespace {

template <class Process, class Ended>
Task<void> drain_worker(Process& process, Ended ended) {
  (void)co_await process.worker.drain();
  ended();
}

}  // namespace

// Not at once: a controller's call does this.
void Validator::raise(std::size_t count) {
  ZEF_CHECK(count > count_ && count <= slots_.size());
  added_ += count - std::exchange(count_, count);
  supervisor_.post([this] {
    for (std::size_t i = 0; i < count_; ++i)
      if (!slots_[i].process) start_worker(i);
  });
}

void Validator::end_last() {
  ++retired_;
  const std::size_t slot = --count_;
  supervisor_.post([this, slot] {
    Slot& where = slots_[slot];
    where.strays.clear();
    if (!where.process || slot < count_) return;
    if (!where.process->serving) return where.process.reset();
    stop_worker(slot);
  });
}

void Validator::stop_worker(std::size_t slot) {
  WorkerProcess* process = slots_[slot].process.get();
  if (process == nullptr || !process->serving || std::exchange(process->draining, true)) return;
  process->scope.spawn(drain_worker(*process, [this, slot, process] { ended(slot, process); }));
}

void Validator::set_load(std::uint64_t percent) {
  constexpr std::uint64_t percent_per_worker = 100;
  load_percent_ = percent;
  if (!options_.pool || !started()) return;
  const std::size_t wanted = std::min<std::size_t>(1 + percent / percent_per_worker, slots_.size());
  if (wanted > count_) raise(wanted);
  while (wanted < count_) end_last();
}

void Validator::start_balancer() {
  balancer_ = std::make_unique<BalancerProcess>(*this, schedule_.make_process(), rng_.fork());
  balancer_->executor.serve_as(fmt::format("the balancer of validator {}", index_));
  const auto started = balancer_->balancer.start();
  ZEF_CHECK(started);
}

// Those that were replaced count like all others: one that owns nothing does not learn of it.
template <class Visit>
void Validator::for_each_process(Visit visit) const {
  for (const Slot& slot : slots_) {
    if (slot.process) visit(*slot.process);
    for (const auto& stray : slot.strays) visit(*stray);
  }
}

bool Validator::complete() const {
  if (platform_)
    return platform_->only_worker() != nullptr && platform_->only_worker()->shard_count() == protocol::shard_count;
  for (std::size_t i = 0; i < slots_.size(); ++i)
    if ((slots_[i].process != nullptr) != (i < count_)) return false;
  bool all_serve = true;
  std::size_t shards = 0;
  for_each_process([&](const WorkerProcess& process) {
    all_serve &= process.serving && !process.draining && !process.worker.moving();
    shards += process.worker.shard_count();
  });
  if (!all_serve || shards != protocol::shard_count) return false;
  std::bitset<protocol::shard_count> served;
  for_each_process([&](const WorkerProcess& process) {
    for (std::uint16_t i = 0; i < protocol::shard_count; ++i)
      if (process.worker.serves(protocol::ShardId(i))) served.set(i);
  });
  return served.all();
}

std::vector<const worker::Worker*> Validator::workers() const {
  std::vector<const worker::Worker*> found;
  if (platform_ && platform_->only_worker() != nullptr) found.push_back(platform_->only_worker());
  for_each_process([&](const WorkerProcess& process) {
    if (process.serving) found.push_back(&process.worker);
  });
  return found;
}

const worker::Worker* Validator::worker_in(std::size_t slot) const {
  const WorkerProcess* process = slots_[slot].process.get();
  return process != nullptr && process->serving ? &process->worker : nullptr;
}

bool Validator::all_have_shards() const {
  for (std::size_t i = 0; i < count_; ++i)
    if (!slots_[i].process || slots_[i].process->worker.shard_count() == 0) return false;
  return true;
}

protocol::Totals Validator::totals() const {
  if (platform_ && complete()) return platform_->only_worker()->totals();
  protocol::Totals sum;
  for_each_process([&](const WorkerProcess& process) { add_to(sum, process.worker.totals()); });
  return sum;
}

void Validator::count_up(std::map<std::string, std::uint64_t>& counters) const {
  for_each_process([&](const WorkerProcess& process) {
    const auto checkpoints = process.worker.metrics().checkpoints;
    counters["checkpoints: whole shards"] += checkpoints.whole_shards;
    counters["checkpoints: changed shards"] += checkpoints.changed_shards;
    counters["garbage: slots deleted"] += process.worker.metrics().garbage.slots;
    if (cools()) counters["tables: cache misses"] += process.worker.metrics().cold_reads.misses;
  });
  if (cools()) counters["tables: objects damaged"] += tables_damaged_;
  if (!controllers_) return;
  counters["pools"] += options_.pool ? 1 : 0;
  counters["controllers: workers added"] += added_;
  counters["controllers: workers retired"] += retired_;
}

void Validator::crash_worker(std::size_t slot, Duration down, bool power) {
  Slot& where = slots_[slot];
  if (power) network_.silence(sites_[platform_ ? 0 : slot]);
  if (platform_) return platform_->kill(down);
  where.strays.clear();
  if (!where.process) return;
  where.process.reset();
  restart_later(slot, down);
}

void Validator::double_worker(std::size_t slot) {
  if (platform_) return platform_->add_instance();
  if (options_.pool) return stop_worker(slot);
  Slot& where = slots_[slot];
  if (!where.process) return;
  where.strays.push_back(std::move(where.process));
  start_worker(slot);
}

void Validator::double_worker_without_anchor(std::size_t slot) {
  Slot& where = slots_[slot];
  ZEF_CHECK(where.process);
  double_worker(slot);
  bucket_.deny_anchor_writes(where.process->executor);
  std::swap(where.process, where.strays.back());
}

void Validator::stall_worker(std::size_t slot, Duration time) {
  if (platform_) return platform_->freeze(time);
  WorkerProcess* process = slots_[slot].process.get();
  if (process == nullptr) return;
  process->executor.stand_still(time);
  if (!process->serving) return;
  std::erase_if(stale_routes_, [this](const StaleRoute& route) { return route.until + restart_max < schedule_.now(); });
  stale_routes_.push_back(
      {schedule_.now() + time, stale_queries_max,
       std::make_unique<net::RpcClient>(supervisor_, *stale_transport_, process->worker.client_address())});
}

ledger::WorkerId Validator::cut_off_store(std::size_t slot) {
  bucket_.cut_off(slots_[slot].process->executor);
  return slots_[slot].process->worker.id();
}

void Validator::on_query(ByteView query) {
  if (platform_) platform_->query();
  for (StaleRoute& route : stale_routes_) {
    if (route.until < schedule_.now() || route.queries_left == 0 || !rng_.chance(300'000)) continue;
    --route.queries_left;
    route.worker->call(query, route.until - schedule_.now() + restart_max, [](const Result<Bytes>&) {});
  }
}

void Validator::crash_balancer(Duration down, bool power) {
  if (power) network_.silence(sites_.back());
  if (!balancer_) return;
  balancer_.reset();
  supervisor_.after(down, [this] {
    if (!balancer_ && !is_stopped_) start_balancer();
  });
}

void Validator::stop_for_good() {
  is_stopped_ = true;
  balancer_.reset();
}

namespace {

Task<void> give_shards(worker::Worker& giver, std::vector<protocol::ShardId> shards, ledger::WorkerId to) {
  (void)co_await giver.give(std::move(shards), to);
}

ledger::WorkerId new_owner_id(Rng& rng) {
  ledger::WorkerId id;
  rng.fill(id.bytes);
  return id;
}

Task<void> fail_over_shards(Executor& executor, store::ObjectStore& store, Rng& rng, ledger::WorkerId victim,
                            ledger::WorkerId new_owner) {
  (void)co_await ledger::fail_over(executor, store, rng, new_owner_id(rng), victim,
                                   [new_owner](protocol::ShardId) { return new_owner; });
}

}  // namespace

void Validator::move_shards(std::size_t from, std::size_t to) {
  WorkerProcess* giver = slots_[from].process.get();
  WorkerProcess* receiver = slots_[to].process.get();
  if (giver == nullptr || receiver == nullptr || !giver->serving || !receiver->serving) return;
  std::vector<protocol::ShardId> shards;
  const std::uint64_t chance = rng_.pick(4) == 0 ? 1'000'000 : rng_.between(1'000, 500'000);
  for (const worker::ShardReport& shard : giver->worker.report().shards)
    if (rng_.chance(chance)) shards.push_back(shard.shard);
  if (!shards.empty()) giver->scope.spawn(give_shards(giver->worker, std::move(shards), receiver->worker.id()));
}

void Validator::fail_over_worker(std::size_t victim, std::size_t new_owner) {
  WorkerProcess* dead = slots_[victim].process.get();
  WorkerProcess* next = slots_[new_owner].process.get();
  if (dead == nullptr || next == nullptr || !dead->serving || !next->serving) return;
  failed_over_ = true;
  if (tidied_up_) tidy_up();  // a fault that was scheduled before the faults stopped
  rescuers_.spawn(fail_over_shards(supervisor_, *rescuers_store_, rng_, dead->worker.id(), next->worker.id()));
}

void Validator::correct_slow_clocks() {
  if (platform_) platform_->correct_slow_clocks();
  for (const Slot& slot : slots_)
    if (slot.process) slot.process->executor.correct_slow_wall();
}

void Validator::jump_clocks(Duration by) {
  if (platform_) platform_->jump_clocks(by);
  for (const Slot& slot : slots_)
    if (slot.process) slot.process->executor.jump_wall(by);
}

}  // namespace zef::sim
