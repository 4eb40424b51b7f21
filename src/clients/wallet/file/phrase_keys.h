// The keys that a wallet makes of its recovery phrase, and how they are found again.
//
// Key n is m/5915974'/0'/n' of SLIP-0010, from the seed that BIP-39 gives without a password; 5915974 is "ZEF" in
// ASCII. Wallets take the numbers 0, 1, 2, ... one after the other, for accounts and for what acts for them in a swap
// or settlement. With only the phrase, KeySearch recognises these keys by deriving candidates.
//
// The key of a cheque (cheques.h) is m/5915974'/1'/a'/b'/c'/d'/v'. a to d are the first four big-endian 32-bit words of
// SHA-256(NetworkId, "Cheque::", BCS of the cheque's UID), each without its top bit; v is the variant. A UID is opened
// once, so no two cheques share a key, whatever copies and backups of the wallet do. The stubs that lead
// to the phrase's cheques (cheque_stubs.h) belong to the key m/5915974'/1'/0'.
//
// Thread rule: one thread.
#pragma once

#include <optional>
#include <unordered_map>
#include <vector>

#include "crypto/key_tree.h"
#include "crypto/recovery_phrase.h"
#include "protocol/types.h"
#include "wallet/file/key_vault.h"
#include "wallet/file/phrase_keys.h"

namespace zef::wallet {

class PhraseKeys {
 public:
  explicit PhraseKeys(const crypto::RecoveryPhrase& phrase);
  [[nodiscard]] crypto::SigningKey key(KeyNumber number) const { return branch_.child(number).key(); }

  [[nodiscard]] crypto::PublicKey stub_key() const;
  // Wallets choose variants at random, so that the equal cheques of two copies are different requests.
  [[nodiscard]] crypto::SigningKey cheque_key(const protocol::NetworkId& network, const protocol::Uid& cheque,
                                              std::uint8_t variant) const;
  // The variant that has this public key, if there is one. Up to 8 ms of work.
  [[nodiscard]] std::optional<crypto::SigningKey> find_cheque_key(const protocol::NetworkId& network,
                                                                  const protocol::Uid& cheque,
                                                                  const crypto::PublicKey& owner) const;
  // The number of calls of find_cheque_key(), for tests of what a search costs.
  [[nodiscard]] std::uint64_t cheque_searches() const { return cheque_searches_; }

 private:
  crypto::KeyNode root_;  // m/5915974'
  crypto::KeyNode branch_;
  mutable std::uint64_t cheque_searches_ = 0;
};

// Recognises the phrase's keys, from `first` to `gap` numbers beyond the highest one found. A key is missed if more
// than `gap` unused keys precede it.
class KeySearch {
 public:
  KeySearch(const PhraseKeys& keys, KeyNumber first, KeyNumber gap = usual_key_gap);
  // Finding one makes further ones known.
  [[nodiscard]] std::optional<KeyNumber> find(const crypto::PublicKey& key);
  // The keys from number `from` to before end(), in no particular order.
  [[nodiscard]] std::vector<crypto::PublicKey> keys(KeyNumber from = 0) const;
  // Those less than `ahead` numbers beyond used().
  [[nodiscard]] std::vector<crypto::PublicKey> nearest_keys(KeyNumber ahead) const;
  // Beyond the highest key that is known.
  [[nodiscard]] KeyNumber end() const { return end_; }
  // Beyond the highest one found; `first` before that.
  [[nodiscard]] KeyNumber used() const { return used_; }

 private:
  void look_ahead();

  const PhraseKeys* keys_;
  KeyNumber gap_;
  KeyNumber used_;
  KeyNumber end_;
  std::unordered_map<crypto::PublicKey, KeyNumber> numbers_;
};

}  // namespace zef::wallet
