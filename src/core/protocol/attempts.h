// The messages of an account's rounds (docs/reference/protocol.md, rules P). Values only; shard/attempts.cpp has the
// validator's rules and their safety argument.
#pragma once

#include "protocol/signing.h"

namespace zef::protocol {

using Secret = FixedBytes<struct SecretTag, 32>;

// What an owner signs to try a request in one round (P1). It cannot be certified until its signer reveals the secret.
struct Attempt {
  Round round;
  Hash request;
  Hash commitment;  // the SHA-256 of a fresh secret
  friend bool operator==(const Attempt&, const Attempt&) = default;
  static constexpr auto fields = codec::fields<&Attempt::round, &Attempt::request, &Attempt::commitment>;
};
template <>
inline constexpr std::string_view signing_domain<Attempt> = "Attempt";

[[nodiscard]] inline Hash commitment_to(const Secret& secret) { return crypto::sha256(secret.view()); }
// What a group approves in place of a request's hash (S2).
[[nodiscard]] inline Hash hash_of(const NetworkId& network, const Attempt& attempt) {
  return crypto::sha256(signed_message(network, attempt));
}

// An order whose signature or approvals cover `attempt` instead of the request. Without the attempt it is invalid.
struct RoundOrder {
  RequestOrder order;
  Attempt attempt;
  friend bool operator==(const RoundOrder&, const RoundOrder&) = default;
  static constexpr auto fields = codec::fields<&RoundOrder::order, &RoundOrder::attempt>;
};

struct Prepare {
  friend bool operator==(const Prepare&, const Prepare&) = default;
  static constexpr auto fields = codec::fields<>;
};
struct Accept {
  friend bool operator==(const Accept&, const Accept&) = default;
  static constexpr auto fields = codec::fields<>;
};

// The order of round certificates (P2).
struct Rank {
  Epoch epoch;
  Round round;
  friend auto operator<=>(const Rank&, const Rank&) = default;
};

// A vote that a later round can replace.
struct RoundVote {
  std::variant<Prepare, Accept> kind;
  Epoch epoch;
  Attempt attempt;
  [[nodiscard]] Rank rank() const { return {epoch, attempt.round}; }
  friend bool operator==(const RoundVote&, const RoundVote&) = default;
  static constexpr auto fields = codec::fields<&RoundVote::kind, &RoundVote::epoch, &RoundVote::attempt>;
};
template <>
inline constexpr std::string_view signing_domain<RoundVote> = "RoundVote";

struct RoundCertificate {
  RoundVote vote;
  decltype(Certificate::votes) votes;
  friend bool operator==(const RoundCertificate&, const RoundCertificate&) = default;
  static constexpr auto fields = codec::fields<&RoundCertificate::vote, &RoundCertificate::votes>;
};

// An attempt with its secret and its certificate. Any holder can have it certified. A validator that has accepted a
// release keeps it as its *lock* (P4).
struct Release {
  RoundOrder order;
  Secret secret;
  RoundCertificate certificate;
  [[nodiscard]] const Request& request() const { return order.order.request; }
  [[nodiscard]] const Attempt& attempt() const { return order.attempt; }
  [[nodiscard]] Rank rank() const { return certificate.vote.rank(); }
  friend bool operator==(const Release&, const Release&) = default;
  static constexpr auto fields = codec::fields<&Release::order, &Release::secret, &Release::certificate>;
};

// Whether a release with this vote's certificate earns a final vote. Otherwise it earns an Accept vote (P4).
[[nodiscard]] inline bool earns_final_vote(const RoundVote& vote) {
  return vote.attempt.round == Round(0) || std::holds_alternative<Accept>(vote.kind);
}

}  // namespace zef::protocol

ZEF_CODEC_DECLARE(zef::protocol::RoundOrder);
ZEF_CODEC_DECLARE(zef::protocol::RoundCertificate);
ZEF_CODEC_DECLARE(zef::protocol::Release);
