#include "wallet/wallet.h"

#include <deque>

#include "base/unix_time.h"
#include "client/tags.h"
#include "wallet/accounts/drivers.h"
#include "wallet/file/phrase_keys.h"

namespace zef::wallet {

Wallet::Wallet(std::unique_ptr<WalletFile> file, Executor& executor, const Network& network, SigningPolicy policy)
    : file_(std::move(file)),
      keys_(*file_),
      drivers_(std::make_unique<Drivers>(*file_, keys_, executor, network, std::move(policy))),
      accounts_(*file_, keys_, *drivers_),
      references_(*file_, *drivers_),
      payments_(*file_, *drivers_, accounts_, references_),
      instances_(*file_, keys_, *drivers_, accounts_) {}
Wallet::~Wallet() = default;

Result<void> Wallet::create(const std::filesystem::path& path, const NetworkId& network,
                            const crypto::SecretBytes& passphrase, std::vector<NewAccount> accounts, WallTime now,
                            crypto::SealParameters parameters, const crypto::RecoveryPhrase& phrase,
                            const client::FoundNetwork* found) {
  ZEF_CHECK(found == nullptr || found->saved.directory.network == network);
  WalletFile::First first{.phrase = phrase, .phrase_keys = {}, .accounts = {}, .found = found};
  for (const NewAccount& account : accounts) {
    ZEF_TRY(check_owner_key(account));
    first.accounts.push_back({account.chain, account.label, &account.key, account.group});
    if (!account.number) continue;
    if (*account.number >= first.phrase_keys.size()) first.phrase_keys.resize(*account.number + 1);
    first.phrase_keys[*account.number] = &account.key;
  }
  // Those that own nothing any more, too: what was never taken is counted from the last one.
  std::deque<crypto::SigningKey> others;
  std::optional<PhraseKeys> keys;
  for (KeyNumber number = 0; number < first.phrase_keys.size(); ++number) {
    if (first.phrase_keys[number]) continue;
    if (!keys) keys.emplace(phrase);
    first.phrase_keys[number] = &others.emplace_back(keys->key(number));
  }
  return WalletFile::create(path, network, passphrase, first, to_unix_ms(now), parameters);
}

Result<std::unique_ptr<Wallet>> Wallet::open(const std::filesystem::path& path, Executor& executor,
                                             const Network& network, const WalletUse& use) {
  ZEF_TRY_ASSIGN(auto& file, WalletFile::open(path, executor, network.id, use));
  return std::unique_ptr<Wallet>(new Wallet(std::move(file), executor, network, use.signing));
}

Result<void> Wallet::unlock(const crypto::SecretBytes& passphrase) {
  ZEF_TRY(keys_.unlock(passphrase));
  drivers_->forget_all_idle();  // they are made again, with their keys
  return {};
}

void Wallet::connect(QuorumDriver& quorum) { drivers_->connect(quorum); }

bool Wallet::has_passphrase(const std::filesystem::path& path) { return WalletFile::has_passphrase(path); }

Task<Outcome<Completed>> Wallet::transfer(Uid from, std::vector<Payment> payments) {
  ZEF_CO_TRY_ASSIGN(auto& paid, co_await completed(payments_.pay({std::move(from), std::move(payments)})));
  paid.fee = fee_with_tag(paid.fee, paid.request.operation);
  co_return std::move(paid);
}

Result<void> Wallet::backup(const std::filesystem::path& path) { return file_->copy_to(path); }

Result<void> Wallet::set_shop_file(const std::filesystem::path& path) { return file_->set_shop_file(path); }

Result<std::optional<std::filesystem::path>> Wallet::shop_file() { return file_->shop_file(); }

}  // namespace zef::wallet
