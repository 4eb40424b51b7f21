// A wallet is one SQLite file with a user's accounts, encrypted keys, signed orders and certificates. Wallet opens that
// file, and constructs the parts that work on it. Most programs open it through a Session (wallet/session.h).
//
// A wallet survives a crash at any moment. It saves an order before sending it, and a new key before the request that
// names it. The next operation on an account first completes the pending one.
//
// The file has mode 0600 and uses SQLite's WAL with synchronous=FULL. A lock file beside it admits one process at a
// time. Each secret key is encrypted with XChaCha20-Poly1305 under a data key, which unlock() decrypts once with the
// passphrase and Argon2id. Reading needs no passphrase.
//
// Calls that return a Result fail with an Error (base/result.h), and tasks fail with a Failure
// (client/connection/outcome.h). The comments of the parts omit these common failures:
//
//   Cause                                   Result         Task
//   the call needs unlock()                 refused        invalid
//   the call needs connect()                               unavailable
//   the account is not in the wallet        not_found      not_found
//   the file cannot be read or written      io, corrupt    storage
//
// Use a wallet only on its executor's thread. Operations on different accounts run concurrently and share database
// commits, while those on one account run in sequence. Tasks must not outlive the wallet.
#pragma once

#include <filesystem>
#include <memory>

#include "client/find_network.h"
#include "wallet/file/use.h"
#include "wallet/instances.h"
#include "wallet/payments.h"

namespace zef::wallet {

class Wallet {
 public:
  // Creates a wallet file with these accounts, of which there may be none. All keys that the wallet generates later are
  // derived from `phrase`. With `found`, the result of client::find_network() for `network`, the wallet remembers its
  // network, and a Session needs no other file. Fails with `refused` if the file exists, and with `invalid_input` if the passphrase is empty
  // or a key does not belong to its account.
  [[nodiscard]] static Result<void> create(const std::filesystem::path& path, const NetworkId& network,
                                           const crypto::SecretBytes& passphrase, std::vector<NewAccount> accounts,
                                           WallTime now, crypto::SealParameters parameters = {},
                                           const crypto::RecoveryPhrase& phrase = crypto::RecoveryPhrase::generate(),
                                           const client::FoundNetwork* found = nullptr);
  // Opens a wallet file, whose keys stay locked until unlock(). `executor` and `network` must outlive the wallet. Fails
  // with:
  // - `not_found` if the file does not exist;
  // - `refused` if it belongs to another network, another process has it open, or other users can access it;
  // - `invalid_input` if it is not a wallet, or has a newer format;
  // - `corrupt` if it is damaged.
  [[nodiscard]] static Result<std::unique_ptr<Wallet>> open(const std::filesystem::path& path, Executor& executor,
                                                            const Network& network, const WalletUse& use = {});
  ~Wallet();
  Wallet(const Wallet&) = delete;
  Wallet& operator=(const Wallet&) = delete;

  // Makes the secret keys usable. Fails with `refused` if the passphrase is wrong. A wallet without a passphrase
  // accepts any.
  [[nodiscard]] Result<void> unlock(const crypto::SecretBytes& passphrase);
  // Returns false only if the wallet is readable and its passphrase was removed. It does not take the wallet's lock.
  [[nodiscard]] static bool has_passphrase(const std::filesystem::path& path);
  // Sets the driver through which the wallet reaches the validators, and makes the wallet its proof source. It may be
  // called only once. The driver must outlive the wallet.
  void connect(QuorumDriver& quorum);

  // Short forms of the commonest calls: a payment without options, whose `fee` includes its tag, Accounts::view() and
  // Accounts::receive().
  [[nodiscard]] Task<Outcome<Completed>> transfer(Uid from, std::vector<Payment> payments);
  [[nodiscard]] Result<AccountView> account(const Uid& uid) { return accounts_.view(uid); }
  [[nodiscard]] Task<Outcome<ExecutionSummary>> receive(Proof proof) { return accounts_.receive(std::move(proof)); }

  [[nodiscard]] Keys& keys() { return keys_; }
  [[nodiscard]] Accounts& accounts() { return accounts_; }
  [[nodiscard]] Payments& payments() { return payments_; }
  [[nodiscard]] References& references() { return references_; }
  [[nodiscard]] Instances& instances() { return instances_; }
  // Internal, for shared accounts, cheques and payouts.
  [[nodiscard]] WalletFile& file() { return *file_; }
  [[nodiscard]] Drivers& drivers() { return *drivers_; }

  // Writes a consistent snapshot of the wallet to a new file of mode 0600. If there is a shop_file(), it is copied to
  // `path` plus ".shop". Fails with `refused` if either file exists, and with `corrupt` if an original is damaged. If
  // only the shop's database cannot be copied, the call fails and the wallet's snapshot stays.
  [[nodiscard]] Result<void> backup(const std::filesystem::path& path);
  // Records where `zef wallet serve` keeps its database, for backup().
  [[nodiscard]] Result<void> set_shop_file(const std::filesystem::path& path);
  // Returns the path given to set_shop_file(), or else the wallet's path plus ".shop" if that file exists or the
  // wallet has been served.
  [[nodiscard]] Result<std::optional<std::filesystem::path>> shop_file();

 private:
  Wallet(std::unique_ptr<WalletFile> file, Executor& executor, const Network& network, SigningPolicy policy);

  std::unique_ptr<WalletFile> file_;
  Keys keys_;
  std::unique_ptr<Drivers> drivers_;
  Accounts accounts_;
  References references_;
  Payments payments_;
  Instances instances_;
};

}  // namespace zef::wallet
