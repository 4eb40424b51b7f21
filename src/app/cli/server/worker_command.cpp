#include "cli/server/worker_command.h"

#include <fmt/core.h>
#include <unistd.h>

#include <cmath>

#include "base/log.h"
#include "client/genesis_file.h"
#include "crypto/verify_check.h"
#include "daemon/process.h"
#include "daemon/process_usage.h"
#include "daemon/server_flags.h"
#include "daemon/server_logs.h"
#include "daemon/server_role.h"
#include "daemon/store_guard.h"
#include "daemon/validator_key.h"
#include "metrics/roles.h"
#include "net/asio_transport.h"
#include "net/own_address.h"
#include "signer/remote_signer.h"
#include "store/conformance_probe.h"
#include "store/open_store.h"
#include "store/server_store.h"
#include "worker/worker.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

using std::chrono::milliseconds;

constexpr std::uint64_t log_slots_over_a_network = 320;

struct WorkerFlags {
  StoreFlags store;
  StoreGuard guard;
  LogFlags log;
  MetricsFlags metrics;
  std::string listen = "127.0.0.1:0";
  std::filesystem::path genesis;
  KeyFlags key;
  std::string signer;
  std::string name;
  std::string internal_listen = "127.0.0.1:0";
  std::string advertise;
  std::string internal_advertise;
  std::filesystem::path tls;
  std::uint64_t flush_delay_ms = 25;
  std::uint64_t fee_period_ms = 10'000;
  std::uint64_t checkpoint_every_ms = 30'000;
  std::uint64_t checkpoint_log_mib = 256;
  std::optional<std::uint64_t> checkpoint_log_slots;
  std::uint64_t garbage_grace_s = 3600;
  std::uint64_t publish_every_ms = 300'000;
  double flushes_per_second_max = 0;
  std::size_t in_flight_max = ledger::slots_in_flight_max;
  double cores = 1;
  std::uint64_t queries_max = 0;
  bool newcomer = false;
};

// What others are told in the place of `listen`: what the flag says, "host" or "host:port"; an address of this machine
// if it listens at all of them; else nothing.
Result<net::Address> advertised_of(std::string_view flag, const std::string& text, const net::Address& listen) {
  if (!text.empty()) {
    auto told = net::parse_listen_address(text + ":0");  // first, as an IPv6 address has colons of its own
    if (!told) told = net::parse_listen_address(text);
    if (told && !net::is_every_address(told->host)) return told;
    return fail(ErrorKind::invalid_input,
                fmt::format("{} {}: give the name or address that others reach this worker at, perhaps with a port",
                            flag, text));
  }
  if (!net::is_every_address(listen.host)) return net::Address{};
  std::string host = net::address_for_others(listen.host, net::own_addresses());
  log::info("cli", "others are told the address {} of this worker; if they do not reach it, name another by {}", host,
            flag);
  return net::Address{std::move(host), 0};
}

Result<worker::WorkerOptions> worker_options(const WorkerFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& client, listen_address("--listen", flags.listen));
  ZEF_TRY_ASSIGN(const auto& internal, listen_address("--internal-listen", flags.internal_listen));
  ZEF_TRY_ASSIGN(auto& client_advertised, advertised_of("--advertise", flags.advertise, client));
  ZEF_TRY_ASSIGN(auto& internal_advertised, advertised_of("--internal-advertise", flags.internal_advertise, internal));
  worker::WorkerOptions options;
  options.name = flags.name;
  options.client_address = client;
  options.internal_address = internal;
  options.client_advertised = std::move(client_advertised);
  options.internal_advertised = std::move(internal_advertised);
  options.log.flush_delay = milliseconds(flags.flush_delay_ms);
  options.log.flushes_per_second_max = flags.flushes_per_second_max;
  options.log.in_flight_max = flags.in_flight_max;
  if (!flags.signer.empty() || !flags.key.is_file()) options.signing_period = signer::signing_period;
  options.fee_period = milliseconds(flags.fee_period_ms);
  options.checkpoints.every = milliseconds(flags.checkpoint_every_ms);
  options.checkpoints.log_bytes = flags.checkpoint_log_mib << 20;
  // A slot on a disk is read in 0.1 ms, so that many of them cost nothing to whoever takes over.
  options.checkpoints.log_slots =
      flags.checkpoint_log_slots.value_or(store::has_latency(flags.store.url) ? log_slots_over_a_network : 0);
  options.garbage_grace = std::chrono::seconds(flags.garbage_grace_s);
  options.publication.every = milliseconds(flags.publish_every_ms);
  options.cores = flags.cores;
  options.queries_max = flags.queries_max;
  options.newcomer = flags.newcomer;
  options.clocks = stage_clocks();
  return options;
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

// All that a worker stands on, in the order of need.
struct WorkerProcess : Process {
  std::unique_ptr<net::Transport> clients = net::make_tcp_transport(loop);
  std::unique_ptr<crypto::Signer> key;
};

Task<Result<void>> probe_store(WorkerProcess& process) {
  auto probed = co_await store::probe(process.store->store(), process.loop, process.rng, "probe");
  if (!probed) co_return fail(probed.error().kind, "the store is not fit for a validator: " + probed.error().message);
  co_return Result<void>{};
}

// The key, or whoever signs with it for this worker.
Result<void> open_key(WorkerProcess& process, const WorkerFlags& flags, KeyFlags::Secret secret,
                      std::function<ledger::WorkerId()> worker) {
  if (flags.signer.empty()) {
    ZEF_TRY_ASSIGN(auto& key, flags.key.open(process.loop, std::move(secret)));
    process.key = std::move(key);
    return {};
  }
  const auto address = net::parse_address(flags.signer);
  if (!address) return fail(address.error().kind, "--signer: " + address.error().message);
  auto remote = std::make_unique<signer::RemoteSigner>(process.loop, *process.internal, *address, std::move(worker));
  ZEF_TRY(run_flow(process.loop, remote->open()));
  process.key = std::move(remote);
  return {};
}

// A validator that runs goes on, as an update must not stop it.
Task<> tell_of_leak(store::ServerStore& store) {
  if (const std::string leak = co_await store.leak(); !leak.empty()) log::error("store", "{}", leak);
}

Task<Result<ExitCode>> serve_worker(WorkerProcess& process, worker::Worker& worker, const WorkerFlags& flags,
                                    LogShipping& shipping) {
  ZEF_CO_TRY(co_await flags.guard.admit(process.loop, process.store->store()));
  if (flags.signer.empty()) flags.guard.warn_unless_pinned();
  ZEF_CO_TRY(co_await probe_store(process));
  ZEF_CO_TRY(co_await worker.start());
  process.stop.serving();
  process.pages->serving(
      [&worker](metrics::Figures& page) { metrics::describe(page, worker.figures(), worker.stages()); });
  ServerRole role(process.loop, process.rng, *process.store, "worker", flags.name, [&worker] {
    const worker::Worker::Done done = worker.done();
    return ServerWork{.operations = done.operations,
                      .fees = static_cast<std::uint64_t>(done.fees),
                      .book_bytes = worker.garbage_metrics().book_bytes};
  });
  role.serve(process.pages->address());
  TaskScope scope;
  scope.spawn(tell_of_leak(*process.store));
  shipping.start();
  print_json({{"ready", true},
              {"worker", flags.name},
              {"client", net::to_string(worker.client_address())},
              {"internal", net::to_string(worker.internal_address())},
              {"metrics", process.pages->address()},
              {"shards", worker.shard_count()},
              {"replayed", worker.replayed_records()}});
  co_await process.stop.asked().wait();
  log::info("cli", "worker {} drains", flags.name);
  process.pages->draining();
  const auto drained = co_await worker.drain();
  co_await role.end();
  const store::StoreMetrics& metrics = process.store->metrics();
  codec::Json stages = codec::Json::object();  // microseconds of processor time since the start
  worker.stages().for_each([&](std::string_view name, double us) { stages[std::string(name)] = std::llround(us); });
  print_json({{"stopped", true},
              {"store_puts", metrics.put.requests},
              {"store_bytes_written", metrics.bytes_written},
              {"stages_us", stages}});
  // Everything acknowledged is durable; what is left undone is the seal, which the next worker makes.
  if (!drained) co_return std::unexpected(drained.error());
  log::info("cli", "worker {} has sealed its log and ends", flags.name);
  co_return ExitCode::ok;
}

Result<ExitCode> run_worker(const WorkerFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& logs, ServerLogs::open(flags.log, {"worker", flags.name}));
  ZEF_TRY(crypto::check_verification());
  log::info("cli", "worker {} verifies signatures by {}", flags.name, name_of(zef_verify_path()));
  ZEF_TRY_ASSIGN(auto& options, worker_options(flags));
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_known_genesis(flags.genesis));
  if (flags.key.key.empty() == flags.signer.empty())
    return fail(ErrorKind::invalid_input, "give --key, or --signer with the address of the process that has the key");
  ZEF_TRY_ASSIGN(auto& secret, flags.signer.empty() ? flags.key.read_secret() : KeyFlags::Secret());

  WorkerProcess process;
  ZEF_TRY(process.join_validator(flags.tls, flags.name));
  const worker::Worker* self = nullptr;
  if (auto opened = open_key(process, flags, std::move(secret), [&self] { return self->id(); }); !opened)
    return std::unexpected(opened.error());
  ZEF_TRY(process.open_store(flags.store));

  ZEF_TRY(process.open_metrics(flags.metrics, "worker", flags.name, /*needs_store=*/true));

  options.usage = [&store = *process.store] { return usage_of(store); };
  options.store_trouble = [&store = *process.store] { return store.trouble(); };
  options.publication.open =
      [&process, threads = flags.store.threads](const std::string& url) -> Result<std::shared_ptr<store::ObjectStore>> {
    ZEF_TRY_ASSIGN(auto& opened, store::ServerStore::open(process.loop, process.rng, url, threads));
    const std::shared_ptr<store::ServerStore> shared = std::move(opened);
    return std::shared_ptr<store::ObjectStore>(shared, &shared->store());
  };
  worker::Worker worker({process.loop, process.rng, process.store->store(), *process.clients, *process.internal},
                        genesis, *process.key, std::move(options));
  self = &worker;
  worker.on_fatal([](Error why) {  // at once: nothing may leave this process any more
    print_err(fmt::format("zef: {}\n", why.message));
    ::_exit(static_cast<int>(exit_code_of(why.kind)));
  });
  LogShipping shipping(*logs, process.loop, process.rng, process.store->store());
  return run_flow(process.loop, shipping.around(serve_worker(process, worker, flags, shipping)));
}

}  // namespace

void add_worker_command(Program& program) {
  const auto flags = std::make_shared<WorkerFlags>();
  CLI::App& app = add_command(program, program.app, "worker", "Runs one worker of a validator",
                              [flags] { return run_worker(*flags); });
  app.add_option("--name", flags->name, "Its name, w0, w1, ...: which shards it serves")->required();
  app.add_option("--genesis", flags->genesis, "The network's genesis file")->required();
  flags->key.add_to(app);
  app.add_option("--signer", flags->signer, "Instead of --key: the address of the zef signer that signs for it");
  app.add_option("--tls", flags->tls, "Folder with ca.pem and this worker's NAME.pem and NAME.key")->required();
  app.add_flag("--newcomer", flags->newcomer,
               "Its key has a vote from the next epoch on (docs/epochs.md): until then it only learns");
  app.add_option("--listen", flags->listen, "For the balancers; port 0: any")->capture_default_str();
  app.add_option("--internal-listen", flags->internal_listen, "For other workers, mutual TLS")->capture_default_str();
  app.add_option("--advertise", flags->advertise,
                 "Where balancers reach it, HOST or HOST:PORT, if that is not what it listens at");
  app.add_option("--internal-advertise", flags->internal_advertise, "The same for other workers and the controller");
  app.add_option("--flush-delay-ms", flags->flush_delay_ms, "How long the log gathers records while one is written")
      ->check(CLI::Range(0, 10'000))
      ->capture_default_str();
  app.add_option("--flushes-per-second", flags->flushes_per_second_max,
                 "Most log writes a second; 0: no limit. For stores that bill requests")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  app.add_option("--log-slots-in-flight", flags->in_flight_max, "Log writes at a time")
      ->check(CLI::Range(std::size_t{1}, ledger::slots_in_flight_max))
      ->capture_default_str();
  app.add_option("--cores", flags->cores, "Processor cores that it may use: what the controller reckons with")
      ->check(CLI::Range(0.001, 1024.0))
      ->capture_default_str();
  app.add_option(
      "--queries-max", flags->queries_max,
      "Most queries a second that it can answer, if something else than the processor limits them: the controller "
      "counts with what is fuller; 0: only the processor");
  app.add_option("--fee-period-ms", flags->fee_period_ms, "How often fees go to the reward accounts")
      ->check(CLI::Range(10, 86'400'000))
      ->capture_default_str();
  app.add_option(
         "--checkpoint-every-ms", flags->checkpoint_every_ms,
         "How often each shard is saved, and at the end, so that a restart has so much less to replay; 0: never")
      ->check(CLI::Range(0, 86'400'000))
      ->capture_default_str();
  app.add_option("--checkpoint-log-mib", flags->checkpoint_log_mib, "Sooner when so much was logged since")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_option("--checkpoint-log-slots", flags->checkpoint_log_slots,
                 "Or when so many slots were written since, each of which a takeover reads; 0: however many; by "
                 "default 320, and 0 on file://")
      ->check(CLI::Range(0, 1'000'000));
  app.add_option("--garbage-grace-s", flags->garbage_grace_s,
                 "How long what nobody needs stays in the store; 0: for ever")
      ->check(CLI::Range(0, 31'536'000))
      ->capture_default_str();
  app.add_option("--publish-every-ms", flags->publish_every_ms,
                 "How often its shards are published, if the store says where (zef store publish)")
      ->check(CLI::Range(1'000, 86'400'000))
      ->capture_default_str();
  flags->store.add_to(app);
  flags->guard.add_to(app);
  flags->log.add_to(app);
  flags->metrics.add_to(app);
}

}  // namespace zef::cli
