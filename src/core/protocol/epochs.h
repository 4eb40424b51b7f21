// Epochs: a network's successive committees and fees (docs/reference/epoch-rules.md). The genesis starts epoch 0, and a
// quorum of each committee decides the next, so the genesis suffices to verify the whole chain.
//
// Thread rule: one thread for all networks that are made of one another.
#pragma once

#include <memory>

#include "protocol/genesis.h"
#include "protocol/refusal.h"
#include "protocol/signing.h"

namespace zef::protocol {

// A validator and where clients reach it.
struct Seat {
  ValidatorInfo validator;
  std::string address;  // as in network.json
  friend bool operator==(const Seat&, const Seat&) = default;
  static constexpr auto fields = codec::fields<&Seat::validator, &Seat::address>;
};

struct NewEpoch {
  Epoch number;
  Hash previous;  // hash_of the NewEpoch before; of number 1, the NetworkId
  codec::Bounded<Seat, 1, committee_size_max> seats;
  FeeSchedule fees;
  friend bool operator==(const NewEpoch&, const NewEpoch&) = default;
  static constexpr auto fields =
      codec::fields<&NewEpoch::number, &NewEpoch::previous, &NewEpoch::seats, &NewEpoch::fees>;
};
[[nodiscard]] Hash hash_of(const NewEpoch& next);

// What the members of a committee sign to decide on the next epoch (E2, protocol/ballot.h).
struct Approve {
  Round round;
  NewEpoch next;
  friend bool operator==(const Approve&, const Approve&) = default;
  static constexpr auto fields = codec::fields<&Approve::round, &Approve::next>;
};
struct Adopt {
  Round round;
  NewEpoch next;
  friend bool operator==(const Adopt&, const Adopt&) = default;
  static constexpr auto fields = codec::fields<&Adopt::round, &Adopt::next>;
};
template <>
inline constexpr std::string_view signing_domain<Approve> = "Approve";
template <>
inline constexpr std::string_view signing_domain<Adopt> = "Adopt";

// Signatures of a quorum, in strictly ascending order of validator index.
using BallotVotes = codec::Bounded<std::pair<ValidatorIndex, BatchSignature>, 1, committee_size_max>;
struct Approval {
  Approve what;
  BallotVotes votes;
  friend bool operator==(const Approval&, const Approval&) = default;
  static constexpr auto fields = codec::fields<&Approval::what, &Approval::votes>;
};
struct Adoption {  // the decision
  Adopt what;
  BallotVotes votes;
  friend bool operator==(const Adoption&, const Adoption&) = default;
  static constexpr auto fields = codec::fields<&Adoption::what, &Adoption::votes>;
};

// The network as it is in each epoch that is known.
class Epochs {
 public:
  Epochs() = default;
  Epochs(const Epochs&) = delete;
  Epochs& operator=(const Epochs&) = delete;

  [[nodiscard]] const Network* find(Epoch epoch) const;
  [[nodiscard]] const Network* newest() const { return all_.empty() ? nullptr : all_.back().get(); }
  // Decision i started epoch i + 1.
  [[nodiscard]] const std::vector<Adoption>& decisions() const { return decisions_; }

 private:
  friend RuleResult<bool> learn(const Network& network, const Adoption& decision);
  std::vector<std::unique_ptr<const Network>> all_;  // from epoch 0 on, once there is another one
  std::vector<Adoption> decisions_;
};

// E1: what is wrong with a next epoch, as a sentence for its maker.
[[nodiscard]] std::expected<void, std::string> check_next(const Network& newest, const NewEpoch& next);
// What `previous` of the epoch after this one has to be.
[[nodiscard]] Hash previous_for_next(const Network& newest);
// The next epoch with the seats and fees of this one. Its addresses are known from the decision, or are `addresses`.
[[nodiscard]] NewEpoch same_again(const Network& newest, const std::vector<std::string>& addresses = {});

// Whether a quorum of the committee has signed it.
[[nodiscard]] RuleResult<> check_signed(const Network& network, const Approval& approval);
[[nodiscard]] RuleResult<> check_signed(const Network& network, const Adoption& adoption);

// Everybody who holds a network that was made of the same one knows the epoch from then on. False: it was known.
// InvalidCertificate: it does not follow, or no quorum decided it.
[[nodiscard]] RuleResult<bool> learn(const Network& network, const Adoption& decision);

}  // namespace zef::protocol

ZEF_CODEC_DECLARE(zef::protocol::NewEpoch);
ZEF_CODEC_DECLARE(zef::protocol::Approval);
ZEF_CODEC_DECLARE(zef::protocol::Adoption);
