#include "measurements/scale_cluster.h"

#include <fmt/core.h>

#include <optional>

#include "daemon/process_usage.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "net/loop_probe.h"
#include "store/faulty_store.h"

namespace zef::measurements {
namespace {

constexpr Duration scale_step = std::chrono::microseconds(100);
constexpr Duration scale_idle_step = std::chrono::milliseconds(1);
constexpr Duration scale_wait_max = std::chrono::minutes(1);  // of virtual time
constexpr Duration scale_map_period = std::chrono::seconds(1);
constexpr Duration scale_flush_delay = std::chrono::milliseconds(2);  // as in `zef bench`

}  // namespace

struct ScaleCluster::Core {
  net::Loop loop;
  std::unique_ptr<net::Transport> clients;
  std::unique_ptr<net::Transport> internal;
  std::unique_ptr<store::ObjectStore> store;
  std::unique_ptr<worker::Worker> worker;
  MonotonicTime busy_until{};
  double cpu_us = 0;
  std::optional<Result<void>> started;
  TaskScope scope;
};

ScaleCluster::ScaleCluster(const protocol::Genesis& genesis, const crypto::SigningKey& key, Rng& rng)
    : genesis_(genesis), key_(key), rng_(rng) {}
ScaleCluster::~ScaleCluster() = default;

const worker::Worker& ScaleCluster::worker(std::size_t index) const { return *cores_.at(index)->worker; }

Result<void> ScaleCluster::add_worker(const std::string& name, const std::filesystem::path& tls_directory) {
  Core& core = *cores_.emplace_back(std::make_unique<Core>());
  net::follow_clock(core.loop, clock_);
  core.clients = net::make_tcp_transport(core.loop);
  ZEF_TRY_ASSIGN(const auto& files, net::make_node_certificate(tls_directory, name));
  ZEF_TRY_SET(core.internal, net::make_tls_transport(core.loop, files));
  core.store =
      std::make_unique<store::FaultyStore>(store::make_memory_store(core.loop, bucket_), core.loop, rng_,
                                           store::FaultPlan{.delay_min = store_latency, .delay_max = store_latency});
  worker::WorkerOptions options;
  options.name = name;
  options.client_address = options.internal_address = {"127.0.0.1", 0};
  options.log.flush_delay = scale_flush_delay;
  options.directory.period = scale_map_period;
  // A run is too short to give periodic work its true share.
  options.checkpoints.every = Duration::zero();
  options.fee_period = std::chrono::hours(24);
  core.worker = std::make_unique<worker::Worker>(
      worker::Worker::World{core.loop, rng_, *core.store, *core.clients, *core.internal}, genesis_, key_, options);
  core.scope.spawn(net::detail::keep_result(core.worker->start(), core.started));
  return {};
}

Result<void> ScaleCluster::start(std::size_t workers, const std::filesystem::path& tls_directory) {
  std::vector<std::string> names;
  while (names.size() < workers) names.push_back(fmt::format("w{}", names.size()));
  net::Loop setup;
  const auto store = store::make_memory_store(setup, bucket_);
  const ledger::StoreIdentity identity{protocol::Network(genesis_).id, protocol::ValidatorIndex(0)};
  ZEF_TRY(net::run_flow(setup, ledger::initialise_store(*store, rng_, identity, names)));
  ZEF_TRY(net::make_internal_ca(tls_directory));
  for (const std::string& name : names) ZEF_TRY(add_worker(name, tls_directory));
  const MonotonicTime give_up = now() + scale_wait_max;
  for (const auto& core : cores_) {
    while (!core->started && now() < give_up) idle_for(scale_idle_step);
    if (!core->started) return fail(ErrorKind::unavailable, "a worker of the benchmark did not start");
    ZEF_TRY(*core->started);
  }
  idle_for(2 * scale_map_period);
  return {};
}

void ScaleCluster::step() {
  clock_.time += scale_step;
  for (const auto& core : cores_) {
    if (now() < core->busy_until) continue;
    const double before = daemon::thread_processor_us();
    if (!core->loop.turn(Duration::zero())) continue;  // a real worker would be asleep
    const double used = daemon::thread_processor_us() - before;
    core->cpu_us += used;
    core->busy_until = now() + std::chrono::duration_cast<Duration>(std::chrono::duration<double, std::micro>(used));
  }
}

void ScaleCluster::idle_for(Duration time) {
  for (const MonotonicTime until = now() + time; now() < until; step()) clock_.time += scale_idle_step - scale_step;
}

Result<protocol::Totals> ScaleCluster::settle() {
  for (const MonotonicTime give_up = now() + scale_wait_max; now() < give_up; idle_for(10 * scale_idle_step)) {
    protocol::Totals totals;
    for (const auto& core : cores_) add_to(totals, core->worker->totals());
    if (totals.effects_waiting == 0) return totals;
  }
  return fail(ErrorKind::unavailable, "the workers of the benchmark did not deliver all effects");
}

ScaleCounters ScaleCluster::counters() const {
  ScaleCounters sum;
  for (const auto& core : cores_) {
    const worker::Metrics metrics = core->worker->metrics();
    sum.cpu_us += core->cpu_us;
    sum.signatures_verified += static_cast<double>(metrics.ticks.signatures_verified);
    sum.queries += static_cast<double>(metrics.ticks.queries);
    sum.peer_messages += static_cast<double>(metrics.ticks.peer_messages);
    sum.ticks += static_cast<double>(metrics.ticks.ticks);
    sum.puts += static_cast<double>(metrics.log.segments);
  }
  return sum;
}

}  // namespace zef::measurements
