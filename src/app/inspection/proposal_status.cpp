#include "inspection/proposal_status.h"

#include <fmt/format.h>

#include "reconfig/open_proposals.h"
#include "reconfig/review.h"

namespace zef::inspection {

std::vector<ProposalStatus> proposals_in(const client::Reports& reports, const protocol::Network& newest,
                                         const protocol::NewEpoch& now) {
  const protocol::Committee& committee = newest.committee;
  std::vector<ProposalStatus> all;
  for (const reconfig::OpenProposal& open : reconfig::open_proposals(newest, reports))
    all.push_back({.id = open.id.hex(),
                   .epoch = open.votes.next.number.value(),
                   .round = open.votes.round.value(),
                   .changes = reconfig::differences(now, open.votes.next),
                   .consents = reconfig::names_of(open.consents, committee),
                   .approved = reconfig::names_of(open.votes.approved, committee),
                   .adopted = reconfig::names_of(open.votes.adopted, committee),
                   .locks = reconfig::names_of(open.locks, committee),
                   .has_quorum = open.votes.approval(newest).has_value()});
  return all;
}

codec::Json json_of(const ProposalStatus& proposal) {
  return {{"id", proposal.id},           {"epoch", proposal.epoch},       {"round", proposal.round},
          {"changes", proposal.changes}, {"consents", proposal.consents}, {"approved", proposal.approved},
          {"adopted", proposal.adopted}, {"locks", proposal.locks},       {"quorum", proposal.has_quorum}};
}

std::string title_of(const ProposalStatus& proposal) {
  return fmt::format("proposal {} for epoch {}", proposal.id, proposal.epoch);
}

std::vector<std::string> lines_of(const ProposalStatus& proposal) {
  std::vector<std::string> lines = proposal.changes;
  const auto add = [&lines](std::string_view what, const std::vector<std::string>& names, std::string_view then = "") {
    if (!names.empty()) lines.push_back(fmt::format("{} {}{}", what, fmt::join(names, ", "), then));
  };
  add("approved by", proposal.approved, proposal.has_quorum ? ", which is a quorum" : "");
  add("adopted by", proposal.adopted);
  if (proposal.locks != proposal.adopted) add("locked by", proposal.locks, ", who can approve no other changes");
  if (proposal.consents.empty())
    lines.emplace_back("no consent is open: to decide it, run 'zef epoch propose' with the same changes");
  else if (!proposal.has_quorum)
    lines.push_back(fmt::format("to approve it, run 'zef epoch approve {}'", proposal.id));
  return lines;
}

}  // namespace zef::inspection
