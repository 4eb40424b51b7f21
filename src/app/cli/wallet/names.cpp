// `zef wallet name`: what this wallet calls accounts, its own and those of others.
#include <fmt/core.h>

#include "base/text.h"
#include "cli/wallet/commands.h"
#include "protocol/address.h"
#include "wallet_app/text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

struct NameFlags : AccountFlags {
  std::string name;
  bool forget = false;

  Result<void> replace_names(AccountNames names) { return names.replace_payee(account); }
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

codec::Json name_json(const protocol::NetworkId& network, const protocol::Payee& payee, const std::string& name) {
  codec::Json json = {
      {"account", payee.account.text()}, {"address", protocol::format_address(network, payee)}, {"name", name}};
  if (payee.customer) json["customer"] = std::to_string(*payee.customer);
  return json;
}

Exit list(const NameFlags& flags, WalletSession& session) {
  wallet::Wallet& wallet = *session.wallet;
  ZEF_TRY_ASSIGN(const auto& accounts, wallet.accounts().all());
  ZEF_TRY_ASSIGN(const auto& contacts, wallet.accounts().contacts());
  TextTable table({{"account"}, {"name"}, {"owner"}, {"address"}});
  codec::Json names = codec::Json::array();
  const auto add = [&](const protocol::Payee& payee, const std::string& name, bool mine) {
    if (name.empty()) return;
    table.add({payee.account.text(), visible(name), mine ? "this wallet" : "other",
               protocol::format_address(session.network.id, payee)});
    names.push_back(json_with(name_json(session.network.id, payee, name), {{"mine", mine}}));
  };
  for (const auto& account : accounts)
    add({account.uid}, account.label, (account.held() && !account.outvoted) || account.chain.closed);
  for (const auto& contact : contacts) {
    const auto view = wallet.accounts().view(contact.account);  // it may have come into the wallet since it was named
    add(contact.payee(), contact.name, view && view->held() && !view->outvoted);
  }
  return flags.print({{"ok", true}, {"names", std::move(names)}}, table.text());
}

// A deposit address is a contact even if its account is the wallet's.
bool takes_label(wallet::Wallet& wallet, const protocol::Payee& payee) {
  return !payee.customer && wallet.accounts().view(payee.account);
}

Result<void> forget(wallet::Wallet& wallet, const protocol::Payee& payee) {
  if (takes_label(wallet, payee)) ZEF_TRY(wallet.accounts().set_label(payee.account, ""));
  ZEF_TRY_ASSIGN(const auto& contacts, wallet.accounts().contacts());
  for (const auto& contact : contacts)
    if (contact.payee() == payee) ZEF_TRY(wallet.accounts().set_contact(contact.name, std::nullopt));
  return {};
}

Result<void> give_name(wallet::Wallet& wallet, const protocol::Payee& payee, const std::string& name) {
  ZEF_TRY_ASSIGN(auto& names, wallet.accounts().contacts());
  ZEF_TRY_ASSIGN(const auto& accounts, wallet.accounts().all());
  for (const auto& account : accounts) names.push_back({account.label, account.uid});
  // With "bob" beside "Bob", one slip would pay the wrong account.
  for (const auto& known : names)
    if (known.payee() != payee && lower(known.name) == lower(name))
      return fail(ErrorKind::refused,
                  fmt::format("{} is already named '{}'; remove that name with --forget, or choose another",
                              payee_text(known.payee()), known.name));
  ZEF_TRY(forget(wallet, payee));
  return takes_label(wallet, payee) ? wallet.accounts().set_label(payee.account, name)
                                    : wallet.accounts().set_contact(name, payee.account, payee.customer);
}

Exit name(const NameFlags& flags) {
  const bool looks = flags.account.empty();
  if (!looks && flags.name.empty() != flags.forget)
    return invalid_usage("specify an account and either a name or --forget");
  // Names are no secrets, so this needs no passphrase; but it waits for others that change the wallet.
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::offline, looks ? Keys::locked : Keys::none));
  if (looks) return list(flags, *session);
  ZEF_TRY_ASSIGN(const auto& payee, parse_recipient(flags.account));
  if (!flags.forget) ZEF_TRY(check_name(session->network.id, flags.name));
  ZEF_TRY(flags.forget ? forget(*session->wallet, payee) : give_name(*session->wallet, payee, flags.name));
  return flags.print(
      json_with({{"ok", true}}, name_json(session->network.id, payee, flags.name)),
      flags.forget ? fmt::format("removed the name of {}\n", payee_text(payee))
                   : fmt::format("account {} is now named {}; wallet commands accept the name in place of the ID\n",
                                 protocol::format_address(session->network.id, payee), flags.name));
}

}  // namespace

void add_wallet_names(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<NameFlags>(program, wallet);
  CLI::App* app =
      add("name", "Name an account, or list the names. Wallet commands accept a name in place of an account ID", name);
  app->add_option("account", flags.account,
                  "Account or deposit address to name, of this wallet or of another owner. Default: list all names");
  app->add_option("name", flags.name, "Name for the account, stored in this wallet only (up to 100 bytes)");
  app->add_flag("--forget", flags.forget, "Remove the account's name");
}

}  // namespace zef::cli
