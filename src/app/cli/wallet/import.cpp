// `zef wallet import`: adds encrypted key files and their accounts. The files come from 'export --keys-to', or hold the
// key of a validator, which owns the account that receives its fees.
#include <fmt/core.h>

#include <algorithm>

#include "cli/wallet/commands.h"
#include "crypto/sealed.h"
#include "wallet_app/text.h"
#include "wallet_app/wrong_file.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

using protocol::Uid;

struct ImportFlags : AccountFlags {
  std::vector<std::filesystem::path> files;
  PassphraseOptions keys_passphrase;
};

// "account-3-0.key" holds the key of 3/0, unless the file was renamed.
std::optional<Uid> uid_of_file(const std::filesystem::path& file) {
  std::string name = file.stem().string();
  constexpr std::string_view prefix = "account-";
  if (!name.starts_with(prefix)) return std::nullopt;
  std::ranges::replace(name, '-', '/');
  return Uid::parse(std::string_view(name).substr(prefix.size()));
}

// Accounts that may belong to the key. The caller queries their owners.
std::vector<Uid> candidates(const WalletSession& session, const std::filesystem::path& file,
                            const crypto::PublicKey& key, const std::vector<Uid>& named) {
  std::vector<Uid> uids = named;
  if (auto uid = uid_of_file(file)) uids.push_back(std::move(*uid));
  for (std::size_t i = 0; i < session.genesis.accounts.size(); ++i)
    if (session.genesis.accounts[i].owner == key) uids.push_back(Uid::genesis(i));
  std::ranges::sort(uids);
  uids.erase(std::ranges::unique(uids).begin(), uids.end());
  return uids;
}

// The wallet's passphrase is tried first, because users often export keys with the same one.
Result<crypto::SigningKey> open_key_file(const ImportFlags& flags, const std::filesystem::path& file,
                                         const crypto::Passphrase& of_wallet,
                                         std::optional<crypto::Passphrase>& of_keys) {
  ZEF_TRY(refuse_other_file(file));
  const auto read = [&](const crypto::SecretBytes& secret) { return crypto::read_sealed_file(file, secret); };
  const bool given = !flags.keys_passphrase.file.empty() || flags.keys_passphrase.descriptor >= 0;
  if (!given) {
    auto key = crypto::open_with(of_wallet, read);
    if (key || key.error().kind != ErrorKind::refused) return key;
  }
  if (!of_keys) {
    auto passphrase = flags.keys_passphrase.read("Key file passphrase: ");
    if (!passphrase && !given)
      return fail(passphrase.error().kind, file.string() +
                                               ": the wallet passphrase does not decrypt this file; pass its "
                                               "passphrase with --keys-passphrase-file or --keys-passphrase-fd");
    ZEF_TRY_SET(of_keys, std::move(passphrase));
  }
  return crypto::open_with(*of_keys, read);
}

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
    auto view = session.wallet->accounts().view(uid);
    const bool here = view && view->owned && view->chain.owner == key;
    if (!here) {  // what is here may have a pending operation, which is to stay
      auto adopted = session.run("querying account " + uid.text(), session.wallet->accounts().take_in(uid));
      if (!adopted && adopted.error().kind == client::FailureKind::unavailable) imported.unanswered = adopted.error();
      if (!adopted) continue;  // closed, or another key's
      view = std::move(*adopted);
    }
    if (view->chain.owner != key) continue;
    taken.push_back(uid.text());
    imported.accounts.push_back(session.with_addresses(account_json(*view)));
    imported.text += fmt::format("imported account {} with a balance of {}\n", uid.text(),
                                 session.currency.format(view->chain.balance));
  }
  if (taken.empty())
    imported.text += fmt::format(
        "{}: key imported; find its accounts with 'zef wallet sync', or add one with 'zef wallet adopt ACCOUNT'\n",
        file);
  imported.keys.push_back({{"file", file}, {"public_key", key.hex()}, {"accounts", taken}});
}

Exit import_keys(const ImportFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& named, parse_account_list(flags.accounts));
  ZEF_TRY_ASSIGN(const auto& complete, flags.complete());
  ZEF_TRY_ASSIGN(auto& opened, WalletSession::open(flags, Reach::online, Keys::none));
  WalletSession& session = *opened;
  ZEF_TRY_ASSIGN(auto& passphrase, complete.read_passphrase());
  ZEF_TRY(session.unlock(passphrase));

  // All are opened before one is kept.
  std::optional<crypto::Passphrase> of_keys;
  std::vector<crypto::SigningKey> keys;
  for (const auto& file : flags.files) {
    ZEF_TRY_ASSIGN(auto& key, open_key_file(flags, file, passphrase, of_keys));
    keys.push_back(std::move(key));
  }
  Imported imported;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    ZEF_TRY(session.wallet->keys().import_key(keys[i]));
    const crypto::PublicKey& key = keys[i].public_key();
    import_accounts(session, candidates(session, flags.files[i], key, named), key, flags.files[i].string(), imported);
  }
  warn_of_unsaved_keys(*session.wallet);
  if (imported.unanswered) {
    print_err("the keys were imported, but some of their accounts could not be queried; repeat the import later\n");
    return reject(*imported.unanswered);
  }
  return flags.print({{"ok", true}, {"keys", std::move(imported.keys)}, {"accounts", std::move(imported.accounts)}},
                     imported.text);
}

}  // namespace

void add_wallet_import(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<ImportFlags>(program, wallet);
  CLI::App* app = add("import", "Import encrypted key files and the accounts that they own", import_keys);
  app->add_option("files", flags.files, "Encrypted key files, from 'zef wallet export --keys-to' or a validator's key")
      ->required();
  app->add_option("--account", flags.accounts,
                  "Account to check for ownership, in addition to genesis accounts and accounts in the file names")
      ->allow_extra_args(false);
  auto* file = app->add_option("--keys-passphrase-file", flags.keys_passphrase.file,
                               "File (mode 0600) with the passphrase of the key files. Default: the wallet passphrase");
  app->add_option("--keys-passphrase-fd", flags.keys_passphrase.descriptor,
                  "File descriptor from which to read the passphrase of the key files")
      ->excludes(file);
}

}  // namespace zef::cli
