// Certificates of retired committees, whose keys may have leaked (docs/reference/epoch-rules.md, E11). A committee is
// trusted until all accounts have left its epoch. After that, a validator needs testimonies: attestations by members of
// a later committee that they executed the request. Pure.
#pragma once

#include "protocol/genesis.h"
#include "protocol/refusal.h"
#include "protocol/signing.h"

namespace zef::protocol {

struct RootCaches;
class VerifiedProof;

// What a validator has executed at this number, and so at all before it.
struct Testimony {
  Uid account;
  SequenceNumber sequence_number;
  Hash request;
  friend bool operator==(const Testimony&, const Testimony&) = default;
  static constexpr auto fields = codec::fields<&Testimony::account, &Testimony::sequence_number, &Testimony::request>;
};
template <>
inline constexpr std::string_view signing_domain<Testimony> = "Testimony";

// Signatures over one Testimony by members of `epoch`, in strictly ascending order of validator index.
struct Testimonies {
  Epoch epoch;
  codec::Bounded<std::pair<ValidatorIndex, BatchSignature>, 1, committee_size_max> signatures;
  static constexpr auto fields = codec::fields<&Testimonies::epoch, &Testimonies::signatures>;
};

// The earliest epoch that this validator trusts: the previous one if it is in either of the last two committees. Any
// other validator cannot know whether the transition is over, and trusts only the newest.
[[nodiscard]] Epoch relied_on_from(const Network& network, const PublicKey& validator);

// Whether a valid certificate is enough for who relies on the committees from that epoch on: it is of one of them, or of a
// quorum that has stayed.
[[nodiscard]] bool speaks_for_itself(const Network& network, Epoch from, const Certificate& certificate);

// What a validator makes of a proof whose signatures are valid.
struct Reliance {
  Epoch from;            // relied_on_from, where that matters
  bool believed = true;  // it speaks for itself, or more than f of such a committee have testified to its last request
};
// Signatures of testimonies that are not valid count for nothing.
[[nodiscard]] Reliance reliance_on(const Network& network, RootCaches& caches, const PublicKey& validator,
                                   const VerifiedProof& proof, const Testimonies* testimonies);

}  // namespace zef::protocol
