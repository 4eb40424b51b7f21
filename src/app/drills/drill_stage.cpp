#include "drills/drill_stage.h"

#include <set>

#include "daemon/process.h"

namespace zef::drills {

using namespace terminal;
using namespace localnet;

namespace {

using ledger::WorkerId;
using namespace std::chrono_literals;

constexpr std::uint64_t drill_validators = 4;
constexpr Duration observe_period = 100ms;

std::string label(const ledger::WorkerHead& head) {
  return fmt::format("{} ({})", head.name, head.worker.hex().substr(0, 6));
}

}  // namespace

Result<void> DrillStage::prepare(std::uint64_t workers_min, std::vector<std::string> worker_flags,
                                 std::vector<std::string> controller_flags) {
  LocalNetworkOptions options{.validators = drill_validators,
                              .workers = workers_min,
                              .workers_max = flags.workers,
                              .accounts = flags.accounts,
                              .store = flags.store,
                              .fee_period_ms = 1000,
                              .flush_delay_ms = flags.flush_delay_ms,
                              .checkpoint_every_ms = flags.checkpoint_every_ms,
                              .wallet = false,
                              .gateway = flags.gateway,
                              .worker_flags = std::move(worker_flags),
                              .controller_flags = std::move(controller_flags),
                              .restart_delay = std::chrono::milliseconds(flags.restart_after_ms)};
  if (!options.flush_delay_ms && !flags.store.empty() && !flags.store.starts_with("file:")) options.flush_delay_ms = 25;
  ZEF_TRY(open("drill", options, flags.dir));
  network->on_news([this](const std::string& line) { report.note(line); });
  ZEF_TRY_ASSIGN(auto& cosigners, cosigner_keys());
  load = std::make_unique<DrillLoad>(loop, *network, network->addresses().front(), std::move(cosigners));
  load->pace().set_rate(flags.rate);
  return {};
}

Task<Result<void>> DrillStage::start() {
  ZEF_CO_TRY(co_await network->start_validator(0));
  ZEF_CO_TRY_SET(internal_, daemon::open_internal(loop, network->directory().tls_path(0), "controller"));
  ZEF_CO_TRY_SET(store_, store::ServerStore::open(loop, rng, network->directory().store_url(0)));
  fleet_ = std::make_unique<controller::Fleet>(loop, rng, store_->store(), *internal_,
                                               controller::FleetOptions{.report_every = 500ms, .find_every = 500ms});
  fleet_->start();
  record_ = std::make_unique<costs::ProcessRecord>(
      loop, rng, store_->without_retries(),
      costs::ProcessRecord::Options{
          .role = "observer", .name = "drill", .usage = [this] { return costs::asked_of_store(store_->metrics()); }});
  record_->start();
  report.begin();
  scope_.spawn(observe());
  co_return Result<void>{};
}

Task<> DrillStage::finish() {
  co_await load->pace().stop();
  report.found = co_await load->check();
  scope_.clear();
  fleet_.reset();
  co_await network->stop();
  co_await record_->end();
}

// ---- what happens

Task<> DrillStage::observe() {
  for (;;) {
    (void)co_await fleet_->owners();
    compare_with_before();
    co_await sleep_for(loop, observe_period);
  }
}

// Workers that come and go, and those that get their first shard or lose their last one.
void DrillStage::compare_with_before() {
  std::map<std::string, std::size_t> now;
  for (const ledger::WorkerHead& head : fleet_->map().workers) now[label(head)] = shards_of(head.worker);
  for (const controller::FleetMember& member : fleet_->members()) now.emplace(label(member.head), 0);
  for (const auto& [name, count] : now) {
    const auto before = shards_before_.find(name);
    if (before == shards_before_.end())
      report.note(fmt::format("{} joined with {} shards", name, count));
    else if ((before->second == 0) != (count == 0))
      report.note(fmt::format("{} now has {} shards", name, count));
  }
  for (const auto& [name, count] : shards_before_)
    if (!now.contains(name)) report.note(fmt::format("{} left", name));
  shards_before_ = std::move(now);
}

std::size_t DrillStage::shards_of(const WorkerId& worker) const {
  return static_cast<std::size_t>(std::ranges::count(fleet_->map().entries, worker, &ledger::ShardEntry::owner));
}

std::size_t DrillStage::orphans() const {
  std::set<WorkerId> live;
  for (const ledger::WorkerHead& head : fleet_->map().workers)
    if (std::holds_alternative<ledger::Active>(head.state)) live.insert(head.worker);
  std::size_t count = 0;
  for (const ledger::ShardEntry& entry : fleet_->map().entries) count += !live.contains(entry.owner);
  return count;
}

std::size_t DrillStage::serving() const {
  std::set<WorkerId> owners;
  for (const ledger::ShardEntry& entry : fleet_->map().entries) owners.insert(entry.owner);
  return owners.size();
}

std::optional<controller::FleetMember> DrillStage::member(const std::string& name) const {
  for (const controller::FleetMember& member : fleet_->members())
    if (member.head.name == name) return member;
  return std::nullopt;
}

bool DrillStage::is_back(const ledger::WorkerHead& before) const {
  const auto now = member(before.name);
  return now && now->head.worker != before.worker && now->report;
}

std::size_t DrillStage::worker_processes() const {
  std::size_t count = 0;
  const auto views = network->validators();
  for (const ProcessView& worker : views.front().workers) count += worker.pid > 0;
  return count;
}

}  // namespace zef::drills
