#include "daemon/worker_process.h"
#include "daemon/startup.h"

#include <unistd.h>

#include <csignal>
#include <map>
#include <set>

#include "base/log.h"
#include "client/genesis_file.h"
#include "crypto/verify_check.h"
#include "daemon/allocator.h"
#include "daemon/process_usage.h"
#include "ledger/map/roster.h"
#include "ledger/pool.h"
#include "metrics/roles.h"
#include "net/asio_transport.h"
#include "net/own_address.h"

namespace zef::daemon {

using namespace terminal;

namespace {

constexpr Duration predecessor_wait = std::chrono::seconds(2);  // what a restart after a power cut loses

// The address to advertise instead of `listen`: the flag's value, or for a wildcard one of this machine; otherwise empty.
Result<net::Address> advertised_of(std::string_view flag, const std::string& text, const net::Address& listen) {
  if (!text.empty()) {
    auto reported = net::parse_listen_address(text + ":0");  // first, as an IPv6 address has colons of its own
    if (!reported) reported = net::parse_listen_address(text);
    if (reported && !net::is_every_address(reported->host)) return reported;
    return invalid_usage("{} {}: expected the HOST or HOST:PORT at which other processes reach this worker", flag,
                         text);
  }
  if (!net::is_every_address(listen.host)) return net::Address{};
  std::string host = net::address_for_others(listen.host, net::own_addresses());
  log::info("cli", "advertising the address {} for this worker; if other processes cannot reach it, set {}", host,
            flag);
  return net::Address{std::move(host), 0};
}

Result<void> set_addresses(const WorkerFlags& flags, worker::WorkerOptions& out) {
  ZEF_TRY(check_listeners(
      {{"--listen", flags.listen}, {"--internal-listen", flags.internal_listen}, {"--metrics", flags.metrics.listen}}));
  ZEF_TRY_SET(out.client_address, listen_address("--listen", flags.listen));
  ZEF_TRY_SET(out.internal_address, listen_address("--internal-listen", flags.internal_listen));
  ZEF_TRY_SET(out.client_advertised, advertised_of("--advertise", flags.advertise, out.client_address));
  ZEF_TRY_SET(out.internal_advertised,
              advertised_of("--internal-advertise", flags.internal_advertise, out.internal_address));
  return {};
}

// Only a warning, because an upgrade must not stop a running validator.
Task<> warn_of_leak(store::ServerStore& store) {
  if (const std::string leak = co_await store.leak(); !leak.empty()) log::error("store", "{}", leak);
}

Task<> announce_worker(ServerProcess& process, ledger::WorkerId worker) {
  if (const auto joined = co_await ledger::join_roster(process.loop, process.store->store(), process.rng, worker);
      !joined)
    log::warning("cli", "the controller may take 30 s to find this worker: {}", joined.error().message);
}

// Counters of this process at one moment, by the names that `zef bench` reads.
struct WorkerProfile {
  std::map<std::string, std::uint64_t> stages_us, counts;
};

WorkerProfile profile_of(const worker::Worker& worker) {
  const worker::Metrics metrics = worker.metrics();
  WorkerProfile profile;
  profile.counts = {{"kernel_us", static_cast<std::uint64_t>(kernel_time() / std::chrono::microseconds(1))},
                    {"operations", worker.done().operations},
                    {"ticks", metrics.ticks.ticks},
                    {"signatures_verified", metrics.ticks.signatures_verified},
                    {"peer_messages", metrics.ticks.peer_messages},
                    {"wal_puts", metrics.log.segments}};
  for (std::size_t i = 0; i < worker::stage_count; ++i) {
    const auto stage = static_cast<worker::Stage>(i);
    profile.stages_us.emplace(stage_name(stage), static_cast<std::uint64_t>(worker.stages().microseconds(stage)));
  }
  return profile;
}

// The profile in a worker's last line. It starts when the worker serves, and again at each SIGUSR1, which `zef bench`
// sends after its warm-up.
class ProfileWindow {
 public:
  ProfileWindow(net::Loop& loop, const worker::Worker& worker)
      : worker_(worker), first_(std::make_shared<WorkerProfile>(profile_of(worker))) {
    loop.on_signals({SIGUSR1}, [&worker, weak = std::weak_ptr(first_)](int /*signal*/) {
      if (const auto first = weak.lock()) *first = profile_of(worker);
    });
  }
  [[nodiscard]] WorkerProfile so_far() const {
    WorkerProfile profile = profile_of(worker_);
    for (auto& [name, us] : profile.stages_us) us -= first_->stages_us.at(name);
    for (auto& [name, count] : profile.counts) count -= first_->counts.at(name);
    return profile;
  }

 private:
  const worker::Worker& worker_;
  std::shared_ptr<WorkerProfile> first_;  // the loop keeps its signal handler for longer than this lives
};

Task<Result<ExitCode>> serve_worker(ServerProcess& process, worker::Worker& worker, const WorkerFlags& flags,
                                    LogShipping& shipping) {
  ZEF_CO_TRY(co_await ledger::probe_store(process.loop, process.store->store(), process.rng,
                                          process.store->companion() != nullptr));
  ZEF_CO_TRY(co_await worker.start());
  process.stop.serving();
  process.pages->serving(
      [&worker](metrics::Exposition& page) { metrics::describe(page, worker.metrics(), worker.stages()); });
  process.pages->watch({.known = [&worker] { return worker.faults(); },
                        .check = [&worker](Duration fresh_for) { return worker.check_health(fresh_for); }});
  ServerRole role(process, "worker", flags.tuning.options.name, [&worker] { return work_of(worker); });
  TaskScope scope;
  scope.spawn(warn_of_leak(*process.store));
  scope.spawn(announce_worker(process, worker.id()));
  shipping.start();
  const ProfileWindow window(process.loop, worker);
  print_server_line({{"ready", true},
                     {"worker", flags.tuning.options.name},
                     {"client", net::to_string(worker.client_address())},
                     {"internal", net::to_string(worker.internal_address())},
                     {"metrics", process.pages->address()},
                     {"shards", worker.shard_count()},
                     {"replayed", worker.replayed_records()}});
  co_await process.stop.asked().wait();
  constexpr std::chrono::seconds stop_time_max(25);  // platforms allow 30 s
  const auto successor_wait = std::chrono::ceil<std::chrono::seconds>(flags.tuning.options.moves.successor_wait);
  scope.spawn(limit_stop(process.loop, stop_time_max + successor_wait, [&worker] { return worker.is_repairing(); }));
  const WorkerProfile profile = window.so_far();
  log::info("cli", "worker {} is draining", flags.tuning.options.name);
  process.pages->draining();
  process.pages->watch({});  // a test in flight must not outlive the worker
  const auto drained = co_await worker.drain();
  co_await role.end();
  const store::StoreMetrics& metrics = process.store->metrics();
  print_server_line({{"stopped", true},
                     {"store_puts", metrics.put.requests},
                     {"store_bytes_written", metrics.bytes_written},
                     {"stages_us", profile.stages_us},
                     {"counts", profile.counts}});
  if (!drained) co_return std::unexpected(drained.error());
  log::info("cli", "worker {} has sealed its log and is exiting", flags.tuning.options.name);
  co_return ExitCode::ok;
}

Result<ExitCode> run_named_worker(WorkerFlags flags, const Startup& startup, const std::string& certificate) {
  ZEF_TRY_ASSIGN(const auto& logs, startup.open_logs(flags.log, {"worker", flags.tuning.options.name}));
  ZEF_TRY(crypto::check_verification());
  return_idle_memory();
  log::info("cli", "worker {} verifies signatures with {}", flags.tuning.options.name, name_of(zef_verify_path()));
  ZEF_TRY(set_addresses(flags, flags.tuning.options));
  ZEF_TRY_ASSIGN(const auto& genesis, with_join_caution(client::read_known_genesis(flags.genesis)));
  ZEF_TRY(check_anchor_url(flags.tuning.anchor, flags.store.url));
  ZEF_TRY_ASSIGN(auto& secret, flags.key.prepare(startup, genesis, flags.tuning.options.newcomer));

  ServerProcess process;
  const auto clients = net::make_tcp_transport(process.loop);
  ZEF_TRY(process.join_validator(flags.tls, certificate));
  ZEF_TRY(flags.tuning.check_votes_are_kept(flags));
  if (startup.dry_run) return ExitCode::ok;
  ZEF_TRY(process.open_store(flags.store, flags.tuning.anchor));
  ZEF_TRY(process.open_metrics(flags.metrics, "worker", flags.tuning.options.name, /*needs_store=*/true));
  // Before the key is opened: a signer waits for the store too.
  ZEF_TRY(run_flow(process.loop, flags.guard.admit(process.loop, *process.store)));
  ZEF_TRY(run_flow(process.loop, admit_anchored(process.loop, process.rng, *process.store,
                                                {flags.guard.wait_for_store, flags.tuning.accept_rollback_risk})));
  flags.tuning.report_rollback_risk(process);

  worker::WorkerOptions options = flags.tuning.options_for(process, flags.store, flags.key.is_in_memory());
  options.predecessor_wait = predecessor_wait;
  const worker::Worker* self = nullptr;
  ZEF_TRY_ASSIGN(const auto& key, flags.key.open(process, std::move(secret), flags.guard.wait_for_store,
                                                 [&self] { return self->id(); }));
  if (flags.key.signer.empty()) flags.key.own.warn_of_unspendable_fees(genesis, key->public_key());
  worker::Worker worker({process.loop, process.rng, process.store->store(), *clients, *process.internal}, genesis, *key,
                        std::move(options));
  self = &worker;
  const LoopStages loop_stages(process.loop, worker.stages());
  worker.on_fatal([](Error why) {  // at once: nothing may leave this process any more
    print_err("zef: {}\n", why.message);
    ::_exit(static_cast<int>(exit_code_of(why.kind)));
  });
  LogShipping shipping(*logs, process.loop, process.rng, process.store->store());
  return run_flow(process.loop, shipping.around(serve_worker(process, worker, flags, shipping)));
}

// For a dry run: a worker's name is usually on its command line, and its machine may have only that certificate.
std::string any_worker_certificate(const std::filesystem::path& tls) {
  std::error_code ignored;
  std::set<std::string> names;
  for (const auto& file : std::filesystem::directory_iterator(tls, ignored))
    if (const std::string name = file.path().stem(); name.starts_with('w') && parse_integer<unsigned>(name.substr(1)))
      names.insert(name);
  return names.empty() ? std::string(ledger::pool_certificate) : *names.begin();
}

}  // namespace

Task<> limit_stop(Executor& executor, std::chrono::seconds limit, std::function<bool()> is_repairing) {
  constexpr Duration poll_period = std::chrono::milliseconds(100);
  ServerSignals::exit_within(limit);
  for (bool is_logged = false;;) {
    co_await sleep_for(executor, poll_period);
    if (!is_repairing()) continue;
    ServerSignals::exit_within(limit);
    if (!std::exchange(is_logged, true))
      log::warning("cli", "the stop is waiting for a repair of the store. Killing this process may lose data");
  }
}

Result<ExitCode> run_worker(const WorkerFlags& flags, const Startup& startup) {
  if (startup.dry_run && flags.tuning.options.name.empty())
    return run_named_worker(flags, startup, any_worker_certificate(flags.tls));
  if (flags.tuning.options.name != ledger::auto_name)
    return run_named_worker(flags, startup, flags.tuning.options.name);
  WorkerFlags named = flags;
  net::SystemRng rng;
  named.tuning.options.name = ledger::pool_worker_name(rng);
  return run_named_worker(named, startup, std::string(ledger::pool_certificate));
}

}  // namespace zef::daemon
