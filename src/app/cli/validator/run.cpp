// `zef validator`: a whole validator in one process.
#include <cstdlib>

#include "base/log.h"
#include "cli/admin/fee_check.h"
#include "cli/commands.h"
#include "cli/server/gateway_command.h"
#include "client/genesis_file.h"
#include "crypto/verify_check.h"
#include "daemon/allocator.h"
#include "daemon/service_metrics.h"
#include "daemon/single_validator.h"
#include "daemon/startup.h"
#include "daemon/store_upgrade.h"
#include "daemon/version.h"
#include "daemon/worker_key.h"
#include "daemon/worker_process.h"
#include "daemon/worker_tuning.h"
#include "gateway/upstream.h"
#include "inspection/committee_watch.h"
#include "metrics/roles.h"
#include "net/asio_transport.h"
#include "net/clock_shift.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

struct SingleFlags : ProcessFlags {
  std::filesystem::path genesis;
  std::filesystem::path network;
  WorkerKeyFlags key;
  std::filesystem::path tls;
  CostMeterFlags prices;
  std::string listen = "127.0.0.1:0";
  std::string tls_listen;
  std::string http_listen;
  bool https = false;
  net::PublicTlsFiles certificate;
  std::uint64_t rest_after_s = 120;
  bool raise_format = false;
  std::size_t connections_max = balancer::Options().server.connections_max;
  std::uint64_t hold_ms = 15'000;
  inspection::HealingFlags healing;
  WebFlags web;
  WorkerTuning tuning;
  std::filesystem::path drill_clock;
};

// The parser does not require these flags, because the subcommands do without them.
Result<void> check_single_flags(const SingleFlags& flags) {
  for (const auto& [flag, missing] : {std::pair("--store", flags.store.url.empty()),
                                      {"--genesis", flags.genesis.empty()},
                                      {"--key", flags.key.own.key.empty() && flags.key.signer.empty()}})
    if (missing)
      return invalid_usage(
          "{} is required: pass it, or name a configuration file with --config. 'zef validator init' creates one",
          flag);
  if (!flags.key.signer.empty() && flags.tls.empty())
    return invalid_usage("--signer needs --tls, the directory with ca.pem, w0.pem and w0.key");
  const bool needs_certificate = flags.https || !flags.tls_listen.empty();
  if (needs_certificate && (flags.certificate.certificate.empty() || flags.certificate.key.empty()))
    return invalid_usage("--https and --tls-listen need --certificate and --certificate-key");
  if (!needs_certificate && !(flags.certificate.certificate.empty() && flags.certificate.key.empty()))
    return invalid_usage("--certificate and --certificate-key are used only with --https or --tls-listen");
  if (constexpr std::uint64_t safe_s = 120; flags.rest_after_s > 0 && flags.rest_after_s < safe_s)
    log::warning("cli", "--rest-after-s is below {}: the round of a stalled swap or settlement may never time out here",
                 safe_s);
  return {};
}

Result<HttpFlags> http_flags_of(const SingleFlags& flags) {
  HttpFlags http;
  if (flags.https) http.certificate = flags.certificate;
  if (!flags.http_listen.empty()) {
    ZEF_TRY(listen_address("--http-listen", flags.http_listen));
    http.listen = flags.http_listen;
    return http;
  }
  const char* const port = std::getenv("PORT");  // NOLINT(concurrency-mt-unsafe): no thread writes the environment
  if (port == nullptr || *port == '\0') return http;
  if (!parse_integer<std::uint16_t>(port))
    return invalid_usage("the environment variable PORT is '{}': set it to a port number, or pass --http-listen",
                         visible(port));
  http.listen = fmt::format("0.0.0.0:{}", port);
  return http;
}

Result<SingleValidator::Options> single_options(const SingleFlags& flags, ServerProcess& process,
                                                const HttpFlags::Listener& http, gateway::PageOptions page) {
  SingleValidator::Options options;
  options.on_demand.worker = flags.tuning.options_for(process, flags.store, flags.key.is_in_memory());
  options.on_demand.idle_time = std::chrono::seconds(flags.rest_after_s);
  options.on_demand.admit = [&flags, &process] { return flags.guard.admit(process.loop, *process.store); };
  options.on_demand.worker.check_anchor = [&flags, &process] {
    return admit_anchored(process.loop, process.rng, *process.store,
                          {flags.guard.wait_for_store, flags.tuning.accept_rollback_risk});
  };
  if (flags.listen != "off") ZEF_TRY_SET(options.balancer.address, listen_address("--listen", flags.listen));
  if (!flags.tls_listen.empty())
    ZEF_TRY_SET(options.balancer.tls_address, listen_address("--tls-listen", flags.tls_listen));
  const std::size_t connections_max = fit_max_connections(flags.connections_max, /*servers=*/2);
  options.balancer.server.connections_max = connections_max + gateway::Upstream::connections;
  options.balancer.hold_time_max = std::chrono::milliseconds(flags.hold_ms);
  options.gateway = {.address = http.address,
                     .listener = http.listener,
                     .version = std::string(version.number),
                     .page = std::move(page),
                     .answer_time_max = options.balancer.hold_time_max + options.balancer.answer_time_max,
                     .connections_max = connections_max,
                     .events_max = flags.web.events_max};
  return options;
}

// A file that only monitoring and healing need must not keep the validator from voting. Null: the committee is not probed.
std::unique_ptr<inspection::NetworkAccess> open_network(net::Loop& loop, const protocol::Genesis& genesis,
                                                        const std::filesystem::path& file) {
  if (file.empty()) return nullptr;
  auto network = inspection::NetworkAccess::open(loop, genesis, file);
  if (!network)
    log::warning("cli", "this validator will not catch up, nor notice the loss of a quorum: --network: {}",
                 network.error().message);
  return std::move(network).value_or(nullptr);
}

Task<Result<void>> serve_single(ServerProcess& process, SingleValidator& validator, const HttpFlags::Listener& http,
                                inspection::NetworkAccess* network, inspection::StatusView& view,
                                const SingleFlags& flags, protocol::PublicKey key) {
  if (network == nullptr) process.pages->identify(inspection::no_healer_header, "1");
  ZEF_CO_TRY_ASSIGN(const auto& real, validator.listen());
  ZEF_CO_TRY(co_await validator.start());
  process.stop.serving();
  std::optional<inspection::HealerHost> healer;
  std::optional<inspection::CommitteeWatch> watch;
  if (network != nullptr) {
    healer.emplace(inspection::HealerHost::Parts{process.loop,
                                                 process.rng,
                                                 process.store->store(),
                                                 *network,
                                                 flags.healing,
                                                 {validator.inner_transport(), validator.inner_address(),
                                                  std::bind_front(&SingleValidator::call_worker, &validator),
                                                  [&validator] { return validator.worker() == nullptr; }},
                                                 [&validator] { validator.go_quiet(); },
                                                 http.url(real.http)});
    validator.before_rest([&healer] { return healer->save(); });
    watch.emplace(process.loop, process.store->store(), *network, view).watch_for(validator, *healer, key);
    process.pages->watch_committee([&watch] { return watch->faults(); });
  }
  process.pages->serving([&validator, &view, &healer, &process, network](metrics::Exposition& page) {
    describe_single(page, validator.metrics());
    describe_committee(page, view, network != nullptr);
    show_healer(healer ? healer->status() : nullptr, process.loop.wall_now(), view);
    describe_healer(page, view);
    if (const worker::Worker* worker = validator.worker()) metrics::describe(page, worker->metrics(), worker->stages());
    if (const auto rates = validator.cost_rates()) metrics::describe(page, *rates);
    metrics::describe(page, validator.balancer().metrics());
    describe_requests(page, "gateway", validator.gateway().router().counts());
    metrics::describe(page, validator.gateway().metrics());
  });
  codec::Json ready{{"ready", true},
                    {"client", real.binary ? net::to_string(*real.binary) : ""},
                    {"gateway", http.url(real.http)},
                    {"metrics", process.pages->address()}};
  if (real.binary_tls) ready["client_tls"] = net::to_string(*real.binary_tls);
  print_server_line(ready);
  log::info("cli", "the validator is listening on {}{}; it takes its shards at the first query", http.url(real.http),
            real.binary ? " and " + net::to_string(*real.binary) : "");
  co_await process.stop.asked().wait();
  TaskScope scope;
  scope.spawn(
      limit_stop(process.loop, SingleValidator::stop_time_max, [&validator] { return validator.is_repairing(); }));
  process.pages->draining();
  process.pages->watch_committee({});
  watch.reset();
  if (healer) healer->stop();
  const Result<void> stopped = co_await validator.stop();
  validator.before_rest({});
  co_return stopped;
}

Result<void> run_single(const SingleFlags& flags, const Startup& startup) {
  ZEF_TRY_ASSIGN(const auto& logs, startup.open_logs(flags.log, {"validator", "w0"}));
  ZEF_TRY(check_single_flags(flags));
  ZEF_TRY(flags.guard.pinned());
  ZEF_TRY_ASSIGN(const auto& http_flags, http_flags_of(flags));
  ZEF_TRY(check_listeners({{"--listen", flags.listen},
                           {"--tls-listen", flags.tls_listen},
                           {"--http-listen", http_flags.listen},
                           {"--metrics", flags.metrics.listen}}));
  ZEF_TRY(check_anchor_url(flags.tuning.anchor, flags.store.url));
  ZEF_TRY_ASSIGN(auto& prices, flags.prices.open(flags.store.url));
  ZEF_TRY(crypto::check_verification());
  return_idle_memory();
  ZEF_TRY_ASSIGN(const auto& genesis, with_join_caution(client::read_known_genesis(flags.genesis)));
  ZEF_TRY_ASSIGN(auto& page, flags.web.page(&genesis));
  ZEF_TRY_ASSIGN(auto& secret, flags.key.prepare(startup, genesis, flags.tuning.options.newcomer));

  ServerProcess process;
  if (!flags.drill_clock.empty()) {
    ZEF_TRY_ASSIGN(auto& shift, attributed_to("--drill-clock", net::ClockShift::open(flags.drill_clock)));
    net::shift_clocks(process.loop, std::move(shift));
  }
  if (!flags.key.signer.empty()) ZEF_TRY(process.join_validator(flags.tls, "w0"));
  process.certificates.push_back(flags.certificate);
  ZEF_TRY_ASSIGN(const auto& http, http_flags.open(process.loop));
  ZEF_TRY_ASSIGN(const auto& outside, flags.tls_listen.empty()
                                          ? net::make_tcp_transport(process.loop)
                                          : net::make_tcp_transport(process.loop, flags.certificate));
  ZEF_TRY(flags.tuning.check_votes_are_kept(flags));
  if (startup.dry_run) return {};

  if (flags.raise_format) ZEF_TRY(upgrade_store(flags.store, flags.guard, flags.tuning.anchor));
  ZEF_TRY(process.open_store(flags.store, flags.tuning.anchor));
  ZEF_TRY(process.open_metrics(flags.metrics, "validator", "w0", /*needs_store=*/true));
  const SingleValidator* self = nullptr;
  ZEF_TRY_ASSIGN(const auto& key, flags.key.open(process, std::move(secret), flags.guard.wait_for_store,
                                                 [&self] { return self->worker_id(); }));
  flags.tuning.report_rollback_risk(process);
  flags.key.own.warn_of_unspendable_fees(genesis, key->public_key());
  ZEF_TRY_ASSIGN(auto& options, single_options(flags, process, http, std::move(page)));
  options.costs = {.prices = std::move(prices), .every = flags.prices.every};
  SingleValidator validator({process, *logs, *outside, genesis, *key}, std::move(options));
  self = &validator;
  const auto network = open_network(process.loop, genesis, flags.network);
  inspection::StatusView view;
  return run_flow(process.loop, serve_single(process, validator, http, network.get(), view, flags, key->public_key()));
}

}  // namespace

void add_validator_command(Program& program) {
  auto [app, flags] = add_server(program, "validator",
                                 "Run a whole validator in one process, which rests while it is idle", run_single);
  app.add_option("--genesis", flags.genesis, "Genesis file of the network. Required");
  app.add_option("--network", flags.network,
                 "Path of network.json. With it, the process probes all validators while it has clients, fetches what "
                 "it has missed from them, and exports the zef_network metrics");
  flags.key.add_to(app);
  app.add_option("--tls", flags.tls, "With --signer: directory with the validator's ca.pem, w0.pem and w0.key");
  app.add_option(
      "--http-listen", flags.http_listen,
      "Address for the HTTP API, as HOST:PORT. Default: 0.0.0.0:$PORT if the environment sets PORT, otherwise "
      "any free port of 127.0.0.1");
  app.add_option("--listen", flags.listen,
                 "Address for the binary protocol without TLS, as HOST:PORT or 'off'. Port 0: any free port");
  app.add_option("--tls-listen", flags.tls_listen,
                 "Address for the binary protocol with TLS, as HOST:PORT. Needs --certificate and --certificate-key");
  app.add_flag("--https", flags.https, "Serve HTTPS on --http-listen. Needs --certificate and --certificate-key");
  add_certificate_options(app, flags.certificate, "--https and --tls-listen");
  add_ranged(app, "--rest-after-s", flags.rest_after_s, 0, 31'536'000,
             "Seconds without a query after which the validator saves its state and stops using its store. Values "
             "below 120 are for tests. 0: never rest");
  app.add_flag("--raise-format", flags.raise_format,
               "Upgrade the store at start, as 'zef store upgrade' does. The upgrade cannot be undone");
  add_ranged(app, "--max-connections", flags.connections_max, 1, 1'000'000,
             "Maximum number of client connections, counted separately for HTTP and the binary protocol");
  add_ranged(app, "--hold-ms", flags.hold_ms, 1'000, 600'000,
             "Time in milliseconds for which a query waits while the resting validator wakes");
  flags.healing.add_to(app);
  flags.web.add_to(app);
  flags.prices.add_to(app);
  flags.tuning.add_to(app);
  flags.add_to(app);
  flags.metrics.add_health_to(app);
  app.get_option("--store")->required(false);
  app.add_option("--drill-clock", flags.drill_clock, "File through which a drill shifts this process's clocks");
  for (const auto add : {add_validator_init, add_validator_join, add_validator_recover}) add(program, app);
  add_catch_up_command(program, app);
}

}  // namespace zef::cli
