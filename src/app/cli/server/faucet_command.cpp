#include "cli/server/faucet_command.h"

#include <fmt/core.h>

#include "base/log.h"
#include "cli/wallet/session.h"
#include "daemon/server_flags.h"
#include "daemon/service_metrics.h"
#include "daemon/version.h"
#include "net/flow.h"
#include "shop/faucet.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

struct FaucetFlags : WalletFlags {
  HttpFlags http;
  ServiceMetricsFlags metrics;
  std::string account = "0";
  std::uint64_t gives = 1'000'000;
  std::uint64_t a_day = 1'000'000'000;
  std::size_t an_address = shop::FaucetOptions().an_address;
  unsigned bits = shop::FaucetOptions().bits;
  bool behind_proxy = false;
};

Task<Result<ExitCode>> serve_faucet(ServerSignals& stop, shop::Faucet& faucet, HttpFlags::Place place,
                                    std::string metrics) {
  ZEF_CO_TRY_ASSIGN(const auto& address, co_await faucet.start());
  stop.serving();
  print_json(
      {{"ready", true}, {"client", place.address_text(address)}, {"url", place.url(address)}, {"metrics", metrics}});
  log::info("cli", "the faucet serves at {}", place.address_text(address));
  co_await stop.asked().wait();
  co_return ExitCode::ok;
}

Result<ExitCode> run_faucet(const FaucetFlags& given) {
  const auto account = protocol::Uid::parse(given.account);
  if (!account) return fail(ErrorKind::invalid_input, fmt::format("--account: '{}' is no account", given.account));
  ZEF_TRY_ASSIGN(const auto& files, given.complete());
  ZEF_TRY_ASSIGN(const auto& passphrase, files.read_passphrase());
  ZEF_TRY_ASSIGN(const auto& session,
                 wallet::Session::open({.wallet = files.wallet, .genesis = files.genesis, .network = files.network}));
  const auto view = session->wallet->account(*account);
  if (!view || !view->owned)
    return fail(ErrorKind::not_found, fmt::format("--account: account {} is none of this wallet", account->text()));
  ZEF_TRY(session->unlock(passphrase));
  ZEF_TRY_ASSIGN(const auto& place, given.http.open(session->loop));
  ServerSignals stop(session->loop);
  shop::Faucet faucet(*session, {.address = place.address,
                                 .door = place.door,
                                 .version = std::string(version.number),
                                 .account = *account,
                                 .gives = protocol::Amount(given.gives),
                                 .a_day = protocol::Amount(given.a_day),
                                 .an_address = given.an_address,
                                 .behind_proxy = given.behind_proxy,
                                 .bits = given.bits});
  ZEF_TRY_ASSIGN(const auto& pages, ServiceMetrics::open(session->loop, given.metrics, "faucet", faucet.router()));
  return net::run_flow(session->loop, serve_faucet(stop, faucet, place, pages.address()));
}

}  // namespace

void add_faucet_command(Program& program) {
  const auto flags = std::make_shared<FaucetFlags>();
  CLI::App& app =
      add_command(program, program.app, "faucet", "Gives money of a test network to whoever asks, over HTTP",
                  [flags] { return run_faucet(*flags); });
  flags->add_to(app);
  flags->http.add_to(app, "For everybody");
  flags->metrics.add_to(app);
  app.add_option("--account", flags->account, "Of the wallet: pays")->capture_default_str();
  app.add_option("--gives", flags->gives, "To each account or key, once a day")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1} << 60))
      ->capture_default_str();
  app.add_option("--a-day", flags->a_day, "The most that all grants of 24 hours may cost, fees included")
      ->capture_default_str();
  app.add_option("--an-address", flags->an_address, "How many accounts an address gets money for in a day")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_flag("--behind-proxy", flags->behind_proxy, "The last address in X-Forwarded-For counts");
  app.add_option("--bits", flags->bits, "Of the proof of work; one more doubles it")
      ->check(CLI::Range(0, 32))
      ->capture_default_str();
}

}  // namespace zef::cli
