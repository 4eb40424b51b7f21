// The secret keys of a wallet at rest. A passphrase opens the data key (once, by Argon2id); under the data key each
// secret key is sealed alone, so that looking up one of 100,000 keys costs microseconds.
//
//   data key      32 random bytes, by XChaCha20-Poly1305 under Argon2id(passphrase, salt, ops_limit, memory_bytes);
//                 associated data: "zefchain-wallet-1", the BCS of ops_limit, memory_bytes, salt
//   secret key    its 32-byte seed, by XChaCha20-Poly1305 under the data key;
//                 associated data: "zefchain-wallet-key-1", the public key
//   phrase        the entropy of the recovery phrase (crypto/recovery_phrase.h), under the data key too;
//                 associated data: "zefchain-wallet-phrase-1"
//
// A wallet without a passphrase has a salt of zeros, the cheapest parameters and the public passphrase "none".
//
// Nonces are random (24 bytes). Thread rule: one thread.
#pragma once

#include "base/result.h"
#include "crypto/keys.h"
#include "crypto/recovery_phrase.h"
#include "crypto/sealed.h"

namespace zef::wallet {

// Of a key that is derived from a recovery phrase (phrase_keys.h).
using KeyNumber = std::uint32_t;
// How far a search looks beyond the last key in use: 30 ms of work.
inline constexpr KeyNumber usual_key_gap = 1000;
// How many unused keys a wallet hands out, and a routine search queries. Each may cost every validator a GET, which nobody
// pays for.
inline constexpr KeyNumber routine_keys_ahead = 20;

// The data key as the file stores it.
struct SealedDataKey {
  std::uint64_t ops_limit = 0;
  std::uint64_t memory_bytes = 0;
  Bytes salt;
  Bytes nonce;
  Bytes ciphertext;
  [[nodiscard]] bool has_passphrase() const;
};
struct SealedSecret {
  Bytes nonce;
  Bytes ciphertext;
};

class KeyVault {
 public:
  struct Created;
  // A new data key. Fails as crypto::seal does.
  [[nodiscard]] static Result<Created> create(const crypto::SecretBytes& passphrase, crypto::SealParameters parameters);
  [[nodiscard]] static Result<Created> create_without_passphrase();
  // refused: the passphrase is wrong. It is ignored if the data key has none.
  [[nodiscard]] static Result<KeyVault> open(const SealedDataKey& sealed, const crypto::SecretBytes& passphrase);

  [[nodiscard]] SealedSecret seal(const crypto::SigningKey& key) const;
  // corrupt: it was not sealed by this vault for this public key.
  [[nodiscard]] Result<crypto::SigningKey> unseal(const crypto::PublicKey& public_key,
                                                  const SealedSecret& sealed) const;
  [[nodiscard]] SealedSecret seal(const crypto::RecoveryPhrase& phrase) const;
  [[nodiscard]] Result<crypto::RecoveryPhrase> unseal_phrase(const SealedSecret& sealed) const;

 private:
  static Result<Created> create_under(SealedDataKey sealed, const crypto::SecretBytes& passphrase);
  explicit KeyVault(crypto::SecretBytes data_key) : data_key_(std::move(data_key)) {}
  crypto::SecretBytes data_key_;
};

struct KeyVault::Created {
  KeyVault vault;
  SealedDataKey sealed;
};

}  // namespace zef::wallet
