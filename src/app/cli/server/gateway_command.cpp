#include "cli/server/gateway_command.h"

#include "base/log.h"
#include "cli/commands.h"
#include "client/connection/transport.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "daemon/service_metrics.h"
#include "daemon/startup.h"
#include "daemon/version.h"
#include "files/files.h"
#include "metrics/roles.h"
#include "net/asio_transport.h"
#include "net/http_address.h"
#include "protocol/directory.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

struct GatewayFlags {
  HttpFlags http;
  std::vector<std::string> balancers;
  std::filesystem::path dir;
  std::size_t validator = 0;
  std::filesystem::path genesis;
  WebFlags web;
  std::string controller;
  std::filesystem::path operator_token;
  ServiceMetricsFlags metrics{.listen = "127.0.0.1:0"};
  LogFlags log{.keep = "stderr"};  // it has no store
  std::size_t connections_max = gateway::Options().connections_max;
};

Result<std::vector<net::Address>> balancers_of(const GatewayFlags& flags) {
  std::vector<std::string> names = flags.balancers;
  if (!flags.dir.empty()) {
    const std::filesystem::path path = flags.dir / "network.json";
    ZEF_TRY_ASSIGN(const auto& text, files::read_file(path, client::network_file_bytes_max));
    const auto file = codec::from_json<client::NetworkFile>(as_text(text));
    if (!file) return fail(ErrorKind::invalid_input, path.string() + ": " + file.error());
    if (flags.validator >= file->validators.size())
      return invalid_usage("--validator: this network has {} validators, numbered from 0", file->validators.size());
    names.push_back(file->validators[flags.validator].address);
  }
  if (names.empty())
    return invalid_usage("specify the validator to serve with --balancer HOST:PORT, or a local network with --dir");
  std::vector<net::Address> addresses;
  for (const std::string& name : names)
    ZEF_TRY_SET(addresses.emplace_back(), attributed_to("--balancer", net::parse_public_address(name)));
  return addresses;
}

// The URL appears in a header of the web UI, and in requests.
Result<void> check_url(std::string_view flag, std::string_view url) {
  if (net::is_http(url) && net::parse_public_address(url)) return {};
  return invalid_usage("{}: '{}' is not a URL such as http://node.example.com:8080", flag, url);
}

// A gateway may share the validator's configuration file on a machine that lacks the genesis. Its API then still works.
Result<gateway::PageOptions> page_for(const GatewayFlags& flags) {
  const auto local = flags.dir / (path_exists(flags.dir / "genesis.bcs") ? "genesis.bcs" : "genesis.json");
  const std::filesystem::path path = flags.genesis.empty() && !flags.dir.empty() ? local : flags.genesis;
  // Clients would refuse such a genesis in any format, so it is not worth a gateway's memory.
  std::error_code unknown;
  const bool is_huge = std::filesystem::file_size(path, unknown) > 8 * protocol::download_bytes_max && !unknown;
  if (path.empty() || (is_huge && flags.web.gateways.empty())) return flags.web.page(nullptr);
  const auto genesis = client::read_known_genesis(path);
  if (genesis) return flags.web.page(&*genesis);
  if (!flags.web.gateways.empty() || genesis.error().cause != ErrorCause::genesis_unreadable)
    return std::unexpected(genesis.error());
  log::warning("cli", "this gateway serves neither the web UI nor new clients: {}", genesis.error().message);
  return flags.web.page(nullptr);
}

Result<gateway::OperatorOptions> operator_view_of(const GatewayFlags& flags) {
  if (flags.controller.empty() != flags.operator_token.empty())
    return invalid_usage("--controller and --operator-token-file must be used together");
  if (flags.controller.empty()) return gateway::OperatorOptions();
  ZEF_TRY(check_url("--controller", flags.controller));
  ZEF_TRY(flags.http.check_tokens_are_protected());
  ZEF_TRY_ASSIGN(auto& lines, read_private_lines(flags.operator_token));
  if (lines.size() > 1)
    return invalid_usage("{} has {} lines, but the operator view has one token: remove the others",
                         flags.operator_token.string(), lines.size());
  std::string& token = lines.front();
  constexpr std::size_t token_length_min = 32;
  if (token.size() < token_length_min)
    return invalid_usage(
        "{}: the token has {} characters but needs at least {}; generate one with 'openssl rand -hex 32'",
        flags.operator_token.string(), token.size(), token_length_min);
  return gateway::OperatorOptions{.controller = flags.controller, .token = std::move(token)};
}

Task<Result<void>> drain_gateway(gateway::Gateway& gateway) {
  co_await gateway.drain(gateway::Options().answer_time_max);
  co_return Result<void>{};
}

Result<void> run_gateway(const GatewayFlags& flags, const Startup& startup) {
  ZEF_TRY(startup.open_logs(flags.log, {"gateway", flags.http.listen}));
  ZEF_TRY_ASSIGN(auto& balancers, balancers_of(flags));
  ZEF_TRY_ASSIGN(auto& page, page_for(flags));
  page.operator_view = !flags.controller.empty();
  ZEF_TRY_ASSIGN(auto& operator_view, operator_view_of(flags));
  net::Loop loop;
  ZEF_TRY_ASSIGN(const auto& listener, flags.http.open(loop));
  ZEF_TRY(check_listeners(
      {{"--listen", flags.http.socket.empty() ? flags.http.listen : ""}, {"--metrics", flags.metrics.listen}}));
  if (startup.dry_run) return {};
  ServerSignals stop(loop);
  // One address is waited for while its balancer restarts; of several, the next one is tried at once.
  const bool resumes =
      balancers.size() == 1 || std::ranges::any_of(balancers, [](const auto& it) { return net::is_http(it); });
  const auto transport = resumes ? client::make_transport(loop) : net::make_tcp_transport(loop);
  gateway::Gateway gateway(loop, *transport,
                           {.address = listener.address,
                            .listener = listener.listener,
                            .balancers = std::move(balancers),
                            .version = std::string(version.number),
                            .page = std::move(page),
                            .operator_view = std::move(operator_view),
                            .connections_max = fit_max_connections(flags.connections_max),
                            .events_max = flags.web.events_max});
  gateway.router().add({.method = "GET", .path = "/readyz", .summary = "Succeeds until the gateway begins to drain"},
                       [&stop](const rest::Request& /*request*/, rest::Reply reply) {
                         reply.send(stop.asked().is_set() ? net::Page{.status = 503, .body = "is draining\n"}
                                                          : net::Page{.body = "serves\n"});
                       });
  const auto describe = [&gateway](metrics::Exposition& into) {
    describe_service(into, "gateway", gateway.router().counts());
    metrics::describe(into, gateway.metrics());
  };
  ZEF_TRY_ASSIGN(const auto& pages, ServiceMetrics::open(loop, flags.metrics, "gateway", describe));
  ZEF_TRY_ASSIGN(const auto& real, gateway.start());
  stop.serving();
  log::info("cli", "the gateway is listening on {}", listener.address_text(real));
  print_server_line({{"ready", true},
                     {"client", listener.address_text(real)},
                     {"gateway", listener.url(real)},
                     {"metrics", pages.address()}});
  while (!stop.asked().is_set()) loop.turn();
  return run_flow(loop, drain_gateway(gateway));
}

}  // namespace

void WebFlags::add_to(CLI::App& app) {
  app.add_option("--gateways", gateways,
                 "Fixed gateway URLs for the web UI, which then does not follow replaced validators: one per seat, "
                 "with 'none' for a validator without a gateway. Default: the URLs in the committee directory");
  app.add_option("--faucet", faucet, "URL of a faucet for the web wallet to offer (see 'zef faucet')");
  add_ranged(app, "--max-event-streams", events_max, 0, 1'000'000,
             "Maximum number of event streams. Above the limit, the client address with the most streams loses one. 0: "
             "no streams");
}

Result<gateway::PageOptions> WebFlags::page(const protocol::Genesis* genesis) const {
  gateway::PageOptions page;
  if (genesis == nullptr && !gateways.empty()) return invalid_usage("--gateways needs --genesis");
  if (genesis == nullptr) return page;
  if (!gateways.empty() && gateways.size() < genesis->validators.size())  // later epochs may add validators
    return invalid_usage(
        "--gateways: expected {} URLs, one per validator in genesis order; use 'none' for a validator without a "
        "gateway",
        genesis->validators.size());
  constexpr std::size_t account_bytes = protocol::PublicKey::size + sizeof(std::uint64_t);
  if (gateways.empty() && genesis->accounts.size() * account_bytes > protocol::download_bytes_max) return page;
  const Bytes bytes = codec::encode(*genesis);
  page.genesis = as_text(bytes);
  page.network = crypto::sha256(bytes).hex();
  for (const std::string& url : gateways) {
    if (url != "none") ZEF_TRY(check_url("--gateways", url));
    page.gateways.push_back(url == "none" ? "" : url);
  }
  if (!faucet.empty()) ZEF_TRY(check_url("--faucet", faucet));
  page.faucet = faucet;
  return page;
}

void add_gateway_command(Program& program) {
  auto [app, flags] = add_server(program, "gateway",
                                 "Run a gateway, which serves a validator's HTTP API and the web wallet", run_gateway);
  flags.http.add_to(app, "Address for the HTTP API and the web wallet");
  app.add_option("--balancer", flags.balancers,
                 "Address of one of the validator's balancers, as HOST:PORT or tls://HOST:PORT");
  app.add_option("--dir", flags.dir, "Directory of a local network, as an alternative to --balancer");
  app.add_option("--validator", flags.validator, "With --dir: index of the validator, counting from 0");
  app.add_option("--genesis", flags.genesis,
                 "Genesis file of the network, which the web UI and clients that connect to this gateway need");
  flags.web.add_to(app);
  app.add_option("--controller", flags.controller,
                 "URL of the controller's --metrics address, such as http://127.0.0.1:9101. With "
                 "--operator-token-file, enables the operator view");
  app.add_option(
      "--operator-token-file", flags.operator_token,
      "File of mode 0600 with the token, at least 32 characters long, that grants access to the operator view");
  app.add_flag("--private-network", flags.http.private_network,
               "Accept the operator token without TLS from other machines. Use it only if an ingress or a trusted "
               "cluster alone can reach the port");
  add_ranged(
      app, "--max-connections", flags.connections_max, 1, 1'000'000,
      "Maximum number of HTTP connections. Above the limit, the client address with the most connections loses one");
  flags.metrics.add_to(app);
  flags.log.add_form_to(app);
}

}  // namespace zef::cli
