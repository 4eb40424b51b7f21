// How a committee decides on the next epoch (docs/reference/epoch-rules.md, E2). It works like an instance (L4), but
// without leaders or timeouts: operators choose the round. Pure; the caller must store the ballot before sending a
// vote.
#pragma once

#include "protocol/epochs.h"

namespace zef::protocol {

// What a validator has voted for so far, of one number.
struct Ballot {
  Epoch number;
  Round round;
  std::optional<NewEpoch> approved;  // in this round
  std::optional<Approval> lock;      // by a quorum, of the highest round that it has adopted
  friend bool operator==(const Ballot&, const Ballot&) = default;
  static constexpr auto fields = codec::fields<&Ballot::number, &Ballot::round, &Ballot::approved, &Ballot::lock>;
};

// Each returns the ballot with the vote, or why there is no vote, as a sentence for the operator. `newest` is the epoch that
// the validator is in; a ballot of an earlier number is over. `carried`: what a quorum approved in an earlier round.
[[nodiscard]] std::expected<Ballot, std::string> approve(const Network& newest, Ballot ballot, Approve vote,
                                                         const std::optional<Approval>& carried);
[[nodiscard]] std::expected<Ballot, std::string> adopt(const Network& newest, Ballot ballot, const Approval& approval);

// E13. The ballot of a consent: with the approval, or only in its round if the lock forbids that vote. It can then still
// adopt what the others approve. `carried` is used only to override a lock, because the validator would take it as its own.
[[nodiscard]] std::expected<Ballot, std::string> enter_consent(const Network& newest, Ballot ballot, Approve vote,
                                                               const std::optional<Approval>& carried);
// Leaves the round of the consent, after which no Adopt for it is allowed.
[[nodiscard]] std::expected<Ballot, std::string> leave_consent(Ballot ballot, const Approve& vote);
[[nodiscard]] inline bool is_in_round(const Ballot& ballot, const Approve& vote) {
  return ballot.number == vote.next.number && ballot.round == vote.round;
}

}  // namespace zef::protocol

ZEF_CODEC_DECLARE(zef::protocol::Ballot);
