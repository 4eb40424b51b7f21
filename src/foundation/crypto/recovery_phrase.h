// Recovery phrases (BIP-39, English words): 12 to 24 words that stand for 16 to 32 random bytes and a checksum, to be
// written on paper. All keys of a wallet follow from them (crypto/key_tree.h).
//
// Secrets stay in locked memory. Messages about a phrase that is wrong name the word that seems to be the mistake, and
// no other.
#pragma once

#include "base/result.h"
#include "crypto/keys.h"

namespace zef::crypto {

class RecoveryPhrase {
 public:
  // 12 new words: 128 random bits, as hard to guess as an Ed25519 key.
  [[nodiscard]] static RecoveryPhrase generate();
  // 16, 20, 24, 28 or 32 bytes; invalid_input for others.
  [[nodiscard]] static Result<RecoveryPhrase> from_entropy(ByteView entropy);
  // As people write it: capital letters, line breaks, numbers and commas between the words make no difference, nor do
  // the full-width letters and spaces that NFKD replaces, and the first four letters of a word are enough.
  [[nodiscard]] static Result<RecoveryPhrase> parse(ByteView text);

  [[nodiscard]] ByteView entropy() const { return entropy_.view(); }
  [[nodiscard]] SecretBytes text() const;  // the words with a space between
  // The seed of BIP-39, 64 bytes. The standard knows a password beside the words; wallets use none.
  [[nodiscard]] SecretBytes seed(ByteView password = {}) const;

 private:
  explicit RecoveryPhrase(SecretBytes entropy) : entropy_(std::move(entropy)) {}
  SecretBytes entropy_;
};

inline constexpr std::size_t recovery_text_size_max = 4096;

}  // namespace zef::crypto
