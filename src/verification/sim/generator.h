// Makes and changes well-typed messages by their shapes. A field gets a value that fits the account at hand, one that was
// seen in the run, or a boundary value. Whatever it makes or changes is signed again with the keys that it holds. The
// secret of its attempts is all zeros. It knows no rule of the protocol and no attack.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "crypto/batch_signer.h"
#include "sim/pool.h"

namespace zef::sim {

template <class T>
[[nodiscard]] protocol::BatchSignature sign_value(const protocol::NetworkId& network, const crypto::SigningKey& key,
                                                  const T& value) {
  const protocol::Hash leaf = protocol::signing_leaf(network, value);
  return crypto::sign_batch(key, std::span(&leaf, 1), protocol::batch_root_prefix(network)).front();
}

// Some of the signers, in their order: all, just a quorum, or too few.
template <class T>
[[nodiscard]] std::vector<std::pair<protocol::ValidatorIndex, T>> some_signers(
    const std::map<protocol::ValidatorIndex, T>& signers, const protocol::Committee& committee, SimRng& rng) {
  std::vector<std::pair<protocol::ValidatorIndex, T>> chosen(signers.begin(), signers.end());
  const auto weight = [&](const auto& signer) {
    const protocol::ValidatorInfo* member = committee.find(signer.first);
    return member ? member->weight : 0;
  };
  unsigned __int128 sum = 0;
  for (const auto& signer : chosen) sum += weight(signer);
  const unsigned __int128 kept = rng.chance(200'000) ? sum : committee.quorum() - (rng.chance(50'000) ? 1 : 0);
  for (std::size_t tries = signers.size(); tries > 0 && chosen.size() > 1; --tries) {
    const auto one = chosen.begin() + static_cast<std::ptrdiff_t>(rng.pick(chosen.size()));
    if (sum - weight(*one) < kept) continue;
    sum -= weight(*one);
    chosen.erase(one);
  }
  return chosen;
}

// The keys of the adversary. They outlive their users.
struct Keyring {
  const crypto::SigningKey* owner = nullptr;  // of its accounts
  struct Seat {
    protocol::ValidatorIndex seat;
    const crypto::SigningKey* key;
  };
  std::vector<Seat> validators;
};

class Generator {
 public:
  // The rules and the pool outlive it.
  Generator(const protocol::Network& rules, const Pool& pool, Keyring keys, SimRng rng)
      : rules_(rules), pool_(pool), keys_(std::move(keys)), rng_(rng) {}

  // The owner's accounts, as last seen.
  [[nodiscard]] std::map<protocol::Uid, protocol::AccountState>& accounts() { return accounts_; }
  // One of the owner's accounts, or else any UID that was seen.
  [[nodiscard]] protocol::Uid some_subject(std::uint64_t own_chance);

  // A value of this shape, mostly about `subject`.
  [[nodiscard]] Bytes make(const Shape& shape, const protocol::Uid& subject);
  // The value with one field changed, at any depth. `path` chooses the field: equal streams choose the same one.
  [[nodiscard]] Bytes change(const Shape& shape, ByteView bytes, const protocol::Uid& subject, SimRng& path);

 private:
  [[nodiscard]] Bytes draw(const Shape::Field& field, const protocol::Uid& subject);
  [[nodiscard]] std::optional<Bytes> fitting(const Shape::Field& field, const protocol::Uid& subject);
  [[nodiscard]] std::optional<Bytes> seen(const Shape::Field& field, const protocol::Uid& subject);
  [[nodiscard]] Bytes make_number(const Shape& shape);
  [[nodiscard]] Bytes make_record(const Shape& shape, protocol::Uid subject);
  [[nodiscard]] Bytes make_sequence(const Shape& shape, const protocol::Uid& subject);
  [[nodiscard]] Bytes change_field(const Shape::Field& field, ByteView bytes, const protocol::Uid& subject,
                                   SimRng& path);
  [[nodiscard]] Bytes change_length(const Shape& shape, std::vector<Part> parts, const protocol::Uid& subject,
                                    SimRng& path);
  // Joins the parts; a record's signature is replaced if the key that the record names is held.
  [[nodiscard]] Bytes join_signed(const Shape& shape, std::vector<Part> parts);
  [[nodiscard]] const crypto::SigningKey* signer_of(const std::vector<Part>& parts);

  const protocol::Network& rules_;
  const Pool& pool_;
  Keyring keys_;
  SimRng rng_;
  std::map<protocol::Uid, protocol::AccountState> accounts_;
};

}  // namespace zef::sim
