// `zef wallet restore`. It searches the network first, so the new file appears with all the accounts that were found.
#include <fmt/core.h>

#include "cli/wallet/commands.h"
#include "crypto/secret_text.h"
#include "wallet/accounts/recovery.h"
#include "wallet/cheques/cheques.h"
#include "wallet/file/phrase_keys.h"
#include "wallet_app/instance_text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

using client::ChainState;
using crypto::RecoveryPhrase;
using protocol::Uid;
using wallet::Recovery;

struct RestoreFlags : AccountFlags {
  std::filesystem::path phrase_file;
  int phrase_descriptor = -1;
  bool everywhere = false;
  bool empty = false;
  bool all = false;
  wallet::KeyNumber gap = wallet::usual_key_gap;
};

Result<RecoveryPhrase> parse(const Result<crypto::SecretBytes>& text) {
  if (!text) return std::unexpected(text.error());
  return RecoveryPhrase::parse(text->view());
}

// Allows three attempts, because of typing errors.
Result<RecoveryPhrase> ask_for_phrase() {
  for (int tries = 3;; --tries) {
    constexpr std::size_t words_min = 12;
    const auto text = crypto::secret_text_from_prompt("Recovery phrase: ", words_min);
    if (!text && text.error().kind == ErrorKind::unavailable)
      return fail(ErrorKind::unavailable,
                  "cannot prompt for the recovery phrase without a terminal; use --phrase-file or --phrase-fd");
    auto phrase = parse(text);
    if (phrase || !text || tries == 1) return phrase;
    print_err(phrase.error().message + "\n");
  }
}

Result<RecoveryPhrase> read_phrase(const RestoreFlags& flags) {
  if (!flags.phrase_file.empty()) return parse(crypto::secret_text_from_file(flags.phrase_file));
  if (flags.phrase_descriptor >= 0) return parse(crypto::secret_text_from_descriptor(flags.phrase_descriptor));
  return ask_for_phrase();
}

wallet::Discovery discovery_of(const RestoreFlags& flags, const Recovery& found) {
  if (flags.everywhere) return {};
  return {.added = {}, .left_out = found.left_out, .truncated = found.truncated, .coverage = found.coverage};
}

void print_recovery(const RestoreFlags& flags, const WalletSession& session, const std::filesystem::path& file,
                    const Recovery& found) {
  protocol::Balance sum = 0;
  codec::Json accounts = codec::Json::array();
  TextTable table({{"account"}, {"balance", true}, {"next operation", true}});
  std::vector<Uid> shared;
  for (const auto& [chain, number, group] : found.accounts) {
    if (group)
      shared.push_back(chain.account);
    else
      sum += chain.balance;
    accounts.push_back(
        session.with_addresses(members_json<&ChainState::account, &ChainState::balance, &ChainState::next>(chain)));
    table.add({chain.account.text(), flags.currency.format(chain.balance), grouped(chain.next.value())});
  }
  std::string text = fmt::format("{}\nrestored {} with a total of {} into {}\n", table.text(),
                                 counted(found.accounts.size(), "account"), flags.currency.format(sum), file.string());
  if (!shared.empty())
    text += fmt::format(
        "shared with other members, and not part of the total: {}; 'zef wallet adopt' accepts their groups\n",
        list_of(shared));
  if (!found.gone.empty())
    text += fmt::format("no longer this phrase's, because closed or with another owner: {}\n",
                        counted(found.gone.size(), "account"));
  flags.print(
      json_with({{"ok", true},
                 {"wallet", file.string()},
                 {"total", codec::to_decimal(sum)},
                 {"accounts", std::move(accounts)},
                 {"shared", codec::to_json(shared)},
                 {"gone", codec::to_json(found.gone)},
                 {"not_open", codec::to_json(found.not_open)},
                 {"looked_at", found.looked_at}},
                discovery_json(discovery_of(flags, found))),
      text +
          "names are not restored; run 'zef wallet sync' to fetch the history, and 'zef wallet cheque list' to "
          "find open cheques\n"
          "shared accounts may be missing unless they were named with --account; 'zef wallet adopt' adds them\n");
  for (const Uid& uid : found.not_open)
    print_err("account {} is not open: it does not exist, or its opening is still in flight\n", uid.text());
  warn_of_undiscovered(discovery_of(flags, found));
}

// For an offline wallet, which finds its keys when it reads an order.
Exit restore_offline(const RestoreFlags& flags, const WalletFlags& files) {
  ZEF_TRY_ASSIGN(const auto& genesis, files.read_new_genesis());
  const net::Loop clock;
  ZEF_TRY_ASSIGN(const auto& passphrase, files.passphrase.read("New wallet passphrase: ", crypto::Confirm::yes));
  ZEF_TRY_ASSIGN(const auto& phrase, read_phrase(flags));
  ZEF_TRY(wallet::Wallet::create(files.wallet, protocol::network_id_of(genesis), passphrase, {}, clock.wall_now(), {},
                                 phrase));
  return flags.print({{"ok", true}, {"wallet", files.wallet.string()}, {"accounts", codec::Json::array()}},
                     fmt::format("restored the keys into {}, without searching for accounts\n", files.wallet.string()));
}

// The cheques of accounts that are `gone` may be older than stubs.
Result<void> find_cheques(WalletSession& session, const std::filesystem::path& path,
                          const crypto::Passphrase& passphrase, const std::vector<protocol::Uid>& gone) {
  ZEF_TRY_SET(session.wallet, wallet::Wallet::open(path, session.loop, session.network));
  ZEF_TRY(session.unlock(passphrase));
  session.wallet->connect(*session.quorum);
  wallet::Cheques cheques(*session.wallet);
  ZEF_TRY(cheques.add_writers(gone));
  const auto found = session.run("searching for cheques", cheques.refresh());
  if (!found) {
    print_err("the search for cheques is incomplete ({}); run 'zef wallet cheque list'\n", found.error().message);
  } else if (const auto open = std::ranges::count(*found, wallet::ChequeState::open, &wallet::Cheque::state);
             open > 0) {
    print_err("found {}; 'zef wallet cheque list' shows them\n",
              counted(static_cast<std::size_t>(open), "open cheque"));
  }
  return {};
}

Exit restore(const RestoreFlags& flags) {
  wallet::RecoveryOptions options{.gap = flags.gap, .everywhere = flags.everywhere, .all = flags.all};
  ZEF_TRY_SET(options.accounts, parse_account_list(flags.accounts));
  ZEF_TRY_ASSIGN(const auto& complete, flags.complete(flags.empty ? Reach::offline : Reach::online));
  if (std::error_code ignored; std::filesystem::exists(std::filesystem::symlink_status(complete.wallet, ignored)))
    return fail(ErrorKind::refused,
                fmt::format("{} already exists; choose a new file name for the wallet", complete.wallet.string()));
  if (complete.network.empty() && !complete.found) return restore_offline(flags, complete);
  ZEF_TRY_ASSIGN(auto& opened, WalletSession::open_network(flags));
  WalletSession& session = *opened;
  // First, as both may come from one descriptor, and the phrase is all that is left in it.
  ZEF_TRY_ASSIGN(const auto& passphrase, complete.passphrase.read("New wallet passphrase: ", crypto::Confirm::yes));
  ZEF_TRY_ASSIGN(const auto& phrase, read_phrase(flags));

  const wallet::PhraseKeys keys(phrase);
  const auto look = [&] {
    Progress progress(session.loop, "accounts searched");
    options.progress = [&](std::uint64_t done, std::uint64_t known) { progress.update(done, known); };
    return run_flow(session.loop, wallet::recover(*session.quorum, session.genesis, keys, std::move(options)));
  };
  const auto found = look();
  if (!found) return reject(found.error(), "; no wallet was created, try again later");
  const bool has_nothing = found->accounts.empty() && found->cheque_writers.empty() && !flags.empty;
  if (has_nothing && discovery_of(flags, *found).coverage == client::Coverage::partial)
    return reject({client::FailureKind::unavailable,
                   "too few validators responded to the search for accounts; no wallet was created, try again later"});
  if (has_nothing)
    return reject(
        {client::FailureKind::not_found,
         "no account was found for this phrase, so no wallet was created; check the network and the phrase, add "
         "accounts with --account, search all accounts with --everywhere, or create the wallet anyway with --empty"});
  std::vector<wallet::NewAccount> accounts;
  for (const auto& [chain, number, group] : found->accounts)
    accounts.push_back(
        {.uid = chain.account, .key = keys.key(number), .chain = chain, .number = number, .group = group});
  ZEF_TRY(wallet::Wallet::create(complete.wallet, session.network.id, passphrase, std::move(accounts),
                                 session.loop.wall_now(), {}, phrase, complete.found.get()));
  if (!found->gone.empty() || !found->cheque_writers.empty())
    ZEF_TRY(find_cheques(session, complete.wallet, passphrase, found->gone));
  print_recovery(flags, session, complete.wallet, *found);
  return ExitCode::ok;
}

}  // namespace

void add_wallet_restore(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<RestoreFlags>(program, wallet);
  flags.role = WalletRole::created;
  CLI::App* app = add("restore", "Restore a wallet and its accounts from a recovery phrase", restore);
  app->alias("recover");
  auto* file = app->add_option("--phrase-file", flags.phrase_file,
                               "File (mode 0600) with the recovery phrase. Default: prompt on the terminal");
  app->add_option("--phrase-fd", flags.phrase_descriptor,
                  "File descriptor from which to read the recovery phrase, up to end of file")
      ->check(CLI::NonNegativeNumber)
      ->excludes(file);
  app->add_option("--account", flags.accounts,
                  "Also check this account, such as a shared account that the search does not find")
      ->allow_extra_args(false);
  app->add_flag("--everywhere", flags.everywhere,
                "Read the history of every account of the network, for validators that cannot list accounts by key. "
                "Slow on a large network");
  app->add_flag("--all", flags.all, all_accounts_help);
  add_ranged(*app, "--gap", flags.gap, 1, 1'000'000,
             "Stop the search after this many consecutive keys that own no account");
  app->add_flag("--empty", flags.empty,
                "Create the wallet even if no account is found. Without --network, restore only the keys, offline");
}

}  // namespace zef::cli
