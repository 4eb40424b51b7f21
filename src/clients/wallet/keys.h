// A wallet's secret keys, and the recovery phrases from which it derives them. Each key is saved before a request can name
// it. See wallet/wallet.h for the common failures and the thread rule.
#pragma once

#include <memory>

#include "client/account/membership.h"
#include "crypto/recovery_phrase.h"
#include "crypto/sealed.h"
#include "wallet/file/key_vault.h"

namespace zef::wallet {

using namespace client;  // for Outcome and the protocol's types

class PhraseKeys;
class WalletFile;

class Keys {
 public:
  explicit Keys(WalletFile& file);
  ~Keys();

  [[nodiscard]] bool is_unlocked() const { return vault_.has_value(); }
  // Encrypts all secrets under a new data key and `passphrase` in one transaction, then erases the old ciphertexts from
  // the file and its journal. A null `passphrase` removes the passphrase. If only the erasing fails, the new passphrase
  // is in effect despite the error, and the next open() erases again. Needs the keys unlocked.
  [[nodiscard]] Result<void> change_passphrase(const crypto::SecretBytes* passphrase,
                                               crypto::SealParameters parameters = {});
  // Returns whether the file holds the secret key for this public key.
  [[nodiscard]] Result<bool> has_key(const PublicKey& key);
  // Saves a key that was generated elsewhere. Call Accounts::adopt() or discover() to add its accounts. Needs the keys unlocked.
  [[nodiscard]] Result<void> import_key(const crypto::SigningKey& key);
  // Returns a saved key that owns no account, to which another party can give one (see Accounts::adopt()). It is a new
  // key until 20 follow the last one that has owned an account. Those 20 then repeat, because other copies of the wallet
  // search no further. Fails as check_phrase() does. Needs the keys unlocked.
  [[nodiscard]] Result<PublicKey> make_key();
  // Works like make_key(), but does not check the phrase, and returns the same key until an account of this wallet has
  // it. Use it for requests that may be retried.
  [[nodiscard]] Result<PublicKey> receiving_key();
  // Fails with `refused` if the file shows that another wallet has taken an account from a key of the recovery phrase. The
  // phrase may then be replaced or stolen, and must receive no more money.
  [[nodiscard]] Result<void> check_phrase();
  // Returns the recovery phrase. Empty if the wallet was created by a release without phrases and has not been given
  // one since. Needs the keys unlocked.
  [[nodiscard]] Result<std::optional<crypto::RecoveryPhrase>> phrase();
  // Gives the wallet a recovery phrase, from which all new keys are derived. Fails with `refused` if it already has
  // one. Needs the keys unlocked.
  [[nodiscard]] Result<void> set_phrase(const crypto::RecoveryPhrase& phrase);
  // Durably replaces the recovery phrase. Keys of the old phrase stay usable until finish_rekey() (wallet/rekey.h) has moved their
  // accounts. Needs the keys unlocked.
  [[nodiscard]] Result<void> begin_rekey(const crypto::RecoveryPhrase& phrase);
  // Returns whether begin_rekey() was called and no finish_rekey() has moved all accounts since.
  [[nodiscard]] Result<bool> is_rekeying();
  // Returns the number of keys that were generated or imported since the last backup() and are not derived from a
  // recovery phrase. Only a new backup protects them.
  [[nodiscard]] Result<std::uint64_t> unsaved_keys();

  // ---- For the wallet's other parts. While the keys are locked, only those in the file are recognised.

  [[nodiscard]] Result<void> unlock(const crypto::SecretBytes& passphrase);
  // Always a new one, for a request of the wallet's own accounts, in whose history other copies find it.
  [[nodiscard]] Result<crypto::SigningKey> new_key();
  [[nodiscard]] Result<std::optional<crypto::SigningKey>> find_key(const PublicKey& public_key);
  // Returns whether the key is in the file. If it is one of a phrase's next keys, it is put there.
  [[nodiscard]] Result<bool> recognise(const PublicKey& public_key);
  // Returns whether a key of the wallet is a member. The group is then kept in the file.
  [[nodiscard]] Result<bool> recognise_group(const Group& group);
  // Returns whether the owner is a key of the wallet, or a group in its file.
  [[nodiscard]] Result<bool> acts_for(const PublicKey& owner);
  [[nodiscard]] Result<std::optional<Membership>> membership_of(const PublicKey& owner);
  [[nodiscard]] Result<const PhraseKeys*> keys_of_phrase();  // null if there is no phrase
  // Returns the current phrase, and those that a rekey has replaced.
  [[nodiscard]] Result<std::vector<const PhraseKeys*>> all_phrases();
  // Returns the unused keys of all phrases, up to `ahead` numbers beyond the last one that is in use.
  [[nodiscard]] Result<std::vector<PublicKey>> next_keys(KeyNumber ahead);
  // Returns whether a replaced phrase derives this key.
  [[nodiscard]] Result<bool> is_retired(const PublicKey& key);

 private:
  struct Derived;

  Result<PublicKey> unused_key();
  Result<void> look_ahead();  // prepares the searches in `derived_`
  void forget_phrase();

  WalletFile& file_;
  std::optional<KeyVault> vault_;
  std::unique_ptr<Derived> derived_;
};

inline constexpr const char* still_locked = "the wallet is locked; unlock it with its passphrase first";

}  // namespace zef::wallet
