// New wallets and new keys, the recovery phrase that the keys follow from, and backups of the file.
#include <fmt/core.h>
#include <unistd.h>

#include "cli/wallet/commands.h"
#include "wallet_app/owner_keys.h"
#include "wallet_app/text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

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

codec::Json phrase_json(const RecoveryPhrase& phrase) { return as_text(phrase.text().view()); }

Exit create_wallet(const WalletKeyFlags& flags) {
  const WalletFlags files = flags.genesis.empty() ? flags.with_directory() : WalletFlags(flags);
  if (!flags.found && (flags.wallet.empty() || files.genesis.empty()))
    return invalid_usage(
        "name the network with --network URL and --id ID; with files instead, use --genesis, or --dir and --wallet "
        "(the file to create)");
  ZEF_TRY_ASSIGN(const auto& genesis, files.read_new_genesis());
  ZEF_TRY_ASSIGN(const auto& passphrase, files.passphrase.read("New wallet passphrase: ", crypto::Confirm::yes));
  const protocol::NetworkId network = protocol::network_id_of(genesis);
  const net::Loop clock;
  const RecoveryPhrase phrase = RecoveryPhrase::generate();
  ZEF_TRY(
      wallet::Wallet::create(flags.wallet, network, passphrase, {}, clock.wall_now(), {}, phrase, flags.found.get()));
  if (flags.json) {
    codec::Json json = {{"wallet", flags.wallet.string()}, {"network", network.hex()}};
    if (flags.show_phrase) json["phrase"] = phrase_json(phrase);
    print_json(json);
    return ExitCode::ok;
  }
  print_out(
      "created {}, an empty wallet for network {}\n"
      "To get an account, give the output of 'zef wallet key' to an account owner, then run 'zef wallet "
      "sync'. On a test network, run 'zef wallet faucet'.\n",
      flags.wallet.string(), network.hex());
  present_phrase(phrase, flags.show_phrase);
  return ExitCode::ok;
}

Exit make_key(const WalletKeyFlags& flags) {
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::offline, Keys::unlocked));
  ZEF_TRY_ASSIGN(const auto& key, session->wallet->keys().make_key());
  print_checked_key(key, {{"public_key", key.hex()}}, flags.json);
  warn_of_unsaved_keys(*session->wallet);
  return ExitCode::ok;
}

void warn_of_uncovered(const std::vector<std::string>& accounts) {
  if (accounts.empty()) return;
  constexpr std::size_t named_max = 10;
  print_err(
      "the phrase does not cover {} {}, whose {}; run 'zef wallet rotate ACCOUNT' to switch to a covered key, and keep "
      "a backup of the wallet file until then\n",
      accounts.size() == 1 ? "account" : "accounts", abridged(accounts, named_max),
      accounts.size() == 1 ? "key was imported or predates the phrase" : "keys were imported or predate the phrase");
}

Exit show_phrase(const WalletKeyFlags& flags) {
  // A new phrase changes the wallet, so it waits for others; looking does not.
  ZEF_TRY_ASSIGN(const auto& session,
                 WalletSession::open(flags, Reach::offline, flags.fresh ? Keys::unlocked : Keys::locked));
  if (!flags.fresh) {
    ZEF_TRY_ASSIGN(const auto& passphrase, flags.with_directory().read_passphrase());
    ZEF_TRY(session->unlock(passphrase));
  }
  wallet::Wallet& wallet = *session->wallet;
  if (flags.fresh) ZEF_TRY(wallet.keys().set_phrase(RecoveryPhrase::generate()));
  ZEF_TRY_ASSIGN(const auto& phrase, wallet.keys().phrase());
  if (!phrase)
    return fail(
        ErrorKind::not_found,
        "this wallet was created without a recovery phrase; run 'zef wallet phrase --new' to add one for future keys");
  ZEF_TRY_ASSIGN(const auto& accounts, wallet.accounts().all());
  std::vector<std::string> others;  // that the phrase alone does not bring back
  for (const wallet::AccountView& account : accounts)
    if (account.held() && !account.outvoted && !account.by_phrase) others.push_back(account.uid.text());
  print_err("anyone who has this phrase can spend this wallet's money; keep it on paper and do not share it\n");
  if (flags.json)
    print_json({{"phrase", phrase_json(*phrase)}, {"not_covered", others}});
  else
    print_phrase(*phrase);
  warn_of_uncovered(others);
  if (wallet.keys().is_rekeying().value_or(false))
    print_err("the move to this phrase is unfinished; run 'zef wallet rekey' to resume it\n");
  return ExitCode::ok;
}

Exit backup(const WalletKeyFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::offline, Keys::locked));
  ZEF_TRY(session->wallet->backup(flags.backup));
  const std::string path = flags.backup.string();
  const bool shop = path_exists(path + ".shop");
  std::string text = fmt::format("backed up the wallet to {}; {}\n", path,
                                 wallet::Wallet::has_passphrase(flags.with_directory().wallet)
                                     ? "the backup has the same passphrase"
                                     : "the backup has no passphrase, so its keys are not encrypted");
  if (shop) text += fmt::format("backed up the shop's database to {}.shop; restore both files together\n", path);
  return flags.print({{"ok", true}, {"backup", path}, {"shop", shop ? codec::Json(path + ".shop") : codec::Json()}},
                     text);
}

// Every wallet behaves as a marked copy of release 0.5.0 did.
Exit mark(const WalletKeyFlags& flags) {
  if (flags.mark == "original")
    return invalid_usage("every transfer carries a tag now, so no wallet needs a mark; remove this command");
  return flags.print(
      {{"ok", true}, {"copy", true}},
      "copy: each transfer carries a tag that distinguishes it from an identical transfer by another copy\n");
}

}  // namespace

void present_phrase(const RecoveryPhrase& phrase, bool wanted) {
  if (!wanted && ::isatty(STDOUT_FILENO) == 0) {
    print_err("the recovery phrase is not shown because stdout is not a terminal; run 'zef wallet phrase' to see it\n");
    return;
  }
  print_out("\nRecovery phrase (all keys of this wallet are derived from it):\n\n    ");
  print_phrase(phrase);
  print_out(
      "\nWrite the phrase on paper and keep it safe: anyone who has it can spend this wallet's money.\n"
      "'zef wallet restore' rebuilds the wallet from the phrase, and 'zef wallet phrase' shows it again.\n");
}

void add_wallet_keys(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<WalletKeyFlags>(program, wallet);
  auto [created, add_creating] = wallet_commands<WalletKeyFlags>(program, wallet);
  created.role = WalletRole::created;
  CLI::App* app = add_creating("create", "Create an empty wallet and show its recovery phrase", create_wallet);
  app->alias("init");
  app->add_flag("--show-phrase", created.show_phrase, show_phrase_help);

  add("key",
      "Print a public key of this wallet. Others can pay that key, or give accounts to it. Each key is new, until 20 "
      "in a row own no account; those 20 then repeat",
      make_key);

  app = add("phrase", "Show the recovery phrase from which the wallet's keys are derived", show_phrase);
  app->add_flag("--new", flags.fresh,
                "Add a recovery phrase to a wallet that has none. It covers future keys only. To replace a phrase, use "
                "'zef wallet rekey'");

  app = add("backup", "Back up the wallet file and its shop's database, even while they are in use", backup);
  add_nonempty(*app, "file", flags.backup,
               "Backup file to create. It must not exist. A shop's database is copied to this path plus .shop")
      ->required();

  app = add("mark", "Has no effect, because every wallet tags its transfers", mark);
  app->group("");  // kept for existing scripts
  add_choice(*app, "as", flags.mark, {"copy", "original"}, "'copy' is accepted, and 'original' is refused");
}

}  // namespace zef::cli
