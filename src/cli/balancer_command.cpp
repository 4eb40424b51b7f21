#include "cli/balancer_command.h"

#include <fmt/core.h>
#include <unistd.h>

#include "balancer/balancer.h"
#include "base/log.h"
#include "cli/server_flags.h"
#include "cli/server_logs.h"
#include "cli/server_pages.h"
#include "cli/server_role.h"
#include "cli/store_guard.h"
#include "ledger/shard_map.h"
#include "metrics/roles.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "net/system_rng.h"
#include "store/server_store.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace terminal;

namespace {

using std::chrono::milliseconds;

constexpr Duration drain_time_max = std::chrono::seconds(15);

struct BalancerFlags {
  StoreFlags store;
  StoreGuard guard;
  LogFlags log;
  MetricsFlags metrics;
  std::string listen = "127.0.0.1:0";
  std::string tls_listen;
  net::PublicTlsFiles certificate;
  std::size_t connections_max = 4096;
  std::size_t calls_per_connection_max = balancer::Options().server.calls_per_connection_max;
  std::uint64_t hold_ms = 15'000;
  std::size_t held_mib_max = 256;
};

// For its service log only: whenever the store says it.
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

// A balancer has no key, so it may start while its store does not answer.
Task<Result<void>> check_store(net::Loop& loop, store::ServerStore& store, const StoreGuard& guard) {
  if (const auto pin = guard.pinned(); !pin) co_return std::unexpected(pin.error());
  auto checked = co_await guard.admit(loop, store.without_retries());
  if (!checked && checked.error().kind == ErrorKind::refused) co_return checked;
  if (!checked) log::warning("cli", "the store does not answer yet: {}", checked.error().message);
  co_return Result<void>{};
}

Task<Result<ExitCode>> serve_balancer(net::Loop& loop, Rng& rng, ServerSignals& stop, store::ServerStore& store,
                                      balancer::Balancer& balancer, ServerPages& pages, LogShipping& shipping) {
  const auto address = balancer.start();
  if (!address) co_return std::unexpected(address.error());
  TaskScope scope;
  scope.spawn(learn_network(loop, store, balancer, shipping));
  stop.serving();
  pages.serving([&balancer](metrics::Figures& page) { metrics::describe(page, balancer.metrics()); });
  codec::Json ready{{"ready", true}, {"client", net::to_string(*address)}, {"metrics", pages.address()}};
  if (balancer.tls_address()) ready["client_tls"] = net::to_string(*balancer.tls_address());
  print_json(ready);
  log::info("cli", "the balancer serves at {}", net::to_string(*address));
  ServerRole role(loop, rng, store, "balancer", net::to_string(*address),
                  [&balancer] { return ServerWork{.bytes_sent = balancer.metrics().bytes_sent}; });
  role.serve(pages.address());
  co_await stop.asked().wait();
  pages.draining();
  Event done(loop);
  balancer.drain([&done] { done.set(); });
  if (!co_await done.wait_for(drain_time_max)) {
    log::warning("cli", "the balancer ends with queries unanswered");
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
  if (!all)
    return fail(ErrorKind::invalid_input,
                "--tls-listen, --certificate and --certificate-key go together: give all three");
  auto address = listen_address("--tls-listen", flags.tls_listen);
  if (!address) return std::unexpected(address.error());
  return std::move(*address);
}

Result<ExitCode> run_balancer(const BalancerFlags& flags) {
  const auto logs = ServerLogs::open(flags.log, {"balancer", flags.listen});
  if (!logs) return std::unexpected(logs.error());
  const auto address = listen_address("--listen", flags.listen);
  if (!address) return std::unexpected(address.error());
  const auto tls_address = listen_with_tls(flags);
  if (!tls_address) return std::unexpected(tls_address.error());
  net::Loop loop;
  net::SystemRng rng;
  ServerSignals stop(loop);
  const Result<std::unique_ptr<net::Transport>> transport =
      *tls_address ? net::make_tcp_transport(loop, flags.certificate) : net::make_tcp_transport(loop);
  if (!transport) return std::unexpected(transport.error());
  auto store = store::ServerStore::open(loop, rng, flags.store.url, flags.store.threads);
  if (!store) return std::unexpected(store.error());
  (*store)->log_trouble();
  balancer::Options options;
  options.address = *address;
  options.tls_address = *tls_address;
  options.server.connections_max = flags.connections_max;
  options.server.calls_per_connection_max = flags.calls_per_connection_max;
  options.hold_time_max = milliseconds(flags.hold_ms);
  options.held_bytes_max = flags.held_mib_max << 20;
  balancer::Balancer balancer(loop, rng, (*store)->store(), **transport, std::move(options));
  ServerPages pages({loop, **store, "balancer", "balancer", flags.certificate, false});
  if (auto opened = pages.open(flags.metrics); !opened) return std::unexpected(opened.error());
  if (auto checked = run_flow(loop, check_store(loop, **store, flags.guard)); !checked)
    return std::unexpected(checked.error());
  LogShipping shipping(**logs, loop, rng, (*store)->store());
  return run_flow(loop, shipping.around(serve_balancer(loop, rng, stop, **store, balancer, pages, shipping)));
}

}  // namespace

void add_balancer_command(Program& program) {
  const auto flags = std::make_shared<BalancerFlags>();
  CLI::App& app = add_command(program, program.app, "balancer", "Runs a balancer, the public front of a validator",
                              [flags] { return run_balancer(*flags); });
  app.add_option("--listen", flags->listen, "For clients; port 0: any")->capture_default_str();
  app.add_option("--tls-listen", flags->tls_listen, "For clients with TLS, whose address of it is tls://host:port");
  app.add_option(
      "--certificate", flags->certificate.certificate,
      "What it shows there: a PEM file with its certificate and those of its authorities. It is read again when it "
      "changes");
  app.add_option("--certificate-key", flags->certificate.key, "Its key (PEM, mode 0600)");
  app.add_option("--max-connections", flags->connections_max, "More are refused")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_option("--max-calls-per-connection", flags->calls_per_connection_max, "Unanswered ones; reading pauses there")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_option("--hold-ms", flags->hold_ms, "How long a query waits for a worker that is away")
      ->check(CLI::Range(0, 600'000))
      ->capture_default_str();
  app.add_option("--held-mib", flags->held_mib_max, "Most memory of queries under way")
      ->check(CLI::Range(1, 1 << 20))
      ->capture_default_str();
  flags->store.add_to(app);
  flags->guard.add_to(app);
  flags->log.add_to(app);
  flags->metrics.add_to(app);
}

}  // namespace zef::cli
