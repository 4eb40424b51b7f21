#include "wallet/file/phrase_keys.h"

#include <algorithm>
#include <limits>

#include "crypto/sha256.h"

namespace zef::wallet {
namespace {

constexpr std::uint32_t purpose = 0x5a4546;  // "ZEF"
constexpr std::uint32_t accounts_branch = 0;
constexpr KeyNumber numbers = 1U << 31U;
constexpr std::uint32_t cheques_branch = 1;

// The parent of all variants of a cheque's key.
crypto::KeyNode cheque_node(const crypto::KeyNode& root, const protocol::NetworkId& network,
                            const protocol::Uid& cheque) {
  constexpr std::size_t steps = 4;
  Bytes message = to_bytes(std::string_view("Cheque::"));
  codec::encode_into(message, cheque);
  const crypto::Hash hash = crypto::sha256(network.view(), message);
  crypto::KeyNode node = root.child(cheques_branch);
  for (std::size_t step = 0; step < steps; ++step) {
    std::uint32_t word = 0;
    for (const std::uint8_t byte : hash.view().subspan(step * sizeof(word), sizeof(word))) word = word << 8U | byte;
    node = node.child(word % numbers);
  }
  return node;
}

}  // namespace

PhraseKeys::PhraseKeys(const crypto::RecoveryPhrase& phrase)
    : root_(crypto::KeyNode::master(phrase.seed().view()).child(purpose)), branch_(root_.child(accounts_branch)) {}

crypto::PublicKey PhraseKeys::stub_key() const { return root_.child(cheques_branch).child(0).key().public_key(); }

crypto::SigningKey PhraseKeys::cheque_key(const protocol::NetworkId& network, const protocol::Uid& cheque,
                                          std::uint8_t variant) const {
  return cheque_node(root_, network, cheque).child(variant).key();
}

std::optional<crypto::SigningKey> PhraseKeys::find_cheque_key(const protocol::NetworkId& network,
                                                              const protocol::Uid& cheque,
                                                              const crypto::PublicKey& owner) const {
  ++cheque_searches_;
  const crypto::KeyNode node = cheque_node(root_, network, cheque);
  for (std::uint32_t variant = 0; variant <= std::numeric_limits<std::uint8_t>::max(); ++variant)
    if (crypto::SigningKey key = node.child(variant).key(); key.public_key() == owner) return key;
  return std::nullopt;
}

KeySearch::KeySearch(const PhraseKeys& keys, KeyNumber first, KeyNumber gap)
    : keys_(&keys), gap_(gap), used_(first), end_(first) {
  look_ahead();
}

void KeySearch::look_ahead() {
  const KeyNumber end = used_ + std::min(gap_, numbers - used_);
  for (; end_ < end; ++end_) numbers_.emplace(keys_->key(end_).public_key(), end_);
}

std::vector<crypto::PublicKey> KeySearch::keys(KeyNumber from) const {
  std::vector<crypto::PublicKey> keys;
  for (const auto& [key, number] : numbers_)
    if (number >= from) keys.push_back(key);
  return keys;
}

std::vector<crypto::PublicKey> KeySearch::nearest_keys(KeyNumber ahead) const {
  std::vector<crypto::PublicKey> keys;
  for (const auto& [key, number] : numbers_)
    if (number < used_ || number - used_ < ahead) keys.push_back(key);
  return keys;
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
