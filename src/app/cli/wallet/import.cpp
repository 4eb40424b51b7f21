// Sealed key files come into a wallet, and the accounts that belong to their keys with them: what 'export --keys-to'
// wrote, and the keys of validators, whose fees go to an account of theirs.
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cli/wallet/commands.h"
#include "cli/wallet/session.h"
#include "cli/wallet/text.h"
#include "crypto/sealed.h"

namespace zef::cli {

using namespace terminal;

namespace {

using protocol::Uid;

struct ImportFlags : WalletFlags {
  std::vector<std::filesystem::path> files;
  std::vector<std::string> accounts;
  PassphraseOptions keys_passphrase;
};

// "account-3-0.key" holds the key of 3/0, if nobody has renamed it.
std::optional<Uid> uid_of_file(const std::filesystem::path& file) {
  std::string name = file.stem().string();
  constexpr std::string_view prefix = "account-";
  if (!name.starts_with(prefix)) return std::nullopt;
  std::ranges::replace(name, '-', '/');
  return Uid::parse(std::string_view(name).substr(prefix.size()));
}

// Accounts that may belong to the key: a validator says who owns them.
std::vector<Uid> candidates(const WalletSession& session, const std::filesystem::path& file,
                            const crypto::PublicKey& key, const std::vector<Uid>& named) {
  std::vector<Uid> uids = named;
  if (auto uid = uid_of_file(file)) uids.push_back(std::move(*uid));
  for (std::size_t i = 0; i < session.genesis.accounts.size(); ++i)
    if (session.genesis.accounts[i].owner == key) uids.push_back(Uid::genesis(i));
  std::ranges::sort(uids);
  const auto doubles = std::ranges::unique(uids);
  uids.erase(doubles.begin(), doubles.end());
  return uids;
}

// The wallet's passphrase is tried first: who exports and imports often has one for both.
class KeyOpener {
 public:
  KeyOpener(const ImportFlags& flags, crypto::Passphrase of_wallet) : flags_(flags), of_wallet_(std::move(of_wallet)) {}

  Result<crypto::SigningKey> open(const std::filesystem::path& file) {
    const auto read = [&](const crypto::SecretBytes& secret) { return crypto::read_sealed_file(file, secret); };
    const bool given = !flags_.keys_passphrase.file.empty() || flags_.keys_passphrase.descriptor >= 0;
    if (!given) {
      auto key = crypto::open_with(of_wallet_, read);
      if (key || key.error().kind != ErrorKind::refused) return key;
    }
    if (!of_keys_) {
      auto passphrase = flags_.keys_passphrase.read("Passphrase of the key files: ");
      if (!passphrase && !given)
        return fail(passphrase.error().kind, file.string() +
                                                 ": the wallet's passphrase does not open it; give its own by "
                                                 "--keys-passphrase-file or --keys-passphrase-fd");
      if (!passphrase) return std::unexpected(passphrase.error());
      of_keys_ = std::move(*passphrase);
    }
    return crypto::open_with(*of_keys_, read);
  }

 private:
  const ImportFlags& flags_;
  crypto::Passphrase of_wallet_;
  std::optional<crypto::Passphrase> of_keys_;
};

struct Imported {
  codec::Json keys = codec::Json::array();
  codec::Json accounts = codec::Json::array();
  std::string text;
  std::optional<client::Failure> unanswered;
};

void import_accounts(WalletSession& session, const std::vector<Uid>& uids, const crypto::PublicKey& key,
                     const std::string& file, Imported& imported) {
  std::vector<std::string> taken;
  for (const Uid& uid : uids) {
    auto view = session.wallet->account(uid);
    const bool here = view && view->owned && view->chain.owner == key;
    if (!here) {  // what is here may have a pending operation, which is to stay
      auto adopted = session.run("asking about account " + uid.text(), session.wallet->adopt(uid));
      if (!adopted && adopted.error().kind == client::FailureKind::unavailable) imported.unanswered = adopted.error();
      if (!adopted) continue;  // closed, or another key's
      view = std::move(*adopted);
    }
    if (view->chain.owner != key) continue;
    taken.push_back(uid.text());
    imported.accounts.push_back(account_json(*view));
    imported.text +=
        fmt::format("account {} belongs to this wallet now; it holds {}\n", uid.text(), grouped(view->chain.balance));
  }
  if (taken.empty())
    imported.text += fmt::format(
        "{}: the key is in this wallet now; 'zef wallet adopt ACCOUNT' takes in what belongs "
        "to it\n",
        file);
  imported.keys.push_back({{"file", file}, {"public_key", key.hex()}, {"accounts", taken}});
}

Result<ExitCode> import_keys(const ImportFlags& flags) {
  std::vector<Uid> named;
  for (const std::string& text : flags.accounts) {
    ZEF_TRY_ASSIGN(auto& uid, parse_account(text));
    named.push_back(std::move(uid));
  }
  ZEF_TRY_ASSIGN(const auto& complete, flags.complete());
  ZEF_TRY_ASSIGN(auto& opened, WalletSession::open(flags, Reach::online, Keys::locked));
  WalletSession& session = *opened;
  ZEF_TRY_ASSIGN(auto& passphrase, complete.read_passphrase());
  ZEF_TRY(session.unlock(passphrase));

  // All are opened before one is kept.
  KeyOpener opener(flags, std::move(passphrase));
  std::vector<crypto::SigningKey> keys;
  for (const auto& file : flags.files) {
    ZEF_TRY_ASSIGN(auto& key, opener.open(file));
    keys.push_back(std::move(key));
  }
  Imported imported;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    ZEF_TRY(session.wallet->import_key(keys[i]));
    const crypto::PublicKey& key = keys[i].public_key();
    import_accounts(session, candidates(session, flags.files[i], key, named), key, flags.files[i].string(), imported);
  }
  tell_unsaved_keys(*session.wallet);
  if (imported.unanswered) {
    print_err("the keys are in this wallet now, but not all of their accounts: import them again later\n");
    return report_unsigned(*imported.unanswered, flags.json);
  }
  if (flags.json)
    print_json({{"ok", true}, {"keys", std::move(imported.keys)}, {"accounts", std::move(imported.accounts)}});
  else
    print_out(imported.text);
  return ExitCode::ok;
}

}  // namespace

void add_wallet_import(Program& program, CLI::App& wallet) {
  const auto flags = std::make_shared<ImportFlags>();
  CLI::App& app = add_command(program, wallet, "import",
                              "Takes in sealed key files ('export --keys-to', a validator's key) and their accounts",
                              [flags] { return import_keys(*flags); });
  flags->add_to(app);
  app.add_option("files", flags->files, "The sealed key files")->required();
  app.add_option(
         "--account", flags->accounts,
         "An account that may belong to them; those of the genesis and of the files' names are looked at anyway")
      ->allow_extra_args(false);
  auto* file = app.add_option("--keys-passphrase-file", flags->keys_passphrase.file,
                              "A file of mode 0600 with the passphrase of the key files; without this, the wallet's");
  app.add_option("--keys-passphrase-fd", flags->keys_passphrase.descriptor, "An open file descriptor with it")
      ->excludes(file);
}

}  // namespace zef::cli
