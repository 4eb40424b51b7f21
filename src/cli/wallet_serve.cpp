// `zef wallet serve`: the wallet for a shop's back end.
#include <fmt/core.h>

#include "base/log.h"
#include "cli/server_flags.h"
#include "cli/service_metrics.h"
#include "cli/version.h"
#include "cli/wallet_commands.h"
#include "cli/wallet_session.h"
#include "net/flow.h"
#include "shop/shop.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace terminal;

namespace {

struct ServeFlags : WalletFlags {
  HttpFlags http;
  ServiceMetricsFlags metrics;
  std::filesystem::path tokens;
  std::filesystem::path state;
  std::string webhook;
  std::filesystem::path webhook_secret;
};

Result<std::optional<shop::Webhooks::Options>> webhooks_of(const ServeFlags& flags) {
  if (flags.webhook.empty() != flags.webhook_secret.empty())
    return fail(ErrorKind::invalid_input, "--webhook and --webhook-secret-file go together");
  if (flags.webhook.empty()) return std::nullopt;
  if (flags.webhook.contains('@'))  // it would stand in logs
    return fail(ErrorKind::invalid_input, "--webhook: leave out user and password: each event is signed");
  if (!flags.webhook.starts_with("http://") && !flags.webhook.starts_with("https://"))
    return fail(ErrorKind::invalid_input,
                fmt::format("--webhook: '{}' is no URL like https://shop.example.com/paid", flags.webhook));
  const auto line = read_private_line(flags.webhook_secret);
  if (!line) return std::unexpected(line.error());
  auto secret = shop::parse_webhook_secret(*line);
  if (!secret) return fail(secret.error().kind, flags.webhook_secret.string() + ": " + secret.error().message);
  return shop::Webhooks::Options{.url = flags.webhook, .secret = std::move(*secret)};
}

Task<Result<ExitCode>> serve_until_stopped(ServerSignals& stop, shop::Shop& shop, HttpFlags::Place place,
                                           std::string metrics) {
  const auto address = co_await shop.start();
  if (!address) co_return std::unexpected(address.error());
  stop.serving();
  if (place.in_clear_for_all())
    log::warning("cli", "tokens come here in clear: give --certificate, or listen at 127.0.0.1");
  print_json(
      {{"ready", true}, {"client", place.address_text(*address)}, {"url", place.url(*address)}, {"metrics", metrics}});
  co_await stop.asked().wait();
  co_return ExitCode::ok;
}

Result<ExitCode> serve(const ServeFlags& given) {
  const auto files = given.complete();
  if (!files) return std::unexpected(files.error());
  auto rights = shop::Rights::read(given.tokens);
  if (!rights) return std::unexpected(rights.error());
  auto webhooks = webhooks_of(given);
  if (!webhooks) return std::unexpected(webhooks.error());
  auto file =
      shop::ShopFile::open(given.state.empty() ? std::filesystem::path(files->wallet.string() + ".shop") : given.state);
  if (!file) return std::unexpected(file.error());
  const auto passphrase = files->read_passphrase();
  if (!passphrase) return std::unexpected(passphrase.error());
  const auto session =
      wallet::Session::open({.wallet = files->wallet, .genesis = files->genesis, .network = files->network});
  if (!session) return std::unexpected(session.error());
  if (auto unlocked = (*session)->unlock(*passphrase); !unlocked) return std::unexpected(unlocked.error());
  const auto place = given.http.open((*session)->loop);
  if (!place) return std::unexpected(place.error());
  ServerSignals stop((*session)->loop);
  shop::Shop shop(**session, **file, std::move(*rights),
                  {.address = place->address,
                   .door = place->door,
                   .version = std::string(version.number),
                   .webhooks = std::move(*webhooks)});
  const auto pages = ServiceMetrics::open((*session)->loop, given.metrics, "shop", shop.router());
  if (!pages) return std::unexpected(pages.error());
  return net::run_flow((*session)->loop, serve_until_stopped(stop, shop, *place, pages->address()));
}

}  // namespace

void add_wallet_serve(Program& program, CLI::App& wallet) {
  const auto flags = std::make_shared<ServeFlags>();
  CLI::App& app = add_command(program, wallet, "serve",
                              "Serves the wallet to a shop's back end on this machine: payments, invoices, events",
                              [flags] { return serve(*flags); });
  flags->add_to(app);
  app.add_option("--tokens", flags->tokens, "Who may do what: a private JSON file (docs/shop.md)")->required();
  flags->http.add_to(app, "For the back end");
  flags->metrics.add_to(app);
  app.add_option("--state", flags->state, "Its own file: events, invoices, what was spent (the wallet's with .shop)");
  app.add_option("--webhook", flags->webhook, "URL that is told each event");
  app.add_option("--webhook-secret-file", flags->webhook_secret, "Signs them: Base64, in a private file");
}

}  // namespace zef::cli
