// Replacing a wallet's secrets: `zef wallet rekey` for the recovery phrase, `zef wallet passphrase` for the passphrase.
#include <fmt/core.h>

#include "cli/wallet/commands.h"
#include "wallet/cheques/cheques.h"
#include "wallet/rekey.h"
#include "wallet_app/instance_text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

struct RekeyFlags : WalletFlags {
  bool restart = false;
  bool show_phrase = false;
  std::uint64_t seconds = 60;
  PassphraseOptions new_passphrase;
  bool remove = false;
};

constexpr const char* unknown_groups =
    "Validators cannot list shared accounts by member, so only those in 'zef wallet show' were checked. For each other "
    "one whose members you trust, run 'zef wallet adopt ACCOUNT', then 'zef wallet rotate ACCOUNT --out FILE'";

// Why the rekey is unfinished. A missing quorum counts only if it is the sole cause, because a retry then suffices.
client::Failure rekey_failure(const wallet::RekeyReport& done) {
  client::Failure failure{client::FailureKind::unavailable, "", std::nullopt};
  bool only_losses = done.discovery.coverage != client::Coverage::partial;
  for (const auto& one : done.unmoved) {
    if (one.why.kind != client::FailureKind::unavailable) failure.kind = one.why.kind;
    only_losses &= one.why.kind == client::FailureKind::not_owner || one.why.kind == client::FailureKind::closed;
  }
  if (!done.unmoved.empty()) failure.message = counted(done.unmoved.size(), "account") + " could not be moved";
  if (done.discovery.coverage == client::Coverage::partial)
    failure.message +=
        fmt::format("{}the search for further accounts is incomplete", done.unmoved.empty() ? "" : ", and ");
  if (done.has_left_out()) {
    failure.kind = client::FailureKind::not_found;
    failure.message += fmt::format(
        "{}the old phrase still owns nearly empty accounts that this wallet does not list; run 'zef wallet sync "
        "--all', "
        "and then 'zef wallet rekey' again",
        failure.message.empty() ? "" : ", and ");
    return failure;
  }
  failure.message += only_losses
                         ? "; run 'zef wallet rekey' again to finish with the same new phrase"
                         : "; the old phrase still opens what is left, so run 'zef wallet rekey' again to resume";
  return failure;
}

// The cheques of the old phrase that stay open because they cannot pay the fee for cancelling.
Result<std::vector<protocol::Uid>> worthless_cheques(wallet::Wallet& wallet, const wallet::RekeyReport& done) {
  wallet::Cheques cheques(wallet);
  ZEF_TRY_ASSIGN(auto& known, cheques.known());
  ZEF_TRY_ASSIGN(const auto& exposed, cheques.exposed(std::move(known)));
  std::vector<protocol::Uid> worthless;
  for (const wallet::Cheque& one : exposed)
    if (std::ranges::find(done.unmoved, one.uid, &wallet::AccountFailure::account) == done.unmoved.end())
      worthless.push_back(one.uid);
  return worthless;
}

std::string rekey_text(const wallet::RekeyReport& done, const std::vector<protocol::Uid>& worthless,
                       const std::vector<std::string>& addresses, const Currency& currency) {
  std::string text = fmt::format("moved {} to the new recovery phrase; fees {}\n",
                                 counted(done.moved.size(), "account"), currency.format(done.fees));
  for (const protocol::Uid& instance : done.aborted)
    text += fmt::format("aborted {}, because the old phrase could act in it; propose it again\n", instance.text());
  for (const protocol::Uid& cheque : done.cancelled_cheques)
    text += fmt::format("cancelled cheque {}, because the old phrase could claim it; write it again\n", cheque.text());
  for (const protocol::Uid& cheque : worthless)
    text += fmt::format(
        "left cheque {} open: it holds less than the fee for cancelling or claiming it. The old phrase could claim it "
        "if fees fall or someone pays into it\n",
        cheque.text());
  for (const auto& one : done.unmoved)
    text += fmt::format("NOT moved: account {}: {}\n", one.account.text(), one.why.message);
  if (done.finished())
    text +=
        "The accounts that your keys own are out of the old phrase's reach. Make a new backup, and replace the "
        "copies.\n";
  if (!addresses.empty())
    text += fmt::format("Withdraw any key that you have published, and give payers an address instead: {}\n",
                        abridged(addresses));
  return text;
}

Exit rekey(const RekeyFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  wallet::Wallet& wallet = *session->wallet;
  ZEF_TRY_ASSIGN(const bool unfinished, wallet.keys().is_rekeying());
  const bool resumed = unfinished && !flags.restart;
  if (resumed)
    print_err("resuming the move to the phrase of the previous run; if that phrase is stolen too, use --restart\n");
  else
    ZEF_TRY(wallet.keys().begin_rekey(crypto::RecoveryPhrase::generate()));
  ZEF_TRY_ASSIGN(const auto& phrase, wallet.keys().phrase());
  if (!flags.json) present_phrase(phrase.value(), flags.show_phrase);
  if (flags.json && !flags.show_phrase) print_err("run 'zef wallet phrase' and write down the new recovery phrase\n");

  ZEF_TRY_ASSIGN(const auto& done,
                 session->run("moving the accounts", finish_rekey(wallet, std::chrono::seconds(flags.seconds))));
  ZEF_TRY_ASSIGN(const auto& worthless, worthless_cheques(wallet, done));
  ZEF_TRY_ASSIGN(const auto& views, wallet.accounts().all());
  std::vector<std::string> addresses;
  std::vector<std::string> warnings{unknown_groups};
  for (const wallet::AccountView& view : views) {
    if (view.owned && view.by_phrase && !view.archived) addresses.push_back(session->address(view.uid));
    if (view.outvoted && !view.by_phrase &&
        std::ranges::count(done.unmoved, view.uid, &wallet::AccountFailure::account) == 0)
      warnings.push_back(fmt::format(
          "An old key is still a member of account {0}, whose group this wallet has not accepted. Check the members "
          "with 'zef wallet show {0}'. If you trust them all, run 'zef wallet adopt {0}', then 'zef wallet rotate {0} "
          "--out FILE'",
          view.uid.text()));
  }
  codec::Json unmoved = codec::Json::array();
  for (const auto& one : done.unmoved)
    unmoved.push_back(
        {{"account", one.account.text()}, {"error", client::to_string(one.why.kind)}, {"message", one.why.message}});
  codec::Json json = json_with({{"ok", done.finished()},
                                {"resumed", resumed},
                                {"warnings", warnings},
                                {"moved", codec::to_json(done.moved)},
                                {"addresses", addresses},
                                {"not_moved", std::move(unmoved)},
                                {"aborted", codec::to_json(done.aborted)},
                                {"cancelled_cheques", codec::to_json(done.cancelled_cheques)},
                                {"worthless_cheques", codec::to_json(worthless)},
                                {"fees_text", codec::to_decimal(done.fees)}},
                               discovery_json(done.discovery));
  if (flags.show_phrase) json["phrase"] = as_text(phrase->text().view());
  const client::Failure failure = rekey_failure(done);
  if (!done.finished()) json.update({{"error", client::to_string(failure.kind)}, {"message", failure.message}});
  std::string text = rekey_text(done, worthless, addresses, flags.currency);
  for (const std::string& warning : warnings) text += warning + ".\n";
  flags.print(json, text);
  session->update_other_validators();
  if (done.finished()) return ExitCode::ok;
  print_err("zef: {}\n", failure.message);
  return failure.kind == client::FailureKind::unavailable ? ExitCode::unavailable : ExitCode::failed;
}

Exit change_wallet_passphrase(const RekeyFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& files, flags.complete(Reach::offline));
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::offline, Keys::none));
  ZEF_TRY_ASSIGN(const auto& old, files.read_passphrase());
  ZEF_TRY(session->unlock(old));
  std::optional<crypto::Passphrase> fresh;
  if (!flags.remove)
    ZEF_TRY_SET(fresh, attributed_to("new passphrase",
                                     flags.new_passphrase.read("New wallet passphrase: ", crypto::Confirm::yes)));
  ZEF_TRY(session->wallet->keys().change_passphrase(fresh ? &*fresh : nullptr));
  if (fresh && !files.passphrase.file.empty())
    print_err("{} was not changed; pass the new passphrase with --passphrase-file\n", files.passphrase.file.string());
  return flags.print(
      {{"ok", true}, {"passphrase", fresh.has_value()}},
      fresh ? "set the new passphrase. Backups and copies keep the old one and hold the same keys; if one "
              "may be stolen, run 'zef wallet rekey'\n"
            : "removed the passphrase: any user who can read the wallet file, or a new backup, can spend its money\n");
}

}  // namespace

void add_wallet_rekey(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<RekeyFlags>(program, wallet);
  CLI::App* app =
      add("rekey",
          "Move the accounts that this wallet's keys own to a new recovery phrase. Use it after a theft of the "
          "phrase or the wallet file. A key in a shared account needs 'zef wallet rotate'. Repeating an "
          "unfinished run resumes it",
          rekey);
  app->add_flag("--restart", flags.restart, "Create another phrase even if the previous run is unfinished");
  app->add_flag("--show-phrase", flags.show_phrase, show_phrase_help);
  add_ranged(*app, "--time-limit", flags.seconds, 1, 86'400,
             "Seconds to wait for the abort of each swap or settlement that locks an account");

  app = add("passphrase", "Change, add or remove the passphrase that encrypts the wallet's keys",
            change_wallet_passphrase);
  auto* remove =
      app->add_flag("--remove", flags.remove, "Remove the passphrase, so that only the file's mode protects the keys");
  for (CLI::Option* option : flags.new_passphrase.add_to(*app, "new passphrase")) option->excludes(remove);
}

}  // namespace zef::cli
