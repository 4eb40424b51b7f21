#include "reconfig/open_proposals.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "crypto/sha256.h"
#include "protocol/verification.h"

namespace zef::reconfig {
namespace {

using protocol::Round;
using protocol::ValidatorIndex;

Round round_at(WallTime time) {
  return Round(static_cast<std::uint32_t>(time.time_since_epoch() / std::chrono::seconds(1)));
}

class Tally {
 public:
  explicit Tally(const protocol::Network& newest) : newest_(newest) {}

  void add_consent(ValidatorIndex seat, const protocol::Consent& consent) {
    const protocol::Approve& what = consent.what;
    if (!protocol::check_next(newest_, what.next)) return;
    OpenProposal& proposal = entry_for(what);
    proposal.consents.push_back(seat);
    if (is_vote(seat, what, consent.approved)) add_vote(proposal.votes.approved, seat, *consent.approved);
    if (is_vote(seat, protocol::Adopt{what.round, what.next}, consent.adopted))
      add_vote(proposal.votes.adopted, seat, *consent.adopted);
  }

  void add_lock(ValidatorIndex seat, const protocol::Approval& lock) {
    if (protocol::check_next(newest_, lock.what.next) && protocol::check_signed(newest_, lock))
      locks_.emplace_back(seat, &lock);
  }

  std::vector<OpenProposal> finish() && {
    std::ranges::sort(locks_, std::greater(), [](const auto& lock) { return lock.second->what.round; });
    for (const protocol::Approval* lock : locks_ | std::views::values)
      if (std::ranges::none_of(open_, [lock](const OpenProposal& it) { return it.votes.next == lock->what.next; }))
        entry_for(lock->what);
    for (OpenProposal& proposal : open_) {
      for (const auto& [seat, lock] : locks_) {
        if (lock->what.next != proposal.votes.next) continue;
        proposal.locks.push_back(seat);
        if (!proposal.lock) proposal.lock = *lock;
        if (!proposal.votes.carried && lock->what.round < proposal.votes.round) proposal.votes.carried = *lock;
      }
      std::ranges::sort(proposal.locks);
    }
    std::ranges::sort(open_, std::greater(), [](const OpenProposal& it) { return std::pair(it.votes.round, it.id); });
    return std::move(open_);
  }

 private:
  OpenProposal& entry_for(const protocol::Approve& what) {
    const ProposalId id = id_of(what);
    if (const auto known = std::ranges::find(open_, id, &OpenProposal::id); known != open_.end()) return *known;
    return open_.emplace_back(OpenProposal{id, {newest_.id, what.round, what.next, {}, {}, std::nullopt}, {}, {}});
  }

  template <class What>
  bool is_vote(ValidatorIndex seat, const What& what, const std::optional<protocol::BatchSignature>& signature) {
    return signature && signature->size == 1 &&  // E2
           protocol::verify_signed(newest_, roots_, newest_.committee.find(seat)->public_key, what, *signature);
  }

  const protocol::Network& newest_;
  crypto::RootCache roots_{1};
  std::vector<OpenProposal> open_;
  std::vector<std::pair<ValidatorIndex, const protocol::Approval*>> locks_;
};

}  // namespace

ProposalId id_of(const protocol::Approve& what) {
  const crypto::Hash hash = crypto::sha256(codec::encode(what));
  return ProposalId::from(hash.view().first(ProposalId::size)).value();
}

std::optional<ProposalId> proposal_id_in(const std::filesystem::path& argument) {
  std::error_code ignored;
  return std::filesystem::exists(argument, ignored) ? std::nullopt : ProposalId::parse_hex(argument.string());
}

std::vector<OpenProposal> open_proposals(const protocol::Network& newest, const client::Reports& reports) {
  Tally tally(newest);
  for (std::size_t i = 0; i < std::min<std::size_t>(reports.size(), newest.committee.size()); ++i) {
    if (!reports[i] || newest.committee.validators()[i].weight == 0) continue;
    const ValidatorIndex seat(static_cast<std::uint16_t>(i));
    if (reports[i]->consent) tally.add_consent(seat, *reports[i]->consent);
    if (reports[i]->lock) tally.add_lock(seat, *reports[i]->lock);
  }
  return std::move(tally).finish();
}

Result<OpenProposal> find_proposal(const std::vector<OpenProposal>& open, const ProposalId& id) {
  if (const auto found = std::ranges::find(open, id, &OpenProposal::id); found != open.end()) return *found;
  std::vector<std::string> others;
  for (const OpenProposal& other : open) others.push_back(other.id.hex());
  return fail(ErrorKind::not_found,
              fmt::format("no member reports the proposal {}: it is decided, withdrawn or expired, or the validators "
                          "that approved it are offline{}{}",
                          id.hex(), others.empty() ? "" : ". Open proposals: ", fmt::join(others, ", ")));
}

Result<void> check_can_be_approved(const EpochProposal& votes, const std::vector<OpenProposal>& open,
                                   const protocol::Committee& committee) {
  std::set<ValidatorIndex> locked;
  const OpenProposal* rival = nullptr;
  std::optional<Round> own_lock = votes.carried ? std::optional(votes.carried->what.round) : std::nullopt;
  for (const OpenProposal& same : open)
    if (same.votes.next == votes.next && same.lock) own_lock = std::max(own_lock, std::optional(same.lock->what.round));
  for (const OpenProposal& other : open) {
    if (other.votes.next == votes.next || !other.lock || own_lock > other.lock->what.round) continue;
    locked.insert(other.locks.begin(), other.locks.end());
    if (rival == nullptr || other.lock->what.round > rival->lock->what.round) rival = &other;
  }
  auto free = committee.total_weight();
  for (const ValidatorIndex seat : locked)  // a member may have approved before it adopted the other one
    if (std::ranges::count(votes.approved | std::views::keys, seat) == 0) free -= committee.find(seat)->weight;
  if (free >= committee.quorum()) return {};
  return fail(
      ErrorKind::refused,
      fmt::format("{} have adopted proposal {}, so no quorum can approve another one. Decide that one first: "
                  "the other operators approve it, or propose the same changes again. Nothing was signed",
                  fmt::join(names_of(std::vector(locked.begin(), locked.end()), committee), ", "), rival->id.hex()));
}

bool is_future(Round round, WallTime now) { return round > round_at(now + round_lead_max); }

Round round_for(const protocol::NewEpoch& next, const std::vector<OpenProposal>& open, Round own, WallTime now) {
  const auto latest = std::ranges::find_if(open, [now](const auto& it) { return !is_future(it.votes.round, now); });
  const Round highest = latest == open.end() ? own : std::max(own, latest->votes.round);
  // Only a later round can carry a lock.
  const bool has_locks = std::ranges::any_of(open, [](const OpenProposal& it) { return !it.locks.empty(); });
  if (latest != open.end() && latest->votes.next == next && latest->votes.round == highest && !has_locks)
    return highest;
  return is_future(highest, now) ? highest : std::max(round_at(now), Round(highest.value() + 1));
}

std::vector<std::string> names_of(const std::vector<ValidatorIndex>& seats, const protocol::Committee& committee) {
  std::vector<std::string> names;
  names.reserve(seats.size());
  for (const ValidatorIndex seat : seats) names.push_back(committee.find(seat)->name);
  return names;
}

std::vector<std::string> names_of(const EpochProposal::Votes& votes, const protocol::Committee& committee) {
  const auto seats = votes | std::views::keys;
  return names_of(std::vector<ValidatorIndex>(seats.begin(), seats.end()), committee);
}

}  // namespace zef::reconfig
