#include "cli/server/gateway_command.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/log.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "daemon/server_flags.h"
#include "daemon/server_logs.h"
#include "daemon/service_metrics.h"
#include "daemon/version.h"
#include "files/files.h"
#include "gateway/gateway.h"
#include "metrics/figures.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "net/http_server.h"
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
  std::vector<std::string> gateways;
  std::string faucet;
  std::string controller;
  std::filesystem::path operator_token;
  ServiceMetricsFlags metrics{.listen = "127.0.0.1:0"};
  LogFlags log{.keep = "stderr"};  // it has no store
  std::size_t connections_max = gateway::Options().connections_max;
  std::size_t events_max = gateway::Options().events_max;
};

Result<std::vector<net::Address>> balancers_of(const GatewayFlags& flags) {
  std::vector<std::string> names = flags.balancers;
  if (!flags.dir.empty()) {
    const std::filesystem::path path = flags.dir / "network.json";
    ZEF_TRY_ASSIGN(const auto& text, files::read_file(path, client::network_file_bytes_max));
    const auto file = codec::from_json<client::NetworkFile>(as_text(text));
    if (!file) return fail(ErrorKind::invalid_input, path.string() + ": " + file.error());
    if (flags.validator >= file->validators.size())
      return fail(ErrorKind::invalid_input,
                  fmt::format("--validator: this network has {} validators, from 0 on", file->validators.size()));
    names.push_back(file->validators[flags.validator].address);
  }
  if (names.empty())
    return fail(ErrorKind::invalid_input,
                "whose gateway is it? Give --balancer HOST:PORT, or --dir of a local network");
  std::vector<net::Address> addresses;
  for (const std::string& name : names) {
    auto address = net::parse_public_address(name);
    if (!address) return fail(ErrorKind::invalid_input, "--balancer: " + address.error().message);
    addresses.push_back(std::move(*address));
  }
  return addresses;
}

// It stands in a header of the page, and in requests.
Result<void> check_url(std::string_view flag, std::string_view url) {
  constexpr std::string_view allowed = ".-:[]/";
  const bool good =
      (url.starts_with("http://") || url.starts_with("https://")) && std::ranges::all_of(url, [&](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || allowed.contains(c);
      });
  if (good) return {};
  return fail(ErrorKind::invalid_input, fmt::format("{}: '{}' is no URL like http://node.example.com:8080", flag, url));
}

Result<gateway::OperatorOptions> operator_view_of(const GatewayFlags& flags) {
  if (flags.controller.empty() != flags.operator_token.empty())
    return fail(ErrorKind::invalid_input, "--controller and --operator-token-file go together: give both");
  if (flags.controller.empty()) return gateway::OperatorOptions();
  ZEF_TRY(check_url("--controller", flags.controller));
  ZEF_TRY_ASSIGN(auto& token, read_private_line(flags.operator_token));
  constexpr std::size_t token_length_min = 32;
  if (token.size() < token_length_min)
    return fail(ErrorKind::invalid_input,
                fmt::format("{}: the token has {} characters: take {} at least, as of 'openssl rand -hex 32'",
                            flags.operator_token.string(), token.size(), token_length_min));
  return gateway::OperatorOptions{.controller = flags.controller, .token = std::move(token)};
}

Result<gateway::PageOptions> page_of(const GatewayFlags& flags) {
  gateway::PageOptions page;
  if (flags.genesis.empty() != flags.gateways.empty())
    return fail(ErrorKind::invalid_input, "the page needs both --genesis and --gateways");
  if (flags.genesis.empty()) return page;
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_known_genesis(flags.genesis));
  if (flags.gateways.size() != genesis.validators.size())
    return fail(ErrorKind::invalid_input,
                fmt::format("--gateways: give {} URLs, one for each validator in the order of "
                            "the genesis; 'none' for one that has no gateway",
                            genesis.validators.size()));
  page.genesis = std::string(as_text(codec::encode(genesis)));
  for (const std::string& url : flags.gateways) {
    if (url != "none") ZEF_TRY(check_url("--gateways", url));
    page.gateways.push_back(url == "none" ? "" : url);
  }
  if (!flags.faucet.empty()) ZEF_TRY(check_url("--faucet", flags.faucet));
  page.faucet = flags.faucet;
  page.operator_view = !flags.controller.empty();
  return page;
}

void describe_gateway(metrics::Figures& page, const gateway::Gateway::Metrics& now) {
  page.counter("zef_gateway_unanswered_total", "Requests that no balancer answered",
               static_cast<double>(now.unanswered));
  page.latency("zef_gateway_answer_seconds", "From a question to the validator's answer", now.latency);
  page.gauge("zef_gateway_questions", "Questions under way", static_cast<double>(now.under_way));
  page.gauge("zef_gateway_event_streams", "Programs that watch an account", static_cast<double>(now.event_streams));
}

Task<ExitCode> serve_gateway(ServerSignals& stop, std::string client, std::string url, std::string metrics) {
  stop.serving();
  log::info("cli", "the gateway serves at {}", client);
  print_json(
      {{"ready", true}, {"client", std::move(client)}, {"gateway", std::move(url)}, {"metrics", std::move(metrics)}});
  co_await stop.asked().wait();
  co_return ExitCode::ok;
}

Result<ExitCode> run_gateway(const GatewayFlags& flags) {
  const auto logs = ServerLogs::open(flags.log, {"gateway", flags.http.listen});
  if (!logs) return std::unexpected(logs.error());
  ZEF_TRY_ASSIGN(auto& balancers, balancers_of(flags));
  ZEF_TRY_ASSIGN(auto& page, page_of(flags));
  ZEF_TRY_ASSIGN(auto& operator_view, operator_view_of(flags));
  net::Loop loop;
  ZEF_TRY_ASSIGN(const auto& place, flags.http.open(loop));
  ServerSignals stop(loop);
  const auto transport = net::make_tcp_transport(loop);
  gateway::Gateway gateway(loop, *transport,
                           {.address = place.address,
                            .door = place.door,
                            .balancers = std::move(balancers),
                            .version = std::string(version.number),
                            .page = std::move(page),
                            .operator_view = std::move(operator_view),
                            .connections_max = flags.connections_max,
                            .events_max = flags.events_max});
  ZEF_TRY_ASSIGN(const auto& pages, ServiceMetrics::open(loop, flags.metrics, "gateway", gateway.router(),
                                                         [&gateway](metrics::Figures& into) {
                                                           describe_gateway(into, gateway.metrics());
                                                         }));
  ZEF_TRY_ASSIGN(const auto& real, gateway.start());
  return net::run_flow(loop, serve_gateway(stop, place.address_text(real), place.url(real), pages.address()));
}

}  // namespace

void add_gateway_command(Program& program) {
  const auto flags = std::make_shared<GatewayFlags>();
  CLI::App& app = add_command(program, program.app, "gateway", "Serves a validator to programs, over HTTP and JSON",
                              [flags] { return run_gateway(*flags); });
  flags->http.add_to(app, "For programs");
  app.add_option("--balancer", flags->balancers,
                 "HOST:PORT or tls://HOST:PORT of a balancer of the validator; may be given several times");
  app.add_option("--dir", flags->dir, "The folder of a local network, whose validator it serves");
  app.add_option("--validator", flags->validator, "With --dir: which one")->capture_default_str();
  app.add_option("--genesis", flags->genesis, "For the page: the network's genesis file");
  app.add_option(
      "--gateways", flags->gateways,
      "For the page: URLs of the gateways of all validators, in the order of the genesis; 'none' for one that has "
      "none");
  app.add_option("--faucet", flags->faucet, "For the page: URL of a faucet of this network (zef faucet)");
  app.add_option("--controller", flags->controller,
                 "For the operator's view: URL of the controller's pages, like http://127.0.0.1:9101 (its --metrics)");
  app.add_option("--operator-token-file", flags->operator_token, "Who has this token may see it: a private file");
  app.add_option("--max-connections", flags->connections_max,
                 "Open HTTP connections; beyond, the address with the most loses one")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_option("--max-event-streams", flags->events_max,
                 "Open event streams; beyond, the address with the most loses one")
      ->check(CLI::Range(0, 1'000'000))
      ->capture_default_str();
  flags->metrics.add_to(app);
  flags->log.add_form_to(app);
}

}  // namespace zef::cli
