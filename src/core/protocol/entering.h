// How an account enters the next epoch (docs/reference/epoch-rules.md, E3 to E5, P6 and P7). The old committee's members sign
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

// What a member with a lock signs instead (P6). `standing.pending` omits what the lock voids.
struct LockedStanding {
  Standing standing;
  RoundVote lock;
  friend bool operator==(const LockedStanding&, const LockedStanding&) = default;
  static constexpr auto fields = codec::fields<&LockedStanding::standing, &LockedStanding::lock>;
};
template <>
inline constexpr std::string_view signing_domain<LockedStanding> = "LockedStanding";

// A standing of either kind. With `lock`, the signature covers the LockedStanding.
struct ShownStanding {
  SignedStanding signed_standing;
  std::optional<RoundVote> lock;
  [[nodiscard]] Hash leaf(const NetworkId& network) const;
  static constexpr auto fields = codec::fields<&ShownStanding::signed_standing, &ShownStanding::lock>;
};

// A member's standing, and the lock that it names.
struct StandingWithLock {
  SignedStanding signed_standing;
  Release lock;
  [[nodiscard]] ShownStanding shown() const { return {signed_standing, lock.certificate.vote}; }
  static constexpr auto fields = codec::fields<&StandingWithLock::signed_standing, &StandingWithLock::lock>;
};

// Whether a member may name this lock in its standing. Checks no signature.
[[nodiscard]] bool fits_standing(const Release& lock, const Standing& standing);

// Standings of one account in one epoch, by a quorum of its committee, with valid signatures.
class VerifiedStandings {
 public:
  // InvalidCertificate; WrongEpoch: the epoch is not known here.
  [[nodiscard]] static RuleResult<VerifiedStandings> check(const Network& network, RootCaches& caches,
                                                           const Uid& account,
                                                           const std::vector<SignedStanding>& standings);
  // The same for standings of both kinds. It also verifies the lock `highest`.
  [[nodiscard]] static RuleResult<VerifiedStandings> check(const Network& network, RootCaches& caches,
                                                           const Uid& account, std::span<const ShownStanding> standings,
                                                           const codec::Rare<Release>& highest);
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

  // P7: the highest lock that the standings at the account's `next` name, or null if they name none. Fails with
  // InvalidCertificate if that lock was not attached, or is not the owner's at this position.
  [[nodiscard]] RuleResult<const Release*> lock(SequenceNumber next, const Hash& head, const PublicKey& owner) const;

 private:
  struct One {
    Standing standing;
    std::optional<RoundVote> lock;
    std::uint64_t weight = 0;
  };
  Uid account_;
  Epoch epoch_;
  std::vector<One> all_;
  codec::Rare<Release> attached_;
};

// H11: the earliest epoch from which every seat has had the key and the weight that it has in `epoch`.
[[nodiscard]] Epoch same_seats_since(const Network& network, Epoch epoch);

// E12: what two bounds for the same number both allow. A pair allows any request, also one that it does not list; of two
// pairs, the first is kept.
[[nodiscard]] std::vector<RequestOrder> intersect_bounds(std::span<const RequestOrder> first,
                                                         std::span<const RequestOrder> second);

}  // namespace zef::protocol

ZEF_CODEC_DECLARE(zef::protocol::SignedStanding);
