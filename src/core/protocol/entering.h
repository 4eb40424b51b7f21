// How an account enters the next epoch (docs/reference/epoch-rules.md, E3 to E5). The old committee's members sign
// standings, from which a validator derives what that committee may have certified. Pure.
#pragma once

#include "protocol/genesis.h"
#include "protocol/refusal.h"
#include "protocol/signing.h"

namespace zef::protocol {

struct RootCaches;

// An account's status at a validator that has stopped voting for it in this epoch.
struct Standing {
  Uid account;
  Epoch epoch;
  SequenceNumber next;
  Hash head;
  codec::Bounded<RequestOrder, 0, 2> pending;  // that it voted for at `next`, or may have to; two stand for any
  friend bool operator==(const Standing&, const Standing&) = default;
  static constexpr auto fields =
      codec::fields<&Standing::account, &Standing::epoch, &Standing::next, &Standing::head, &Standing::pending>;
};
template <>
inline constexpr std::string_view signing_domain<Standing> = "Standing";

struct SignedStanding {
  Standing standing;
  ValidatorIndex validator;
  BatchSignature signature;  // over Standing
  friend bool operator==(const SignedStanding&, const SignedStanding&) = default;
  static constexpr auto fields =
      codec::fields<&SignedStanding::standing, &SignedStanding::validator, &SignedStanding::signature>;
};

// Standings of one account in one epoch, by a quorum of its committee, with valid signatures.
class VerifiedStandings {
 public:
  // InvalidCertificate; WrongEpoch: the epoch is not known here.
  [[nodiscard]] static RuleResult<VerifiedStandings> check(const Network& network, RootCaches& caches,
                                                           const Uid& account,
                                                           const std::vector<SignedStanding>& standings);
  [[nodiscard]] const Uid& account() const { return account_; }
  [[nodiscard]] Epoch left() const { return epoch_; }
  [[nodiscard]] SequenceNumber highest() const;  // `next` of those that have executed most
  // Whether more than f of the weight reports exactly this `next` and head. A validator that missed the old epoch needs
  // this, because its own history may rest on earlier committees, whose keys may have leaked.
  [[nodiscard]] bool vouch_for(const Network& network, SequenceNumber next, const Hash& head) const;

  // E5: the orders that the old committee may have certified at the account's `next`, which is at least highest(). With
  // one, only that order gets votes. With two, none does until a certificate decides.
  [[nodiscard]] std::vector<RequestOrder> bound(const Network& network, SequenceNumber next, const Hash& head,
                                                const PublicKey& owner) const;

 private:
  struct One {
    Standing standing;
    std::uint64_t weight = 0;
  };
  Uid account_;
  Epoch epoch_;
  std::vector<One> all_;
};

// E12: what two bounds for the same number both allow. A pair allows any request, also one that it does not list; of two
// pairs, the first is kept.
[[nodiscard]] std::vector<RequestOrder> intersect_bounds(std::span<const RequestOrder> first,
                                                         std::span<const RequestOrder> second);

}  // namespace zef::protocol

ZEF_CODEC_DECLARE(zef::protocol::SignedStanding);
