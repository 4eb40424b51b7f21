// `zef wallet name`: what this wallet calls accounts, its own and those of others.
#include <fmt/core.h>

#include <algorithm>

#include "cli/wallet/account_names.h"
#include "cli/wallet/commands.h"
#include "cli/wallet/text.h"

namespace zef::cli {

using namespace terminal;

namespace {

struct NameFlags : WalletFlags {
  std::string account;
  std::string name;
  bool forget = false;
};

constexpr std::size_t name_size_max = 100;

Result<void> check_name(const std::string& name) {
  const bool taken = protocol::Uid::parse(name) || name == "burn" || name == "everything";
  if (taken || name.find(':') != std::string::npos || name.starts_with('-') || visible(name) != name ||
      name.size() > name_size_max)
    return fail(
        ErrorKind::invalid_input,
        fmt::format("'{}' cannot be a name: it may not look like an account's number or a flag, have a colon or "
                    "control characters in it, or be longer than {} bytes",
                    visible(name), name_size_max));
  return {};
}

Result<ExitCode> list(const NameFlags& flags, wallet::Wallet& wallet) {
  ZEF_TRY_ASSIGN(const auto& accounts, wallet.accounts());
  ZEF_TRY_ASSIGN(const auto& contacts, wallet.contacts());
  Table table({{"account"}, {"name"}, {"whose"}});
  codec::Json names = codec::Json::array();
  const auto add = [&](const protocol::Uid& uid, const std::string& name, bool mine) {
    if (name.empty()) return;
    table.add({uid.text(), visible(name), mine ? "this wallet's" : "somebody else's"});
    names.push_back({{"account", uid.text()}, {"name", name}, {"mine", mine}});
  };
  for (const auto& account : accounts) add(account.uid, account.label, true);
  for (const auto& contact : contacts) add(contact.account, contact.name, false);
  if (flags.json)
    print_json({{"ok", true}, {"names", std::move(names)}});
  else
    print_out(table.text());
  return ExitCode::ok;
}

Result<void> forget(wallet::Wallet& wallet, const protocol::Uid& uid) {
  if (wallet.account(uid)) return wallet.set_label(uid, "");
  ZEF_TRY_ASSIGN(const auto& contacts, wallet.contacts());
  for (const auto& contact : contacts)
    if (contact.account == uid) ZEF_TRY(wallet.set_contact(contact.name, std::nullopt));
  return {};
}

Result<void> give_name(wallet::Wallet& wallet, const protocol::Uid& uid, const std::string& name) {
  ZEF_TRY(check_name(name));
  ZEF_TRY_ASSIGN(const auto& known, wallet.find_account(name));
  if (known && *known != uid)
    return fail(ErrorKind::refused,
                fmt::format("account {} is called '{}' already: --forget that name first, or choose "
                            "another one",
                            known->text(), name));
  ZEF_TRY(forget(wallet, uid));
  return wallet.account(uid) ? wallet.set_label(uid, name) : wallet.set_contact(name, uid);
}

Result<ExitCode> name(const NameFlags& flags) {
  const bool looks = flags.account.empty();
  if (!looks && flags.name.empty() != flags.forget)
    return fail(ErrorKind::invalid_input, "give an account and its name, or an account and --forget");
  std::string account = flags.account;
  ZEF_TRY(AccountNames(flags).replace(account));
  // Names are no secrets, so this needs no passphrase; but it waits for others that change the wallet.
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::offline, looks ? Keys::locked : Keys::none));
  if (looks) return list(flags, *session->wallet);
  ZEF_TRY_ASSIGN(const auto& uid, parse_account(account));
  const auto done = flags.forget ? forget(*session->wallet, uid) : give_name(*session->wallet, uid, flags.name);
  if (!done) return std::unexpected(done.error());
  if (flags.json)
    print_json({{"ok", true}, {"account", uid.text()}, {"name", flags.name}});
  else
    print_out(flags.forget ? fmt::format("account {} has no name any more\n", uid.text())
                           : fmt::format("account {} is called {}: commands take either\n", uid.text(), flags.name));
  return ExitCode::ok;
}

}  // namespace

void add_wallet_names(Program& program, CLI::App& wallet) {
  const auto flags = std::make_shared<NameFlags>();
  CLI::App& app = add_command(program, wallet, "name", "Calls an account by a name, which all commands take then",
                              [flags] { return name(*flags); });
  flags->add_to(app);
  app.add_option("account", flags->account, "Of this wallet, or somebody else's; without this, all names are shown");
  app.add_option("name", flags->name, "Its name in this wallet");
  app.add_flag("--forget", flags->forget, "It has none any more");
}

}  // namespace zef::cli
