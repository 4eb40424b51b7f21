#include "reconfig/proposal.h"

#include <fmt/core.h>

#include <algorithm>

#include "codec/json.h"
#include "files/files.h"
#include "protocol/verification.h"

namespace zef::reconfig {

namespace {

constexpr std::uint64_t proposal_bytes_max = 1 << 20;

std::unexpected<Error> invalid_proposal(std::string why) { return fail(ErrorKind::invalid_input, std::move(why)); }

bool is_quorum(const EpochProposal::Votes& votes, const protocol::Committee& committee) {
  std::uint64_t weight = 0;
  for (const auto& vote : votes) weight += committee.validators()[vote.first.value()].weight;
  return weight >= committee.quorum();
}

template <class What>
Result<void> check_votes(const protocol::Network& newest, const What& what, const EpochProposal::Votes& votes) {
  crypto::RootCache roots(1);
  const protocol::Hash leaf = protocol::signing_leaf(newest.id, what);
  for (const auto& [index, signature] : votes) {
    const protocol::ValidatorInfo* validator = newest.committee.find(index);
    if (validator == nullptr)
      return invalid_proposal(
          fmt::format("the proposal has a vote from validator index {}, which is not in the committee", index.value()));
    if (signature.size != 1 || !protocol::verify_leaf(newest.id, roots, validator->public_key, leaf, signature))
      return invalid_proposal(
          fmt::format("the vote of {} is not valid: ask that validator's operator for a new copy of the proposal",
                      validator->name));
  }
  return {};
}

protocol::BallotVotes as_ballot(const EpochProposal::Votes& votes) { return {votes.begin(), votes.end()}; }

}  // namespace

// ---- votes

void add_vote(EpochProposal::Votes& votes, protocol::ValidatorIndex validator, protocol::BatchSignature signature) {
  const auto at = std::ranges::lower_bound(votes, validator, {}, [](const auto& vote) { return vote.first; });
  if (at != votes.end() && at->first == validator)
    at->second = std::move(signature);
  else
    votes.insert(at, {validator, std::move(signature)});
}

Result<void> EpochProposal::merge(const EpochProposal& other) {
  if (other.next != next) return invalid_proposal("this copy proposes a different epoch");
  if (other.round != round)
    return invalid_proposal(fmt::format("this copy has votes of round {}, but the proposal is in round {}",
                                        other.round.value(), round.value()));
  for (const auto& [index, signature] : other.approved) add_vote(approved, index, signature);
  for (const auto& [index, signature] : other.adopted) add_vote(adopted, index, signature);
  if (other.carried && (!carried || carried->what.round < other.carried->what.round)) carried = other.carried;
  return {};
}

void EpochProposal::enter(protocol::Round later, const protocol::Network& newest) {
  if (later <= round) return;
  if (auto approval_now = approval(newest)) carried = std::move(approval_now);
  round = later;
  approved.clear();
  adopted.clear();
}

std::optional<protocol::Approval> EpochProposal::approval(const protocol::Network& newest) const {
  if (!is_quorum(approved, newest.committee)) return std::nullopt;
  return protocol::Approval{{round, next}, as_ballot(approved)};
}

std::optional<protocol::Adoption> EpochProposal::decision(const protocol::Network& newest) const {
  if (!is_quorum(adopted, newest.committee)) return std::nullopt;
  return protocol::Adoption{{round, next}, as_ballot(adopted)};
}

std::string missing_from(const EpochProposal::Votes& votes, const protocol::Committee& committee) {
  std::string names;
  for (const protocol::ValidatorInfo& validator : committee.validators()) {
    const protocol::ValidatorIndex seat = *committee.index_of(validator.public_key);
    if (validator.weight > 0 && std::ranges::none_of(votes, [&](const auto& vote) { return vote.first == seat; }))
      names += (names.empty() ? "" : ", ") + validator.name;
  }
  return names;
}

// ---- the file

Result<EpochProposal> read_proposal(const std::filesystem::path& path, const protocol::Network& newest) {
  ZEF_TRY_ASSIGN(const auto& text, files::read_file(path, proposal_bytes_max));
  const auto wrong = [&](ErrorKind kind, const std::string& why) {
    return fail(kind, fmt::format("{}: {}", path.string(), why));
  };
  auto proposal = codec::from_json<EpochProposal>(as_text(text));
  if (!proposal) return wrong(ErrorKind::invalid_input, proposal.error());
  if (proposal->network != newest.id) return wrong(ErrorKind::refused, "the proposal belongs to another network");
  if (proposal->next.number <= newest.epoch)
    return wrong(ErrorKind::refused,
                 fmt::format("the network is already in epoch {}: run 'zef epoch status' to see it, or 'zef epoch "
                             "announce' without a file to send it to all validators again",
                             newest.epoch.value()));
  if (const auto ok = protocol::check_next(newest, proposal->next); !ok)
    return wrong(ErrorKind::invalid_input, ok.error());
  if (const auto ok = check_votes(newest, protocol::Approve{proposal->round, proposal->next}, proposal->approved); !ok)
    return wrong(ErrorKind::invalid_input, ok.error().message);
  if (const auto ok = check_votes(newest, protocol::Adopt{proposal->round, proposal->next}, proposal->adopted); !ok)
    return wrong(ErrorKind::invalid_input, ok.error().message);
  return std::move(*proposal);
}

Result<void> write_proposal(const std::filesystem::path& path, const EpochProposal& proposal) {
  return files::write_file(path, as_bytes(codec::to_json(proposal).dump(1) + "\n"));
}

}  // namespace zef::reconfig
