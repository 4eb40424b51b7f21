// A wallet is made again from its recovery phrase. The network is asked first: the file appears with all that was
// found.
#include <fmt/core.h>

#include <algorithm>

#include "cli/wallet/commands.h"
#include "cli/wallet/session.h"
#include "cli/wallet/text.h"
#include "crypto/secret_text.h"
#include "wallet/recovery.h"

namespace zef::cli {

using namespace terminal;

namespace {

using crypto::RecoveryPhrase;
using protocol::Uid;
using wallet::Recovery;

struct RestoreFlags : WalletFlags {
  std::filesystem::path phrase_file;
  int phrase_descriptor = -1;
  std::vector<std::string> accounts;
  bool everywhere = false;
  bool empty = false;
  wallet::KeyNumber gap = wallet::KeySearch::usual_gap;
};

Result<RecoveryPhrase> parse(const Result<crypto::SecretBytes>& text) {
  if (!text) return std::unexpected(text.error());
  return RecoveryPhrase::parse(text->view());
}

// Whoever types may slip.
Result<RecoveryPhrase> ask_for_phrase() {
  for (int tries = 3;; --tries) {
    constexpr std::size_t words_min = 12;
    const auto text = crypto::secret_text_from_prompt("Recovery phrase: ", words_min);
    if (!text && text.error().kind == ErrorKind::unavailable)
      return fail(ErrorKind::unavailable,
                  "no terminal to ask for the recovery phrase: give it by --phrase-file or --phrase-fd");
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

void print_recovery(const RestoreFlags& flags, const std::filesystem::path& file, const Recovery& found) {
  protocol::Balance sum = 0;
  codec::Json accounts = codec::Json::array();
  Table table({{"account"}, {"balance", true}, {"next operation", true}});
  for (const auto& [chain, number] : found.accounts) {
    sum += chain.balance;
    accounts.push_back({{"account", chain.account.text()},
                        {"balance", codec::to_decimal(chain.balance)},
                        {"next", chain.next.value()}});
    table.add({chain.account.text(), grouped(chain.balance), grouped(chain.next.value())});
  }
  if (flags.json) {
    print_json({{"ok", true},
                {"wallet", file.string()},
                {"total", codec::to_decimal(sum)},
                {"accounts", std::move(accounts)},
                {"gone", texts_of(found.gone)},
                {"not_open", texts_of(found.not_open)},
                {"looked_at", found.looked_at}});
  } else {
    print_out(fmt::format("{}\n{} accounts, {} in all; they are in the wallet {}\n", table.text(),
                          grouped(std::uint64_t{found.accounts.size()}), grouped(sum), file.string()));
    if (!found.gone.empty())
      print_out(fmt::format("{} more belonged to this phrase once, and are closed or somebody else's\n",
                            grouped(std::uint64_t{found.gone.size()})));
    print_out("labels are not restored; 'zef wallet sync' fetches what happened\n");
  }
  for (const Uid& uid : found.not_open)
    print_err(fmt::format("account {} is not open: nobody opened it, or only a moment ago\n", uid.text()));
  if (!flags.everywhere)
    print_err(
        "accounts that somebody else opened for this wallet, or gave to it, cannot be found this way: name them to "
        "'zef "
        "wallet adopt', or restore with --everywhere\n");
}

std::vector<wallet::NewAccount> with_keys(const Recovery& found, const wallet::PhraseKeys& keys) {
  std::vector<wallet::NewAccount> accounts;
  for (const Recovery::Account& one : found.accounts)
    accounts.push_back(
        {.uid = one.chain.account, .key = keys.key(one.number), .chain = one.chain, .label = "", .number = one.number});
  return accounts;
}

Result<ExitCode> restore(const RestoreFlags& flags) {
  wallet::RecoveryOptions options{.gap = flags.gap, .accounts = {}, .everywhere = flags.everywhere, .progress = {}};
  for (const std::string& text : flags.accounts) {
    ZEF_TRY_ASSIGN(auto& uid, parse_account(text));
    options.accounts.push_back(std::move(uid));
  }
  ZEF_TRY_ASSIGN(const auto& complete, flags.complete());
  std::error_code ignored;
  if (std::filesystem::exists(std::filesystem::symlink_status(complete.wallet, ignored)))
    return fail(ErrorKind::refused,
                fmt::format("{} exists already: a wallet never replaces a file", complete.wallet.string()));
  ZEF_TRY_ASSIGN(auto& opened, WalletSession::open_network(flags));
  WalletSession& session = *opened;
  // First, as both may come from one descriptor, and the phrase is all that is left in it.
  ZEF_TRY_ASSIGN(const auto& passphrase,
                 complete.passphrase.read("New passphrase of the wallet: ", crypto::Confirm::yes));
  ZEF_TRY_ASSIGN(const auto& phrase, read_phrase(flags));

  const wallet::PhraseKeys keys(phrase);
  const auto look = [&] {
    Progress progress(session.loop, "accounts looked at");
    options.progress = [&](std::uint64_t done, std::uint64_t known) { progress.update(done, known); };
    return run_flow(session.loop, wallet::recover(*session.quorum, session.genesis, keys, std::move(options)));
  };
  const auto found = look();
  if (!found) {
    client::Failure failure = found.error();
    failure.message += ": no wallet was made, so try again later";
    return report_unsigned(failure, flags.json);
  }
  if (found->accounts.empty() && !flags.empty)
    return report_unsigned({client::FailureKind::not_found,
                            "no account of this phrase was found, and no wallet was made: is it the right network and "
                            "phrase? Name accounts with --account, look everywhere with --everywhere, or make the "
                            "wallet anyway with --empty",
                            std::nullopt},
                           flags.json);
  auto accounts = with_keys(*found, keys);
  ZEF_TRY(wallet::Wallet::create(complete.wallet, session.network.id, passphrase, std::move(accounts),
                                 session.loop.wall_now(), {}, phrase, /*copy=*/true));
  print_recovery(flags, complete.wallet, *found);
  return ExitCode::ok;
}

}  // namespace

void add_wallet_restore(Program& program, CLI::App& wallet) {
  const auto flags = std::make_shared<RestoreFlags>();
  CLI::App& app = add_command(program, wallet, "restore", "Makes a wallet from its recovery phrase, with its accounts",
                              [flags] { return restore(*flags); });
  flags->add_to(app);
  auto* file = app.add_option("--phrase-file", flags->phrase_file, "A file of mode 0600 with the phrase");
  app.add_option("--phrase-fd", flags->phrase_descriptor, "An open file descriptor to read the phrase from, to its end")
      ->check(CLI::NonNegativeNumber)
      ->excludes(file);
  app.add_option("--account", flags->accounts, "An account to look at too, as somebody else opened it or gave it")
      ->allow_extra_args(false);
  app.add_flag("--everywhere", flags->everywhere, "Look at all accounts of the network");
  app.add_option("--gap", flags->gap, "How many keys in a row may own nothing")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_flag("--empty", flags->empty, "Make the wallet also if no account is found");
}

}  // namespace zef::cli
