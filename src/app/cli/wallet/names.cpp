// `zef wallet name`: what this wallet calls accounts, its own and those of others.
#include <fmt/core.h>

#include "base/text.h"
#include "cli/wallet/commands.h"
#include "wallet_app/text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

struct NameFlags : AccountFlags {
  std::string name;
  bool forget = false;
};

constexpr std::size_t name_size_max = 100;

Result<void> check_name(const protocol::NetworkId& network, const std::string& name) {
  const bool taken = resembles_address(network, name) || name == "burn" || name == "everything";
  if (taken || name.find(':') != std::string::npos || name.starts_with('-') || visible(name) != name ||
      name.size() > name_size_max)
    return invalid_usage(
        "'{}' is not a valid name: a name must not look like an account ID or address, a flag, 'burn' or "
        "'everything', contain a colon or control characters, or exceed {} bytes",
        visible(name), name_size_max);
  return {};
}

Exit list(const NameFlags& flags, WalletSession& session) {
  wallet::Wallet& wallet = *session.wallet;
  ZEF_TRY_ASSIGN(const auto& accounts, wallet.accounts().all());
  ZEF_TRY_ASSIGN(const auto& contacts, wallet.accounts().contacts());
  TextTable table({{"account"}, {"name"}, {"owner"}, {"address"}});
  codec::Json names = codec::Json::array();
  const auto add = [&](const protocol::Uid& uid, const std::string& name, bool mine) {
    if (name.empty()) return;
    table.add({uid.text(), visible(name), mine ? "this wallet" : "other", session.address(uid)});
    names.push_back({{"account", uid.text()}, {"address", session.address(uid)}, {"name", name}, {"mine", mine}});
  };
  for (const auto& account : accounts) add(account.uid, account.label, account.held() || account.chain.closed);
  for (const auto& contact : contacts) {
    const auto view = wallet.accounts().view(contact.account);  // it may have come into the wallet since it was named
    add(contact.account, contact.name, view && view->held());
  }
  return flags.print({{"ok", true}, {"names", std::move(names)}}, table.text());
}

Result<void> forget(wallet::Wallet& wallet, const protocol::Uid& uid) {
  if (wallet.accounts().view(uid)) ZEF_TRY(wallet.accounts().set_label(uid, ""));
  ZEF_TRY_ASSIGN(const auto& contacts, wallet.accounts().contacts());
  for (const auto& contact : contacts)
    if (contact.account == uid) ZEF_TRY(wallet.accounts().set_contact(contact.name, std::nullopt));
  return {};
}

Result<void> give_name(wallet::Wallet& wallet, const protocol::Uid& uid, const std::string& name) {
  ZEF_TRY_ASSIGN(auto& names, wallet.accounts().contacts());
  ZEF_TRY_ASSIGN(const auto& accounts, wallet.accounts().all());
  for (const auto& account : accounts) names.push_back({account.label, account.uid});
  // With "bob" beside "Bob", one slip would pay the wrong account.
  for (const auto& known : names)
    if (known.account != uid && lower(known.name) == lower(name))
      return fail(ErrorKind::refused,
                  fmt::format("account {} is already named '{}'; remove that name with --forget, or choose another",
                              known.account.text(), known.name));
  ZEF_TRY(forget(wallet, uid));
  return wallet.accounts().view(uid) ? wallet.accounts().set_label(uid, name)
                                     : wallet.accounts().set_contact(name, uid);
}

Exit name(const NameFlags& flags) {
  const bool looks = flags.account.empty();
  if (!looks && flags.name.empty() != flags.forget)
    return invalid_usage("specify an account and either a name or --forget");
  // Names are no secrets, so this needs no passphrase; but it waits for others that change the wallet.
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::offline, looks ? Keys::locked : Keys::none));
  if (looks) return list(flags, *session);
  ZEF_TRY_ASSIGN(const auto& uid, parse_account(flags.account));
  if (!flags.forget) ZEF_TRY(check_name(session->network.id, flags.name));
  ZEF_TRY(flags.forget ? forget(*session->wallet, uid) : give_name(*session->wallet, uid, flags.name));
  return flags.print(
      session->with_addresses({{"ok", true}, {"account", uid.text()}, {"name", flags.name}}),
      flags.forget ? fmt::format("removed the name of account {}\n", uid.text())
                   : fmt::format("account {} is now named {}; wallet commands accept the name in place of the ID\n",
                                 session->address(uid), flags.name));
}

}  // namespace

void add_wallet_names(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<NameFlags>(program, wallet);
  CLI::App* app =
      add("name", "Name an account, or list the names. Wallet commands accept a name in place of an account ID", name);
  app->add_option("account", flags.account,
                  "Account to name, of this wallet or of another owner. Default: list all names");
  app->add_option("name", flags.name, "Name for the account, stored in this wallet only (up to 100 bytes)");
  app->add_flag("--forget", flags.forget, "Remove the account's name");
}

}  // namespace zef::cli
