// `zef wallet faucet`: gets test money from a faucet.
#include <fmt/core.h>

#include "cli/wallet/commands.h"
#include "files/files.h"
#include "shop/faucet_client.h"
#include "wallet_app/text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

struct WalletFaucetFlags : AccountFlags {
  std::string url;
  std::string label;
};

// `zef net up` leaves the URL of its faucet beside the network's addresses.
Result<std::string> faucet_url_of(const WalletFaucetFlags& flags) {
  if (!flags.url.empty()) return flags.url;
  ZEF_TRY_ASSIGN(const auto& files, flags.complete());
  std::string url = files.found ? "" : files::last_line(files.network.parent_path() / "faucet.url", 0);
  if (url.empty())
    return invalid_usage("no faucet is known; pass --url, or start the local network with 'zef net up --live'");
  return url;
}

Exit get_test_money(const WalletFaucetFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& given, faucet_url_of(flags));
  ZEF_TRY_ASSIGN(const auto& url, shop::parse_faucet_url(given));
  const bool opens = flags.account.empty();
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::online, opens ? Keys::unlocked : Keys::locked));
  shop::GrantTarget target;
  if (opens) {
    if (const auto safe = session->run("checking the wallet's phrase", session->wallet->accounts().confirm_phrase());
        !safe)
      return reject(safe.error());
    ZEF_TRY_SET(target, session->wallet->keys().receiving_key());
    warn_of_unsaved_keys(*session->wallet);
  } else {
    ZEF_TRY_ASSIGN(const auto& uid, parse_account(flags.account));
    ZEF_TRY(session->wallet->accounts().view(uid));
    target = uid;
  }
  ZEF_TRY_ASSIGN(const auto& http, shop::make_faucet_connection(session->loop, url));
  ZEF_TRY_ASSIGN(const auto& claimed,
                 session->run("asking the faucet", shop::request_grant(session->loop, *http, url, target)));
  ZEF_TRY_ASSIGN(const auto& grant,
                 session->query("verifying the grant", shop::verify_grant(*session->quorum, target, claimed)));
  if (opens)
    if (const auto adopted =
            session->run("adopting the account", session->wallet->accounts().take_in(grant.account, flags.label));
        !adopted)
      return reject(adopted.error(), "; repeat the command");
  codec::Json json = {
      {"ok", true}, {"account", grant.account.text()}, {"opened", opens}, {"repeated", claimed.repeated}};
  put_amount(json, "amount", grant.amount);
  return flags.print(
      session->with_addresses(json),
      fmt::format("the faucet {} account {} {} {}{}\n", opens ? "opened" : "paid", session->address(grant.account),
                  opens ? "for this wallet with a balance of" : "an amount of", flags.currency.format(grant.amount),
                  claimed.repeated && !opens ? " earlier, and pays nothing more today" : ""));
}

}  // namespace

void add_wallet_faucet(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<WalletFaucetFlags>(program, wallet);
  CLI::App* app =
      add("faucet", "Get test money from a faucet, and verify the grant with the validators", get_test_money);
  auto* account =
      app->add_option("account", flags.account,
                      "Account of this wallet to pay (address, ID or name). Default: the faucet opens a new account");
  add_nonempty(*app, "--url", flags.url, "Base URL of the faucet. Default: the file faucet.url beside network.json");
  app->add_option("--label", flags.label, "Name for the new account in this wallet")->excludes(account);
}

}  // namespace zef::cli
