#include "cli/server/worker_command.h"

#include <unistd.h>

#include <csignal>
#include <map>
#include <set>

#include "base/log.h"
#include "cli/commands.h"
#include "client/genesis_file.h"
#include "crypto/verify_check.h"
#include "daemon/allocator.h"
#include "daemon/process.h"
#include "daemon/process_usage.h"
#include "daemon/startup.h"
#include "daemon/worker_key.h"
#include "ledger/pool.h"
#include "ledger/roster.h"
#include "metrics/roles.h"
#include "net/asio_transport.h"
#include "net/own_address.h"
#include "signer/watched_key.h"
#include "store/conformance_probe.h"
#include "store/open_store.h"
#include "worker/worker.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

using std::chrono::milliseconds;

constexpr std::uint64_t log_slots_over_a_network = 320;
constexpr Duration predecessor_wait = std::chrono::seconds(2);  // what a restart after a power cut loses

struct WorkerFlags : ProcessFlags {
  std::string listen = "127.0.0.1:0";
  std::filesystem::path genesis;
  WorkerKeyFlags key;
  WorkerTuning tuning;
  std::string internal_listen = "127.0.0.1:0";
  std::string advertise;
  std::string internal_advertise;
  std::uint64_t successor_wait_s = 0;
  std::filesystem::path tls;
};

// What others are told in the place of `listen`: what the flag says, "host" or "host:port"; an address of this machine
// if it listens at all of them; else nothing.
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

struct WorkerAddresses {
  net::Address client, internal, client_advertised, internal_advertised;
};

Result<WorkerAddresses> addresses_of(const WorkerFlags& flags) {
  ZEF_TRY(check_listeners(
      {{"--listen", flags.listen}, {"--internal-listen", flags.internal_listen}, {"--metrics", flags.metrics.listen}}));
  WorkerAddresses out;
  ZEF_TRY_ASSIGN(out.client, listen_address("--listen", flags.listen));
  ZEF_TRY_ASSIGN(out.internal, listen_address("--internal-listen", flags.internal_listen));
  ZEF_TRY_ASSIGN(out.client_advertised, advertised_of("--advertise", flags.advertise, out.client));
  ZEF_TRY_ASSIGN(out.internal_advertised,
                 advertised_of("--internal-advertise", flags.internal_advertise, out.internal));
  return out;
}

// What this process has used so far, for the controller and for operators.
worker::WorkerOptions::Usage usage_of(const store::ServerStore& store) {
  const auto us = [](Duration time) {
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
  };
  const store::StoreMetrics& asked = store.metrics();
  const store::HedgeMetrics hedges = store.hedges();
  return {.cpu = processor_time(),
          .memory_bytes = memory_bytes(),
          .store = {.puts = asked.put.requests,
                    .gets = asked.get.requests,
                    .lists = asked.list.requests,
                    .deletes = asked.del.requests,
                    .bytes_written = asked.bytes_written,
                    .bytes_read = asked.bytes_read,
                    .put_us = us(asked.put.latency.total()),
                    .get_us = us(asked.get.latency.total()),
                    .failed = asked.put.failures + asked.get.failures + asked.list.failures + asked.del.failures,
                    .hedged = hedges.second_reads,
                    .hedged_first = hedges.second_was_first}};
}

// A validator that runs goes on, as an update must not stop it.
Task<> warn_of_leak(store::ServerStore& store) {
  if (const std::string leak = co_await store.leak(); !leak.empty()) log::error("store", "{}", leak);
}

Task<> announce_worker(Process& process, ledger::WorkerId worker) {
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

Task<Result<ExitCode>> serve_worker(Process& process, worker::Worker& worker, const WorkerFlags& flags,
                                    LogShipping& shipping) {
  if (flags.key.signer.empty()) flags.guard.warn_unless_pinned();
  ZEF_CO_TRY(
      attributed_to("the store does not meet a validator's requirements",
                    co_await store::probe(process.store->store(), process.loop, process.rng, ledger::probe_prefix)));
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
  print_json({{"ready", true},
              {"worker", flags.tuning.options.name},
              {"client", net::to_string(worker.client_address())},
              {"internal", net::to_string(worker.internal_address())},
              {"metrics", process.pages->address()},
              {"shards", worker.shard_count()},
              {"replayed", worker.replayed_records()}});
  co_await process.stop.asked().wait();
  constexpr std::chrono::seconds stop_time_max(25);  // platforms allow 30 s
  ServerSignals::exit_within(stop_time_max + std::chrono::seconds(flags.successor_wait_s));
  const WorkerProfile profile = window.so_far();
  log::info("cli", "worker {} is draining", flags.tuning.options.name);
  process.pages->draining();
  process.pages->watch({});  // a test in flight must not outlive the worker
  const auto drained = co_await worker.drain();
  co_await role.end();
  const store::StoreMetrics& metrics = process.store->metrics();
  print_json({{"stopped", true},
              {"store_puts", metrics.put.requests},
              {"store_bytes_written", metrics.bytes_written},
              {"stages_us", profile.stages_us},
              {"counts", profile.counts}});
  // Everything acknowledged is durable; what is left undone is the seal, which the next worker makes.
  if (!drained) co_return std::unexpected(drained.error());
  log::info("cli", "worker {} has sealed its log and is exiting", flags.tuning.options.name);
  co_return ExitCode::ok;
}

Result<ExitCode> run_named_worker(const WorkerFlags& flags, const Startup& startup, const std::string& certificate) {
  ZEF_TRY_ASSIGN(const auto& logs, startup.open_logs(flags.log, {"worker", flags.tuning.options.name}));
  ZEF_TRY(crypto::check_verification());
  return_idle_memory();
  log::info("cli", "worker {} verifies signatures with {}", flags.tuning.options.name, name_of(zef_verify_path()));
  ZEF_TRY_ASSIGN(const auto& addresses, addresses_of(flags));
  ZEF_TRY_ASSIGN(const auto& genesis, with_join_caution(client::read_known_genesis(flags.genesis)));
  ZEF_TRY(check_anchor_url(flags.tuning.anchor, flags.store.url));
  ZEF_TRY_ASSIGN(auto& secret, flags.key.prepare(startup, genesis, flags.tuning.options.newcomer));

  Process process;
  const auto clients = net::make_tcp_transport(process.loop);
  ZEF_TRY(process.join_validator(flags.tls, certificate));
  if (startup.dry_run) return ExitCode::ok;
  ZEF_TRY(process.open_store(flags.store, flags.tuning.anchor));
  ZEF_TRY(process.open_metrics(flags.metrics, "worker", flags.tuning.options.name, /*needs_store=*/true));
  // Before the key is opened: a signer waits for the store too.
  ZEF_TRY(run_flow(process.loop, flags.guard.admit(process.loop, *process.store)));
  ZEF_TRY(run_flow(process.loop, admit_anchored(process.loop, *process.store, flags.tuning.options.name,
                                                flags.guard.wait_for_store)));

  worker::WorkerOptions options = flags.tuning.options_for(process, flags.store, flags.key.is_in_memory());
  options.client_address = addresses.client;
  options.internal_address = addresses.internal;
  options.client_advertised = addresses.client_advertised;
  options.internal_advertised = addresses.internal_advertised;
  options.predecessor_wait = predecessor_wait;
  options.moves.successor_wait = std::chrono::seconds(flags.successor_wait_s);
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
    if (const std::string name = file.path().stem(); name.starts_with('w') && whole_number<unsigned>(name.substr(1)))
      names.insert(name);
  return names.empty() ? std::string(ledger::pool_certificate) : *names.begin();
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

}  // namespace

void WorkerTuning::add_to(CLI::App& app) {
  add_anchor_option(app, anchor);
  app.add_flag("--anchor-wait", options.watermark.wait,
               "Hold every response until the anchor has recorded its WAL slot. This adds one write to each, and "
               "protects the last seconds before a crash too. Needs store format 5");
  app.add_flag("--newcomer", options.newcomer,
               "Accept a key that joins the committee in the next epoch. Until then the worker executes certificates "
               "but does not vote (docs/operate/reconfiguration.md)");
  add_ranged(app, "--flush-delay-ms", flush_delay_ms, 0, 10'000,
             "Time in milliseconds for which a worker batches write-ahead log (WAL) records while a write is in "
             "flight. 0: no delay");
  app.add_option("--flushes-per-second", options.log.flushes_per_second_max,
                 "Maximum number of WAL writes per second, to limit costs on stores that bill per request. 0: no limit")
      ->check(CLI::NonNegativeNumber);
  add_ranged(app, "--log-slots-in-flight", options.log.in_flight_max, std::size_t{1}, ledger::slots_in_flight_max,
             "Maximum number of concurrent WAL writes");
  add_ranged(app, "--fee-period-ms", fee_period_ms, 10, 86'400'000,
             "Interval in milliseconds between payouts of collected fees to the reward accounts");
  add_ranged(app, "--checkpoint-every-ms", checkpoint_every_ms, 0, 86'400'000,
             "Interval in milliseconds between checkpoints of each shard. Workers also checkpoint at shutdown. "
             "Checkpoints shorten restarts. 0: no checkpoints");
  add_ranged(app, "--checkpoint-log-mib", checkpoint_log_mib, 1, 1'000'000,
             "Checkpoint early after this many MiB have been written to the WAL");
  add_ranged(app, "--checkpoint-log-slots", checkpoint_log_slots, 0, 1'000'000,
             "Checkpoint early after this many WAL slots. Lower values shorten failover. 0: no limit. Default: 320, or "
             "0 for file:// stores");
  add_ranged(app, "--garbage-grace-s", garbage_grace_s, 0, 31'536'000,
             "Seconds for which unreferenced objects stay in the store before they are deleted. 0: never delete them");
  add_ranged(
      app, "--publish-every-ms", publish_every_ms, 1'000, 86'400'000,
      "Interval in milliseconds between publications for auditors, if publishing is enabled (see 'zef store publish')");
  add_ranged(app, "--cool-after-s", cool_after_s, 0, 86'400,
             "Seconds without a change after which an account may move from memory into the store's tables. Needs "
             "store format 5. 0: never");
  add_ranged(app, "--account-memory-mib", account_memory_mib, 1, 1'000'000,
             "Memory in MiB for active accounts. At half of it they cool early, and at the limit orders of cold "
             "accounts must retry");
  add_ranged(app, "--table-cache-mib", table_cache_mib, 0, 1'000'000,
             "Memory in MiB for caching cold accounts. All accounts fit into about 200 bytes each");
  add_ranged(app, "--cold-reads", options.tables.reads_max, std::size_t{1}, std::size_t{256},
             "Maximum number of concurrent store reads for queries about cold accounts. Credits have as many again");
  add_ranged(app, "--table-copies", table_copies, 1, int{shard::Table::copies_max},
             "Number of copies of each new table, for repairs. Default: 1, or 2 for file:// stores");
}

worker::WorkerOptions WorkerTuning::options_for(Process& process, const StoreFlags& store, bool key_is_local) const {
  worker::WorkerOptions out = options;
  out.log.flush_delay = milliseconds(flush_delay_ms);
  if (!key_is_local) out.signing_period = signer::signing_period;
  out.fee_period = milliseconds(fee_period_ms);
  out.checkpoints.every = milliseconds(checkpoint_every_ms);
  out.checkpoints.log_bytes = checkpoint_log_mib << 20;
  // A slot on a disk is read in 0.1 ms, so that many of them cost nothing to whoever takes over.
  out.checkpoints.log_slots =
      checkpoint_log_slots.value_or(store::has_latency(store.url) ? log_slots_over_a_network : 0);
  out.garbage_grace = std::chrono::seconds(garbage_grace_s);
  out.publication.every = milliseconds(publish_every_ms);
  out.tables.cool_after = std::chrono::seconds(cool_after_s);
  out.tables.memory_bytes = account_memory_mib << 20;
  out.tables.cache_bytes = table_cache_mib << 20;
  out.tables.compaction.copies =
      static_cast<std::uint8_t>(table_copies.value_or(store::is_remote_store(store.url) ? 1 : 2));
  out.clocks = stage_clocks();
  out.usage = [&opened = *process.store] { return usage_of(opened); };
  out.store_error = [&opened = *process.store] { return opened.outage(); };
  out.known_store_error = [&opened = *process.store] { return opened.known_outage(); };
  out.publication.open =
      [&process, threads = store.threads](const std::string& url) -> Result<std::shared_ptr<store::ObjectStore>> {
    ZEF_TRY_ASSIGN(auto& opened, store::ServerStore::open(process.loop, process.rng, url, threads));
    const std::shared_ptr<store::ServerStore> shared = std::move(opened);
    return std::shared_ptr<store::ObjectStore>(shared, &shared->store());
  };
  return out;
}

ServerWork work_of(const worker::Worker& worker) {
  const worker::Worker::Done done = worker.done();
  const worker::Metrics metrics = worker.metrics();
  return {.operations = done.operations,
          .fees = static_cast<std::uint64_t>(done.fees),
          .stored_bytes = metrics.garbage.book_bytes + metrics.table_bytes,
          .kms_signatures = worker.kms_signatures(),
          .cold_hits = metrics.cold_reads.hits,
          .cold_misses = metrics.cold_reads.misses};
}

void add_worker_command(Program& program) {
  auto [app, flags] =
      add_server(program, "worker",
                 "Run a worker, which votes and executes payments for a share of a validator's accounts", run_worker);
  app.add_option(
         "--name", flags.tuning.options.name,
         "Name of the worker (w0, w1, ...), which determines its shards and its certificate in the --tls directory. "
         "auto: a member of a pool, with a random name and the certificate pool.pem; needs 'zef controller --pool'")
      ->required();
  app.add_option("--genesis", flags.genesis, "Genesis file of the network")->required();
  flags.key.add_to(app);
  app.add_option(
         "--tls", flags.tls,
         "Directory with the validator's ca.pem and this process's NAME.pem and NAME.key (see 'zef keys certificates')")
      ->required();
  app.add_option("--listen", flags.listen,
                 "Address for connections from balancers, as HOST:PORT. Port 0: any free port");
  app.add_option(
      "--internal-listen", flags.internal_listen,
      "Address for mutual TLS connections from other workers and the controller, as HOST:PORT. Port 0: any free port");
  app.add_option("--advertise", flags.advertise,
                 "Address at which balancers reach this worker, as HOST or HOST:PORT. Default: derived from --listen");
  app.add_option("--internal-advertise", flags.internal_advertise,
                 "Address at which other workers and the controller reach this worker, as HOST or HOST:PORT. Default: "
                 "derived from --internal-listen");
  add_ranged(app, "--cores", flags.tuning.options.cores, 0.001, 1024.0,
             "Number of CPU cores available to this worker. The autoscaler calculates CPU utilisation from this value");
  app.add_option("--queries-max", flags.tuning.options.queries_max,
                 "Capacity in queries per second, for workers that are not CPU-bound. The autoscaler uses the higher "
                 "of query and CPU utilisation. 0: use CPU only");
  add_ranged(app, "--successor-wait-s", flags.successor_wait_s, 0, 3600,
             "Seconds for which the worker keeps serving after SIGTERM while no other worker can take its shards, so "
             "that updating the only worker causes no outage. 0: do not wait");
  flags.tuning.add_to(app);
  flags.add_to(app);
  flags.metrics.add_health_to(app);
}

}  // namespace zef::cli
