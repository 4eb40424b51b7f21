#include <unistd.h>

#include "balancer/balancer.h"
#include "base/log.h"
#include "cli/commands.h"
#include "daemon/process.h"
#include "daemon/startup.h"
#include "ledger/identity/store_identity.h"
#include "metrics/roles.h"
#include "net/asio_transport.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

struct BalancerFlags : ProcessFlags {
  std::string listen = "127.0.0.1:0";
  std::string tls_listen;
  net::PublicTlsFiles certificate;
  balancer::Options options;
  Duration drain_delay{};
  std::size_t held_mib_max = 256;
};

// Reads the network's id, which only the service log needs, once the store responds.
Task<> learn_network(net::Loop& loop, store::ServerStore& store, balancer::Balancer& balancer, LogShipping& shipping) {
  for (;;) {
    if (const auto identity = co_await ledger::read_identity(store.store())) {
      balancer.know_network(identity->network);
      shipping.start();
      co_return;
    }
    co_await sleep_for(loop, std::chrono::seconds(5));
  }
}

// A balancer has no key, so it may start while its store is unavailable.
Task<Result<void>> check_store(net::Loop& loop, store::ServerStore& store, const StoreGuard& guard) {
  ZEF_CO_TRY(guard.pinned());
  auto checked = co_await guard.admit(loop, store.without_retries());
  if (!checked && checked.error().kind == ErrorKind::refused) co_return checked;
  if (!checked) log::warning("cli", "the store is not reachable yet: {}", checked.error().message);
  co_return Result<void>{};
}

Task<Result<ExitCode>> serve_balancer(ServerProcess& process, balancer::Balancer& balancer, Duration drain_delay,
                                      LogShipping& shipping) {
  ServerPages& pages = *process.pages;
  ZEF_CO_TRY_ASSIGN(const auto& address, balancer.start());
  TaskScope scope;
  scope.spawn(learn_network(process.loop, *process.store, balancer, shipping));
  process.stop.serving();
  pages.serving([&balancer](metrics::Exposition& page) { metrics::describe(page, balancer.metrics()); });
  codec::Json ready{{"ready", true}, {"client", net::to_string(address)}, {"metrics", pages.address()}};
  if (balancer.tls_address()) ready["client_tls"] = net::to_string(*balancer.tls_address());
  print_server_line(ready);
  log::info("cli", "the balancer is listening on {}", net::to_string(address));
  ServerRole role(process, "balancer", net::to_string(address),
                  [&balancer] { return ServerWork{.bytes_sent = balancer.metrics().bytes_sent}; });
  co_await process.stop.asked().wait();
  log::info("cli", "the balancer is draining");
  pages.draining();
  co_await sleep_for(process.loop, drain_delay);  // until whatever sends clients here has seen /readyz fail
  Event done(process.loop);
  balancer.drain([&done] { done.set(); });
  if (!co_await done.wait_for(balancer.drain_time_max())) {
    log::warning("cli", "the balancer is exiting with queries still in flight");
    co_await role.end();
    ::_exit(static_cast<int>(ExitCode::ok));  // its callback refers to this flow
  }
  co_await role.end();
  co_return ExitCode::ok;
}

Result<std::optional<net::Address>> listen_with_tls(const BalancerFlags& flags) {
  const bool all =
      !flags.tls_listen.empty() && !flags.certificate.certificate.empty() && !flags.certificate.key.empty();
  const bool none = flags.tls_listen.empty() && flags.certificate.certificate.empty() && flags.certificate.key.empty();
  if (none) return std::nullopt;
  if (!all) return invalid_usage("--tls-listen, --certificate and --certificate-key must be used together");
  return listen_address("--tls-listen", flags.tls_listen);
}

Result<ExitCode> run_balancer(const BalancerFlags& flags, const Startup& startup) {
  ZEF_TRY_ASSIGN(const auto& logs, startup.open_logs(flags.log, {"balancer", flags.listen}));
  ZEF_TRY(check_listeners(
      {{"--listen", flags.listen}, {"--tls-listen", flags.tls_listen}, {"--metrics", flags.metrics.listen}}));
  balancer::Options options = flags.options;
  ZEF_TRY_SET(options.address, listen_address("--listen", flags.listen));
  ZEF_TRY_SET(options.tls_address, listen_with_tls(flags));
  ServerProcess process;
  process.certificates.push_back(flags.certificate);
  ZEF_TRY_ASSIGN(const auto& transport, options.tls_address ? net::make_tcp_transport(process.loop, flags.certificate)
                                                            : net::make_tcp_transport(process.loop));
  if (startup.dry_run) return ExitCode::ok;
  ZEF_TRY(process.open_store(flags.store));
  options.server.connections_max = fit_max_connections(options.server.connections_max);
  options.held_bytes_max = flags.held_mib_max << 20;
  balancer::Balancer balancer(process.loop, process.rng, process.store->store(), *transport, std::move(options));
  ZEF_TRY(process.open_metrics(flags.metrics, "balancer", "balancer", /*needs_store=*/false));
  ZEF_TRY(run_flow(process.loop, check_store(process.loop, *process.store, flags.guard)));
  LogShipping shipping(*logs, process.loop, process.rng, process.store->store());
  return run_flow(process.loop, shipping.around(serve_balancer(process, balancer, flags.drain_delay, shipping)));
}

}  // namespace

void add_balancer_command(Program& program) {
  auto [app, flags] = add_server(
      program, "balancer", "Run a balancer, which routes clients' queries to a validator's workers", run_balancer);
  app.add_option("--listen", flags.listen,
                 "Address for client connections without TLS, as HOST:PORT. Port 0: any free port");
  app.add_option("--tls-listen", flags.tls_listen,
                 "Address for client connections with TLS, as HOST:PORT. Clients use tls://HOST:PORT. Needs "
                 "--certificate and --certificate-key");
  add_certificate_options(app, flags.certificate, "--tls-listen");
  add_ranged(app, "--max-connections", flags.options.server.connections_max, 1, 1'000'000,
             "Maximum number of client connections. Above the limit, the address with the most connections loses one");
  add_ranged(app, "--max-calls-per-connection", flags.options.server.calls_per_connection_max, 1, 1'000'000,
             "Maximum number of queries in flight per connection. At the limit the balancer stops reading from the "
             "connection");
  add_duration(app, "--hold-ms", flags.options.hold_time_max, 0, 600'000,
               "Time in milliseconds for which a query waits for an unavailable worker. 0: do not wait");
  add_duration(app, "--drain-delay-ms", flags.drain_delay, 0, 600'000,
               "Time in milliseconds for which the balancer still accepts connections after SIGTERM, while /readyz "
               "fails. Set it to the time that your load balancer needs to notice. 0: stop accepting at once");
  add_ranged(app, "--held-mib", flags.held_mib_max, 1, 1 << 20, "Maximum memory in MiB for queries in flight");
  flags.add_to(app);
}

}  // namespace zef::cli
