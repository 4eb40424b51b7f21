#include "daemon/single_validator.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/log.h"
#include "daemon/single_note.h"
#include "daemon/worker_tuning.h"
#include "ledger/external_key.h"
#include "store/advice.h"

namespace zef::daemon {
namespace {

namespace cause = ledger::peer::cause;
using ActivationState = worker::OnDemand::State;

constexpr Duration single_drain_time_max = std::chrono::seconds(2);  // of each kind of port

net::Address inside_address() { return {net::MemoryNetwork::inside_host, 0}; }

// Details may name the store, so the public port shows only what precedes the colon of each line.
std::string cause_in(const std::string& line) { return line.substr(0, line.find(':')); }

std::string causes_only(const std::string& lines) {
  std::string causes;
  for (const std::string& line : terminal::split_value(lines, '\n'))
    if (!line.empty()) causes += cause_in(line) + "\n";
  return causes;
}

}  // namespace

SingleValidator::SingleValidator(Parts parts, Options options)
    : parts_(parts),
      options_(std::move(options)),
      on_demand_({parts.process.loop, parts.process.rng, parts.process.store->store(), *transport_, *transport_},
                 parts.genesis, parts.key, on_demand_options(),
                 {.on_awake = [this](worker::Worker& /*worker*/) { on_awake(); },
                  .on_gone = [this](worker::Worker& /*worker*/) { on_gone(); }}),
      balancer_(parts.process.loop, parts.process.rng, parts.process.store->store(), *transport_, balancer_options()) {
  balancer_.know_network(protocol::Network(parts.genesis).id);
  parts.process.pages->watch({.known = [this] { return faults(); },
                              .check = [this](Duration fresh_for) { return on_demand_.check_health(fresh_for); }});
}

SingleValidator::~SingleValidator() { parts_.process.pages->watch({}); }

worker::OnDemand::Options SingleValidator::on_demand_options() {
  worker::OnDemand::Options on_demand = options_.on_demand;
  on_demand.worker.name = "w0";
  on_demand.worker.client_address = on_demand.worker.internal_address = inside_address();
  return on_demand;
}

balancer::Options SingleValidator::balancer_options() {
  balancer::Options options = options_.balancer;
  if (options.address.host.empty()) options.address = inside_address();
  options.local = [this] { return on_query(); };
  return options;
}

// ---- start and stop

Result<SingleValidator::Addresses> SingleValidator::listen() {
  ZEF_TRY_ASSIGN(const auto& binary, balancer_.start());
  options_.gateway.balancers = {binary};
  gateway_ = std::make_unique<gateway::Gateway>(parts_.process.loop, *transport_, options_.gateway);
  add_health_routes();
  ZEF_TRY_ASSIGN(const auto& http, gateway_->start());
  return Addresses{.binary = options_.balancer.address.host.empty() ? std::nullopt : std::optional(binary),
                   .binary_tls = balancer_.tls_address(),
                   .http = http};
}

Task<Result<void>> SingleValidator::start() {
  ZEF_CO_TRY(co_await on_demand_.start());
  if (const std::string leak = co_await parts_.process.store->leak(); !leak.empty()) log::error("store", "{}", leak);
  store::ServerStore& server = *parts_.process.store;
  ServerPages& pages = *parts_.process.pages;
  ZEF_CO_TRY_ASSIGN(const auto& mark, co_await store_mark(server.store()));
  pages.identify(store_mark_header, mark);
  if (on_demand_.state() == ActivationState::resting) {  // otherwise its wake registers it
    const SingleNote note{parts_.process.loop.wall_now(), pages.address()};
    if (const auto noted = co_await write_single_note(server.without_retries(), note); !noted)
      log::warning("store", "'zef status' cannot find this process before its first wake: {}", noted.error().message);
  }
  started_ = true;
  if (signer_ != nullptr) scope_.spawn(watch_signer());
  go_quiet();
  co_return Result<void>{};
}

Task<Result<void>> SingleValidator::stop() {
  net::Loop& loop = parts_.process.loop;
  const MonotonicTime close_by = loop.now() + stop_time_max - std::chrono::seconds(1);
  const auto drain_time = [&] { return std::clamp(close_by - loop.now(), Duration::zero(), single_drain_time_max); };
  // The next wake completes what is left undone, but it cannot repair from this process's memory.
  const Result<void> rested = co_await on_demand_.stop();
  const bool is_damaged = !rested && rested.error().kind == ErrorKind::corrupt;
  while (recording_) co_await changed_.wait();
  co_await gateway_->drain(drain_time());
  const auto drained = std::make_shared<Event>(loop);
  balancer_.drain([drained] { drained->set(); });
  co_await drained->wait_for(drain_time());
  co_return is_damaged ? rested : on_demand_.last_save();
}

// ---- queries

// An awake worker admits a query at once. Otherwise one query waits on behalf of all.
std::optional<protocol::Refusal> SingleValidator::on_query() {
  if (!std::exchange(entering_, true)) scope_.spawn(enter());
  if (entering_) route_to(nullptr);
  if (entering_ || !refused_) return std::nullopt;
  return protocol::Unavailable{public_cause()};
}

Task<> SingleValidator::enter() {
  if (on_demand_.state() != ActivationState::stopped && !backing_off()) watch_store();
  const auto visit = co_await on_demand_.enter();
  entering_ = false;
  refused_ = !visit;
  visit ? route_to(on_demand_.worker()) : go_quiet();
}

Task<Result<Bytes>> SingleValidator::call_worker(ledger::peer::PeerRequest request) {
  if (on_demand_.state() != ActivationState::stopped && !backing_off()) watch_store();
  const auto visit = co_await on_demand_.enter();
  if (!visit || on_demand_.worker() == nullptr) {
    go_quiet();
    co_return fail(ErrorKind::unavailable, public_cause());
  }
  net::RpcClient link(parts_.process.loop, *transport_, on_demand_.worker()->internal_address());
  co_return co_await link.call(codec::encode(request), options_.balancer.hold_time_max);
}

void SingleValidator::route_to(const worker::Worker* worker) {
  const auto id = worker != nullptr ? std::optional(worker->id()) : std::nullopt;
  if (std::exchange(routed_to_, id) == id) return;
  if (worker == nullptr) return balancer_.route_all_to(std::nullopt);
  balancer_.route_all_to(
      ledger::WorkerHead{.worker = *id, .name = "w0", .client_address = net::to_string(worker->client_address())});
}

void SingleValidator::on_awake() {
  watch_store();  // a health check may have woken it
  active_worker_ = on_demand_.worker();
  if (was_damaged_) on_demand_.worker()->scrub_soon();  // or the fault would vanish until the next scrub
  woken_.set();
  options_.costs.measures = [this] { return costs_wanted_; };
  meter_.emplace(parts_.process.loop, parts_.process.store->store(), options_.costs).start();
  while_awake_.spawn(serve_scrub_requests(parts_.process.loop, parts_.process.store->store(), [this] {
    if (worker::Worker* worker = on_demand_.worker()) worker->scrub_soon();
  }));
  if (!std::exchange(recording_, true)) scope_.spawn(keep_records());
}

void SingleValidator::on_gone() {
  if (const std::string missing = parts_.process.store->missing_directory(); !missing.empty())
    log::error("store", "the store was deleted or moved: {}", missing);
  route_to(nullptr);
  if (active_worker_ != nullptr) {
    const auto last = active_worker_->faults();
    const auto fault = std::ranges::find(last, cause::signer, &ledger::peer::WorkerFault::cause);
    if (signer_ != nullptr && fault != last.end()) signer_error_ = fault->detail;
    was_damaged_ = std::ranges::count(last, cause::damage, &ledger::peer::WorkerFault::cause) > 0;
    conflicts_ = active_worker_->totals().conflicts;
  }
  woken_.reset();
  earlier_activity_ = activity();
  earlier_work_ = work();
  active_worker_ = nullptr;
  if (meter_ && meter_->rates()) last_rates_ = meter_->rates();
  meter_.reset();
  while_awake_.clear();
  changed_.set();
  changed_.reset();
  scope_.spawn(after_stop());
}

// ---- the other users of the store

// Runs once OnDemand has destroyed the worker and settled its own state.
Task<> SingleValidator::after_stop() {
  co_await sleep_for(parts_.process.loop, Duration::zero());
  constexpr Duration seal_poll_period = std::chrono::milliseconds(20);  // sealing the WAL has no callback
  while (on_demand_.state() == ActivationState::falling_asleep)
    co_await sleep_for(parts_.process.loop, seal_poll_period);
  go_quiet();
}

ServerWork SingleValidator::work() const {
  ServerWork sum = active_worker_ != nullptr ? work_of(*active_worker_) : earlier_work_;
  if (active_worker_ != nullptr) {
    sum.operations += earlier_work_.operations;
    sum.fees += earlier_work_.fees;
    sum.cold_hits += earlier_work_.cold_hits;
    sum.cold_misses += earlier_work_.cold_misses;
  }
  sum.bytes_sent = balancer_.metrics().bytes_sent;
  sum.kms_signatures = ledger::billed_signatures(parts_.key);
  return sum;
}

// One registry entry for each wake. The next wake does not wait for the end of the previous entry.
Task<> SingleValidator::keep_records() {
  ServerProcess& process = parts_.process;
  while (recorded_wakes_ < on_demand_.metrics().wakes) {
    recorded_wakes_ = on_demand_.metrics().wakes;
    ServerRole role(process, "validator", "w0", [this] { return work(); }, recorded_);
    LogShipping shipping(parts_.logs, process.loop, process.rng, process.store->store(), /*short_lived=*/true);
    shipping.start();
    while (active_worker_ != nullptr) co_await changed_.wait();
    if (before_rest_) co_await before_rest_();
    if (conflicts_ > 0)
      if (const auto noted = co_await note_conflicts(process.store->store(), conflicts_); !noted)
        log::error("store", "cannot note the evidence of equivocation for 'zef status': {}", noted.error().message);
    co_await shipping.finish();
    co_await role.end();
    recorded_ = role.recorded();
  }
  recording_ = false;
  changed_.set();
  changed_.reset();
  go_quiet();
}

void SingleValidator::watch_store() {
  if (std::exchange(watching_store_, true)) return;
  parts_.process.store->log_outages();
  parts_.process.pages->resting(false);
}

void SingleValidator::go_quiet() {
  const ActivationState now = on_demand_.state();
  const bool has_worker =
      now == ActivationState::waking || now == ActivationState::awake || now == ActivationState::falling_asleep;
  if (!started_ || has_worker || recording_ || entering_) return;
  watching_store_ = false;
  parts_.process.store->stop_watching();
  parts_.process.pages->resting(true);
}

// ---- what others see

SingleValidator::Activity SingleValidator::activity() const {
  if (active_worker_ == nullptr) return earlier_activity_;
  const worker::Tick::Metrics& ticks = active_worker_->ticks();
  return {earlier_activity_.queries + ticks.client_queries, earlier_activity_.votes + ticks.votes};
}

// An awake worker watches its signer itself, but needs seconds to notice what is already known.
Task<> SingleValidator::watch_signer() {
  for (;; co_await sleep_for(parts_.process.loop, std::chrono::seconds(2))) {
    if (on_demand_.worker() != nullptr && signer_error_.empty()) continue;
    const auto responds = co_await signer_->ping();
    signer_error_ = responds ? "" : responds.error().message;
  }
}

std::vector<ledger::peer::WorkerFault> SingleValidator::faults() const {
  std::vector<ledger::peer::WorkerFault> all = on_demand_.faults();
  if (!signer_error_.empty() && std::ranges::count(all, cause::signer, &ledger::peer::WorkerFault::cause) == 0)
    all.push_back({cause::signer, signer_error_});
  if (on_demand_.worker() != nullptr) return all;
  // To a worker, a store that was deleted looks like a takeover.
  if (std::string missing = on_demand_.metrics().losses > 0 ? parts_.process.store->missing_directory() : "";
      !missing.empty())
    all.insert(all.begin(), {cause::store, std::move(missing)});
  else if (lost())
    all.insert(all.begin(), {cause::backing_off, public_cause()});
  // A worker that is waking or falling asleep tests nothing, but may be waiting for the anchor.
  const store::ServerStore* anchor = parts_.process.store->companion();
  const bool store_fails = !parts_.process.store->known_outage().empty() ||
                           std::ranges::count(all, cause::store, &ledger::peer::WorkerFault::cause) > 0;
  if (const std::string outage = anchor != nullptr ? anchor->known_outage() : ""; !outage.empty() && !store_fails)
    all.push_back({cause::store, fmt::format("{}: {}", store::advice::of_anchor, outage)});
  return all;
}

std::string_view SingleValidator::state() const {
  const ActivationState now = on_demand_.state();
  if (backing_off() || (now != ActivationState::resting && now != ActivationState::backing_off)) return name_of(now);
  return !started_ ? "starting" : watching_store_ ? "falling_asleep" : "resting";
}

std::string SingleValidator::public_cause() const {
  if (!backing_off()) return "this process is stopping, or is waiting for its store";
  return fmt::format("{}; this process refuses queries for another {} s",
                     lost() ? "another process has taken over" : "the last wake failed",
                     std::chrono::ceil<std::chrono::seconds>(on_demand_.retry_after()).count());
}

bool SingleValidator::lost() const {
  return backing_off() && std::ranges::count(on_demand_.faults(), "store", &ledger::peer::WorkerFault::cause) == 0;
}

void SingleValidator::add_health_routes() {
  gateway_->router().add({.method = "GET",
                          .path = "/readyz",
                          .summary = "Succeeds while the validator serves or rests. It does not wake it"},
                         [this](const rest::Request& /*request*/, rest::Reply reply) {
                           net::Page page = parts_.process.pages->page("/readyz");
                           page.body = causes_only(page.body);
                           for (auto& [name, value] : page.headers)
                             if (name == fault_header) value = cause_in(value);
                           reply.send(std::move(page));
                         });
  gateway_->router().add(
      {.method = "GET", .path = "/v1/status", .summary = "Whether this process is awake. It does not wake it"},
      [this](const rest::Request& /*request*/, rest::Reply reply) {
        reply.send(rest::json_page({{"mode", "single"},
                                    {"state", state()},
                                    {"cause", backing_off() ? public_cause() : ""},
                                    {"wakes", on_demand_.metrics().wakes}}));
      });
}

std::optional<costs::Rates> SingleValidator::cost_rates() {
  costs_wanted_ = true;
  if (meter_ && meter_->rates()) return meter_->rates();
  if (last_rates_ && parts_.process.loop.wall_now() - last_rates_->until > std::chrono::hours(1)) last_rates_.reset();
  return last_rates_;
}

SingleValidator::Metrics SingleValidator::metrics() const {
  return {.awake = on_demand_.worker() != nullptr, .backing_off = backing_off(), .on_demand = on_demand_.metrics()};
}

void describe_single(metrics::Exposition& page, const SingleValidator::Metrics& now) {
  page.gauge("zef_validator_awake", "1 while the validator's worker serves; otherwise 0", now.awake);
  page.gauge("zef_validator_backing_off",
             "1 while the process refuses queries because another process took over or a wake failed; otherwise 0",
             now.backing_off);
  page.counter("zef_validator_wakes_total", "Times that the process has taken over the shards", now.on_demand.wakes);
  page.counter("zef_validator_failed_wakes_total",
               "Wakes that failed, and awake periods that ended because another process took over",
               now.on_demand.failed_wakes + now.on_demand.losses);
}

}  // namespace zef::daemon
