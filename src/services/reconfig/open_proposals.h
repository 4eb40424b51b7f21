// The proposals for the next epoch that the members' reports contain (docs/reference/epoch-rules.md, E13). A proposal
// exists only as a member's consent or lock, so each member contributes at most two. Pure, except for
// proposal_id_in().
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "client/quorum/reports.h"
#include "reconfig/proposal.h"

namespace zef::reconfig {

inline constexpr Duration consent_lasts = std::chrono::days(3);
// A round is a time, and a ballot never returns to an earlier round. This allows for the difference between clocks.
inline constexpr Duration round_lead_max = std::chrono::minutes(10);

using ProposalId = FixedBytes<struct ProposalIdTag, 16>;
[[nodiscard]] ProposalId id_of(const protocol::Approve& what);
// Empty if the argument of a command names a proposal file instead.
[[nodiscard]] std::optional<ProposalId> proposal_id_in(const std::filesystem::path& argument);

struct OpenProposal {
  ProposalId id;
  // With verified votes only. `carried` is the highest lock of an earlier round for the same epoch.
  EpochProposal votes;
  std::vector<protocol::ValidatorIndex> consents;  // including members whose lock forbids their vote
  std::vector<protocol::ValidatorIndex> locks;     // members that are locked on this epoch, from any round
  std::optional<protocol::Approval> lock{};        // the highest of theirs

  [[nodiscard]] protocol::Approve what() const { return {votes.round, votes.next}; }
};

// The latest round comes first. Whatever is invalid, or concerns another epoch than the one after `newest`, is left out.
[[nodiscard]] std::vector<OpenProposal> open_proposals(const protocol::Network& newest, const client::Reports& reports);
// Errors: not_found, which lists the open ones.
[[nodiscard]] Result<OpenProposal> find_proposal(const std::vector<OpenProposal>& open, const ProposalId& id);

// Errors: refused, if so many members are locked on other epochs that no quorum can approve `votes`.
[[nodiscard]] Result<void> check_can_be_approved(const EpochProposal& votes, const std::vector<OpenProposal>& open,
                                                 const protocol::Committee& committee);

// Whether the validator may not adopt yet, because accounts of earlier epochs could then stay locked permanently (E9).
[[nodiscard]] inline bool awaits_sweep(const protocol::ValidatorReport& own) {
  return own.consent && !own.consent->leaves_behind && own.progress.swept < own.epoch;
}

[[nodiscard]] bool is_future(protocol::Round round, WallTime now);
// The round in which to propose `next`: that of the latest open proposal if it is the same, so that a repeated command
// splits no votes; otherwise the Unix time, or a round that outranks the others. `own`: that of the proposer's ballot.
[[nodiscard]] protocol::Round round_for(const protocol::NewEpoch& next, const std::vector<OpenProposal>& open,
                                        protocol::Round own, WallTime now);

[[nodiscard]] std::vector<std::string> names_of(const std::vector<protocol::ValidatorIndex>& seats,
                                                const protocol::Committee& committee);
[[nodiscard]] std::vector<std::string> names_of(const EpochProposal::Votes& votes,
                                                const protocol::Committee& committee);

}  // namespace zef::reconfig
