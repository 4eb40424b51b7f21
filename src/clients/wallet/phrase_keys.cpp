#include "wallet/phrase_keys.h"

#include <algorithm>

namespace zef::wallet {
namespace {

constexpr std::uint32_t purpose = 0x5a4546;  // "ZEF"
constexpr std::uint32_t accounts_branch = 0;
constexpr KeyNumber numbers = 1U << 31U;

}  // namespace

PhraseKeys::PhraseKeys(const crypto::RecoveryPhrase& phrase)
    : branch_(crypto::KeyNode::master(phrase.seed().view()).child(purpose).child(accounts_branch)) {}

KeySearch::KeySearch(const PhraseKeys& keys, KeyNumber first, KeyNumber gap)
    : keys_(&keys), gap_(gap), used_(first), end_(first) {
  look_ahead();
}

void KeySearch::look_ahead() {
  const KeyNumber end = used_ + std::min(gap_, numbers - used_);
  for (; end_ < end; ++end_) numbers_.emplace(keys_->key(end_).public_key(), end_);
}

std::optional<KeyNumber> KeySearch::find(const crypto::PublicKey& key) {
  const auto found = numbers_.find(key);
  if (found == numbers_.end()) return std::nullopt;
  const KeyNumber number = found->second;
  if (number >= used_) {
    used_ = number + 1;
    look_ahead();
  }
  return number;
}

}  // namespace zef::wallet
