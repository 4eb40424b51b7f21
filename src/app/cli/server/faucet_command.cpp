#include <fmt/core.h>

#include "cli/commands.h"
#include "cli/service_health.h"
#include "daemon/server_flags.h"
#include "daemon/service_metrics.h"
#include "daemon/version.h"
#include "net/flow.h"
#include "protocol/address.h"
#include "shop/faucet.h"
#include "terminal/stop_signals.h"
#include "wallet_app/session.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

struct FaucetFlags : wallet_app::WalletFlags {
  HttpFlags http;
  ServiceMetricsFlags metrics;
  std::string account = "0";
  std::uint64_t gives = 1'000'000;
  std::uint64_t a_day = 1'000'000'000;
  shop::FaucetOptions options;  // those that flags set directly
};

Result<void> run_faucet(const FaucetFlags& given) {
  if (const auto written = protocol::split_address(given.account); !written)
    return invalid_usage("--account: {}", written.error().message);
  ZEF_TRY_ASSIGN(const auto& files, given.complete());
  ZEF_TRY_ASSIGN(const auto& passphrase, files.read_passphrase());
  ZEF_TRY_ASSIGN(const auto& session,
                 wallet::Session::open({.wallet = files.wallet, .genesis = files.genesis, .network = files.network},
                                       wallet_app::wait_for_wallet(std::chrono::seconds(10))));
  const auto account = protocol::parse_address(session->network.id, given.account);
  if (!account) return invalid_usage("--account: {}", account.error().message);
  const auto view = session->wallet->accounts().view(*account);
  if (!view || !view->owned)
    return fail(ErrorKind::not_found, fmt::format("--account: this wallet does not own account {}", account->text()));
  ZEF_TRY(session->unlock(passphrase));
  ZEF_TRY_ASSIGN(const auto& listener, given.http.open(session->loop));
  ServerSignals stop(session->loop);
  shop::FaucetOptions options = given.options;
  options.address = listener.address;
  options.listener = listener.listener;
  options.version = version.number;
  options.account = *account;
  options.gives = protocol::Amount(given.gives);
  options.a_day = protocol::Amount(given.a_day);
  const auto faucet = shop::make_faucet(*session, std::move(options));
  return serve_until_stopped(session->loop, stop, *faucet, "faucet", listener, given.metrics);
}

}  // namespace

void add_faucet_command(Program& program) {
  auto [app, flags] = add_command(program, program.app, "faucet",
                                  "Run a faucet, which gives out test network funds over HTTP", run_faucet);
  flags.add_to(app);
  flags.http.add_to(app, "Address for the faucet's public HTTP API");
  flags.metrics.add_to(app);
  app.add_option("--account", flags.account, "Wallet account that pays the grants (address or ID)");
  add_ranged(app, "--gives", flags.gives, std::uint64_t{1}, std::uint64_t{1} << 60,
             "Amount in units of each grant. An account or key can receive one grant per day");
  app.add_option("--a-day", flags.a_day, "Maximum spending in units per 24 hours, including fees");
  add_ranged(app, "--an-address", flags.options.an_address, 1, 1'000'000,
             "Maximum number of grants per client IP address per day");
  app.add_flag(
      "--behind-proxy", flags.options.behind_proxy,
      "Take the client's IP address from the last entry of X-Forwarded-For. Use this only behind a trusted proxy");
  add_ranged(app, "--bits", flags.options.bits, 0, 32,
             "Difficulty of the proof of work in bits. Each extra bit doubles the work. 0: no work");
}

}  // namespace zef::cli
