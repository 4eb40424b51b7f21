// `zef wallet serve`: the wallet for a shop's back end.

#include "base/text.h"
#include "cli/service_health.h"
#include "cli/wallet/commands.h"
#include "daemon/server_flags.h"
#include "daemon/service_metrics.h"
#include "daemon/version.h"
#include "net/flow.h"
#include "protocol/address.h"
#include "shop/shop.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;
using namespace wallet_app;

namespace {

struct ServeFlags : WalletFlags {
  HttpFlags http;
  ServiceMetricsFlags metrics;
  std::filesystem::path tokens;
  std::filesystem::path state;
  std::string webhook;
  std::filesystem::path webhook_secret;
  shop::WebhookRetryPolicy retries;
  shop::Checkout checkout;
  std::vector<std::string> ignored;
  bool batch = false;
  bool sole_signer = false;
};

bool is_http_url(std::string_view text) { return text.starts_with("http://") || text.starts_with("https://"); }

Result<void> check_checkout(const shop::Checkout& checkout) {
  constexpr std::size_t url_bytes_max = 500;
  constexpr std::size_t name_bytes_max = 80;
  const std::string& url = checkout.wallet_url;
  if (!url.empty() &&
      (!is_http_url(url) || url.find_first_of("#@ ") != std::string::npos || url.size() > url_bytes_max))
    return invalid_usage(
        "--wallet-url must be the HTTP URL of a web wallet, such as https://gateway.example.com/, with no user name, "
        "fragment or space, and at most {} bytes",
        url_bytes_max);
  if (checkout.label.size() > name_bytes_max)
    return invalid_usage("--shop-name has more than {} bytes: shorten it", name_bytes_max);
  return {};
}

Result<std::optional<shop::Webhooks::Options>> webhooks_of(const ServeFlags& flags) {
  if (flags.webhook.empty() != flags.webhook_secret.empty())
    return invalid_usage("--webhook and --webhook-secret-file must be used together");
  if (flags.webhook.empty()) return std::nullopt;
  if (flags.webhook.contains('@'))  // it would appear in service logs
    return invalid_usage(
        "--webhook must not contain a user name or password; events are authenticated by their signatures");
  const std::string host = http::host_of(flags.webhook);
  if (!is_http_url(flags.webhook) || host.empty())
    return invalid_usage("--webhook: '{}' is not an HTTP URL such as https://shop.example.com/paid", flags.webhook);
  if (flags.webhook.starts_with("http://") && !is_loopback(host) && !flags.http.private_network)
    return invalid_usage(
        "--webhook would send events to {} in clear text: use https://, or pass --private-network if the receiver is "
        "in a trusted cluster",
        host);
  shop::Webhooks::Options options{.url = flags.webhook, .secrets = {}, .retries = flags.retries};
  ZEF_TRY_ASSIGN(const auto& lines, read_private_lines(flags.webhook_secret));
  for (const std::string& line : lines)
    ZEF_TRY_SET(options.secrets.emplace_back(),
                attributed_to(flags.webhook_secret.string(), shop::parse_webhook_secret(line)));
  return options;
}

Result<std::set<protocol::Uid>> ignored_accounts(const ServeFlags& flags, wallet::Session& session) {
  std::set<protocol::Uid> accounts;
  for (const std::string& text : flags.ignored) {
    const auto account = protocol::parse_address(session.network.id, text);
    if (!account) return invalid_usage("--ignore-account: {}", account.error().message);
    ZEF_TRY(attributed_to("--ignore-account", session.wallet->accounts().view(*account)));
    accounts.insert(*account);
  }
  return accounts;
}

Exit run_shop(const ServeFlags& given) {
  ZEF_TRY(given.http.check_tokens_are_protected());
  ZEF_TRY_ASSIGN(const auto& files, given.complete());
  ZEF_TRY_ASSIGN(const auto& genesis, files.read_genesis());
  ZEF_TRY_ASSIGN(auto& rights, shop::Rights::read(given.tokens, protocol::network_id_of(genesis), given.currency));
  ZEF_TRY_ASSIGN(auto& webhooks, webhooks_of(given));
  const auto state = given.state.empty() ? std::filesystem::path(files.wallet.string() + ".shop") : given.state;
  ZEF_TRY(check_checkout(given.checkout));
  wallet::WalletUse use = wait_for_wallet(std::chrono::seconds(10));
  use.signing.sole_signer = given.sole_signer;
  ZEF_TRY_ASSIGN(
      const auto& session,
      wallet::Session::open({.wallet = files.wallet, .genesis = files.genesis, .network = files.network}, use));
  ZEF_TRY_ASSIGN(const auto& accounts, session->wallet->accounts().all());
  const bool can_unlock = !files.passphrase.file.empty() || files.passphrase.descriptor >= 0 ||
                          !wallet::Wallet::has_passphrase(files.wallet);
  // A shop without keys asks for no passphrase.
  if (can_unlock || accounts.empty() || std::ranges::any_of(accounts, &wallet::AccountView::held)) {
    ZEF_TRY_ASSIGN(const auto& passphrase, files.read_passphrase());
    ZEF_TRY(session->unlock(passphrase));
  }
  ZEF_TRY_ASSIGN(auto& ignored, ignored_accounts(given, *session));
  ZEF_TRY_ASSIGN(auto& file, shop::open_state_file(*session, state));
  ZEF_TRY_ASSIGN(const auto& listener, given.http.open(session->loop));
  ServerSignals stop(session->loop);
  const auto shop = shop::make_shop(*session, *file, std::move(rights),
                                    {.address = listener.address,
                                     .listener = listener.listener,
                                     .version = std::string(version.number),
                                     .webhooks = std::move(webhooks),
                                     .checkout = given.checkout,
                                     .ignored = std::move(ignored),
                                     .batch = given.batch});
  ZEF_TRY(serve_until_stopped(session->loop, stop, *shop, "shop", listener, given.metrics));
  return ExitCode::ok;
}

}  // namespace

void add_wallet_serve(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<ServeFlags>(program, wallet);
  CLI::App* app =
      add("serve", "Serve the merchant API for this wallet: payments, deposits, invoices and events", run_shop);
  app->add_option(
         "--tokens", flags.tokens,
         "JSON file (mode 0600) with the API tokens and their permissions, which is reloaded when it changes; see "
         "docs/reference/merchant-api.md")
      ->required();
  flags.http.add_to(*app, "Address of the merchant API");
  app->add_flag("--private-network", flags.http.private_network,
                "Accept tokens from other machines, and send webhooks to them, without TLS. Use it only behind an "
                "ingress or in a trusted cluster");
  flags.metrics.add_to(*app);
  app->add_option("--state", flags.state,
                  "Database for events, invoices and spending totals. Default: the wallet path plus .shop");
  app->add_option("--webhook", flags.webhook, "URL that receives each event as a signed HTTP POST");
  app->add_option("--webhook-secret-file", flags.webhook_secret,
                  "File (mode 0600) with the Base64 secrets that sign webhook events, one per line");
  add_ranged(*app, "--webhook-attempts", flags.retries.attempts_max, std::uint64_t{1}, std::uint64_t{1'000'000},
             "Number of attempts to deliver an event, after which the event waits until you replay it. 440 attempts "
             "take three days");
  app->add_option("--wallet-url", flags.checkout.wallet_url,
                  "URL of the web wallet that invoices' payment links open. Default: links are only the #pay fragment");
  app->add_option("--shop-name", flags.checkout.label, "Name of the shop, which payment links show to the customer");
  app->add_flag("--batch", flags.batch,
                "Combine waiting payments into one transfer, whose sequence number, receipt and fee they share");
  app->add_flag("--sole-signer", flags.sole_signer, sole_signer_help);
  app->add_option("--ignore-account", flags.ignored,
                  "Account of the wallet that the shop does not serve, such as one that another wallet gave away or "
                  "closed on purpose (address or ID)");
}

}  // namespace zef::cli
