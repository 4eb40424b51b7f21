// New wallets and new keys, the recovery phrase that the keys follow from, and backups of the file.
#include <fmt/core.h>
#include <unistd.h>

#include "cli/wallet/commands.h"
#include "cli/wallet/session.h"
#include "cli/wallet/text.h"
#include "client/genesis_file.h"

namespace zef::cli {

using namespace terminal;

namespace {

using crypto::RecoveryPhrase;

struct WalletKeyFlags : WalletFlags {
  bool show_phrase = false;
  bool fresh = false;
  std::filesystem::path backup;
  std::string mark;
};

// Not composed with other text, which would leave copies of it.
void print_phrase(const RecoveryPhrase& phrase) {
  const crypto::SecretBytes words = phrase.text();
  print_out(as_text(words.view()));
  print_out("\n");
}

codec::Json phrase_json(const RecoveryPhrase& phrase) {
  const crypto::SecretBytes words = phrase.text();
  return std::string(as_text(words.view()));
}

// ---- create

void tell_new_phrase(const RecoveryPhrase& phrase, bool shown) {
  if (!shown) {
    print_err("its recovery phrase is not shown, as this is no terminal: 'zef wallet phrase' shows it\n");
    return;
  }
  print_out("\nIts recovery phrase, from which all its keys follow:\n\n    ");
  print_phrase(phrase);
  print_out(
      "\nWrite it on paper and keep it safe: whoever has these words has the wallet's money. 'zef wallet restore' "
      "makes\n"
      "the wallet from them again, and 'zef wallet phrase' shows them once more.\n");
}

Result<ExitCode> create_wallet(const WalletKeyFlags& flags) {
  if (flags.wallet.empty() || flags.genesis.empty())
    return fail(ErrorKind::invalid_input, "name the new file with --wallet, and its network with --genesis");
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_genesis(flags.genesis));
  ZEF_TRY_ASSIGN(const auto& passphrase, flags.passphrase.read("New passphrase of the wallet: ", crypto::Confirm::yes));
  const protocol::NetworkId network = protocol::network_id_of(genesis);
  const net::Loop clock;
  const RecoveryPhrase phrase = RecoveryPhrase::generate();
  ZEF_TRY(wallet::Wallet::create(flags.wallet, network, passphrase, {}, clock.wall_now(), {}, phrase));
  if (flags.json) {
    codec::Json json = {{"wallet", flags.wallet.string()}, {"network", network.hex()}};
    if (flags.show_phrase) json["phrase"] = phrase_json(phrase);
    print_json(json);
    return ExitCode::ok;
  }
  print_out(
      fmt::format("{} is an empty wallet of network {}\n'zef wallet key' makes a key in it, to which others can "
                  "open or give accounts; 'zef wallet adopt' then takes them in\n",
                  flags.wallet.string(), network.hex()));
  tell_new_phrase(phrase, flags.show_phrase || ::isatty(STDOUT_FILENO) != 0);
  return ExitCode::ok;
}

// ---- key

Result<ExitCode> make_key(const WalletKeyFlags& flags) {
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::offline, Keys::unlocked));
  ZEF_TRY_ASSIGN(const auto& key, session->wallet->make_key());
  if (flags.json)
    print_json({{"public_key", key.hex()}});
  else
    print_out(key.hex() + "\n");
  tell_unsaved_keys(*session->wallet);
  return ExitCode::ok;
}

// ---- phrase

// A new phrase changes the wallet, so it waits for others; looking does not.
Result<std::unique_ptr<WalletSession>> open_for_phrase(const WalletKeyFlags& flags) {
  if (flags.fresh) return WalletSession::open(flags, Reach::offline, Keys::unlocked);
  auto session = WalletSession::open(flags, Reach::offline, Keys::locked);
  if (!session) return session;
  ZEF_TRY_ASSIGN(const auto& complete, flags.complete());
  ZEF_TRY_ASSIGN(const auto& passphrase, complete.read_passphrase());
  ZEF_TRY((*session)->unlock(passphrase));
  return session;
}

// Accounts that the phrase alone does not bring back.
Result<std::vector<std::string>> not_covered(wallet::Wallet& wallet) {
  ZEF_TRY_ASSIGN(const auto& accounts, wallet.accounts());
  std::vector<std::string> texts;
  for (const wallet::AccountView& account : accounts)
    if (account.owned && !account.by_phrase) texts.push_back(account.uid.text());
  return texts;
}

void tell_not_covered(const std::vector<std::string>& accounts) {
  if (accounts.empty()) return;
  constexpr std::size_t named_max = 10;
  std::string names;
  for (std::size_t i = 0; i < std::min(accounts.size(), named_max); ++i) names += (i > 0 ? ", " : "") + accounts[i];
  if (accounts.size() > named_max) names += fmt::format(" and {} more", grouped(accounts.size() - named_max));
  print_err(fmt::format(
      "it does not cover {} {}, whose {}: 'zef wallet rotate ACCOUNT' gives an account a key that it "
      "covers; until then keep a backup of the file\n",
      accounts.size() == 1 ? "account" : "accounts", names,
      accounts.size() == 1 ? "key is older or came from elsewhere" : "keys are older or came from elsewhere"));
}

Result<ExitCode> show_phrase(const WalletKeyFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, open_for_phrase(flags));
  wallet::Wallet& wallet = *session->wallet;
  if (flags.fresh) ZEF_TRY(wallet.set_phrase(RecoveryPhrase::generate()));
  ZEF_TRY_ASSIGN(const auto& phrase, wallet.phrase());
  if (!phrase)
    return fail(ErrorKind::not_found,
                "this wallet has no recovery phrase, as it is older than they are: 'zef wallet phrase --new' gives it "
                "one for all keys from now on");
  ZEF_TRY_ASSIGN(const auto& others, not_covered(wallet));
  print_err("whoever has these words has the money of this wallet: keep them on paper, and show them to nobody\n");
  if (flags.json)
    print_json({{"phrase", phrase_json(*phrase)}, {"not_covered", others}});
  else
    print_phrase(*phrase);
  tell_not_covered(others);
  return ExitCode::ok;
}

// ---- backup

Result<ExitCode> backup(const WalletKeyFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::offline, Keys::locked));
  ZEF_TRY(session->wallet->backup(flags.backup));
  if (flags.json)
    print_json({{"ok", true}, {"backup", flags.backup.string()}});
  else
    print_out(fmt::format("{} is a whole copy of the wallet, under the same passphrase\n", flags.backup.string()));
  return ExitCode::ok;
}

// ---- mark

Result<ExitCode> mark(const WalletKeyFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session,
                 WalletSession::open(flags, Reach::offline, flags.mark.empty() ? Keys::locked : Keys::none));
  wallet::Wallet& wallet = *session->wallet;
  if (!flags.mark.empty()) ZEF_TRY(wallet.set_copy(flags.mark == "copy"));
  if (flags.json)
    print_json({{"ok", true}, {"copy", wallet.is_copy()}});
  else if (wallet.is_copy())
    print_out("copy: each transfer carries a tag, which keeps it apart from an equal transfer of another copy\n");
  else
    print_out("original: transfers carry no tag; mark every other wallet that has these keys as a copy\n");
  return ExitCode::ok;
}

}  // namespace

void add_wallet_keys(Program& program, CLI::App& wallet) {
  const auto add = [&](const char* name, const char* description, Result<ExitCode> (*action)(const WalletKeyFlags&)) {
    auto flags = std::make_shared<WalletKeyFlags>();
    CLI::App& app = add_command(program, wallet, name, description, [flags, action] { return action(*flags); });
    flags->add_to(app);
    return std::pair<WalletKeyFlags&, CLI::App&>(*flags, app);
  };
  {
    auto [flags, app] = add("create", "Makes an empty wallet, and shows its recovery phrase", create_wallet);
    app.add_flag("--show-phrase", flags.show_phrase, "Show the phrase also with --json, or where no terminal is");
  }
  add("key", "Makes a key in the wallet and prints its public part, for others to give accounts to", make_key);
  {
    auto [flags, app] = add("phrase", "Shows the recovery phrase, from which the wallet's keys follow", show_phrase);
    app.add_flag("--new", flags.fresh, "Give one to a wallet that has none, for all keys from now on");
  }
  {
    auto [flags, app] = add("backup", "Copies the wallet's file, also while the wallet is in use", backup);
    app.add_option("file", flags.backup, "The new file")->required()->check(not_empty());
  }
  {
    auto [flags, app] = add("mark", "Shows or sets whether the wallet is a copy, which tags its transfers", mark);
    app.add_option("as", flags.mark,
                   "copy: transfers carry a tag and cost slightly more. original: they carry none; at most one of the "
                   "wallets that share a key may be the original. Omit it to show the mark")
        ->check(CLI::IsMember({"copy", "original"}));
  }
}

}  // namespace zef::cli
