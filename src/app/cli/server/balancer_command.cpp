#include "cli/server/balancer_command.h"

#include <fmt/core.h>
#include <unistd.h>

#include "balancer/balancer.h"
#include "base/log.h"
#include "daemon/process.h"
#include "daemon/server_flags.h"
#include "daemon/server_logs.h"
#include "daemon/server_role.h"
#include "daemon/store_guard.h"
#include "ledger/shard_map.h"
#include "metrics/roles.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "store/server_store.h"

namespace zef::cli {

using namespace daemon;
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
  ZEF_CO_TRY(guard.pinned());
  auto checked = co_await guard.admit(loop, store.without_retries());
  if (!checked && checked.error().kind == ErrorKind::refused) co_return checked;
  if (!checked) log::warning("cli", "the store does not answer yet: {}", checked.error().message);
  co_return Result<void>{};
}

Task<Result<ExitCode>> serve_balancer(Process& process, balancer::Balancer& balancer, LogShipping& shipping) {
  ServerPages& pages = *process.pages;
  ZEF_CO_TRY_ASSIGN(const auto& address, balancer.start());
  TaskScope scope;
  scope.spawn(learn_network(process.loop, *process.store, balancer, shipping));
  process.stop.serving();
  pages.serving([&balancer](metrics::Figures& page) { metrics::describe(page, balancer.metrics()); });
  codec::Json ready{{"ready", true}, {"client", net::to_string(address)}, {"metrics", pages.address()}};
  if (balancer.tls_address()) ready["client_tls"] = net::to_string(*balancer.tls_address());
  print_json(ready);
  log::info("cli", "the balancer serves at {}", net::to_string(address));
  ServerRole role(process.loop, process.rng, *process.store, "balancer", net::to_string(address),
                  [&balancer] { return ServerWork{.bytes_sent = balancer.metrics().bytes_sent}; });
  role.serve(pages.address());
  co_await process.stop.asked().wait();
  pages.draining();
  Event done(process.loop);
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
  ZEF_TRY_ASSIGN(auto& address, listen_address("--tls-listen", flags.tls_listen));
  return std::move(address);
}

Result<ExitCode> run_balancer(const BalancerFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& logs, ServerLogs::open(flags.log, {"balancer", flags.listen}));
  ZEF_TRY_ASSIGN(const auto& address, listen_address("--listen", flags.listen));
  ZEF_TRY_ASSIGN(const auto& tls_address, listen_with_tls(flags));
  Process process;
  process.certificate = flags.certificate;
  const Result<std::unique_ptr<net::Transport>> transport =
      tls_address ? net::make_tcp_transport(process.loop, flags.certificate) : net::make_tcp_transport(process.loop);
  if (!transport) return std::unexpected(transport.error());
  ZEF_TRY(process.open_store(flags.store));
  balancer::Options options;
  options.address = address;
  options.tls_address = tls_address;
  options.server.connections_max = flags.connections_max;
  options.server.calls_per_connection_max = flags.calls_per_connection_max;
  options.hold_time_max = milliseconds(flags.hold_ms);
  options.held_bytes_max = flags.held_mib_max << 20;
  balancer::Balancer balancer(process.loop, process.rng, process.store->store(), **transport, std::move(options));
  ZEF_TRY(process.open_metrics(flags.metrics, "balancer", "balancer", /*needs_store=*/false));
  ZEF_TRY(run_flow(process.loop, check_store(process.loop, *process.store, flags.guard)));
  LogShipping shipping(*logs, process.loop, process.rng, process.store->store());
  return run_flow(process.loop, shipping.around(serve_balancer(process, balancer, shipping)));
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
