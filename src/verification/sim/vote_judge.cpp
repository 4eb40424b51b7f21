#include "sim/vote_judge.h"

#include <algorithm>
#include <set>

#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;

void VoteJudge::fast_vote(std::size_t validator, const Request& request, Epoch epoch) {
  Votes& votes = votes_of(validator, request);
  const Hash hash = hash_of(rules_.id, request);
  if (votes.fast.try_emplace(epoch, hash).first->second != hash)
    report("votes", validator, request, "votes for two requests");
  report("P3", validator, request, contradiction_in(votes));
}

void VoteJudge::prepare_vote(std::size_t validator, const SubmitAttempt& query, const RoundVote& vote,
                             const EpochEntry* entry) {
  const Request& request = query.order.order.request;
  const auto wrong = [&](std::string_view what) { report("P3", validator, request, what); };
  if (vote.attempt != query.order.attempt || vote.attempt.request != hash_of(rules_.id, request))
    wrong("prepares an attempt at another request");
  Prepared prepared{vote, std::nullopt};
  if (query.carried) {
    prepared.carried = query.carried->vote.rank();
    if (query.carried->vote.attempt.request != vote.attempt.request || !has_quorum(*query.carried))
      wrong("accepts a carried certificate that does not certify the request");
  }
  if (entry != nullptr) {
    if (entry->first_lock && prepared.carried < entry->first_lock->rank()) wrong("prepares against its inherited lock");
    const bool is_allowed = entry->bound.empty() || (entry->bound.size() == 1 && entry->bound[0].request == request);
    if (!is_allowed && (!prepared.carried || prepared.carried->epoch.value() + 1 < vote.epoch.value()))
      wrong("prepares against its bound");
  }
  Votes& votes = votes_of(validator, request);
  if (std::ranges::count(votes.prepared, prepared) == 0) votes.prepared.push_back(prepared);
  wrong(contradiction_in(votes));
}

void VoteJudge::release_vote(std::size_t validator, const Release& release, Epoch epoch, bool is_final) {
  const auto wrong = [&](std::string_view what) { report("P4", validator, release.request(), what); };
  const RoundVote& certified = release.certificate.vote;
  if (crypto::sha256(release.secret.view()) != release.attempt().commitment)
    wrong("takes a release without its secret");
  if (certified.attempt != release.attempt() || certified.attempt.request != hash_of(rules_.id, release.request()) ||
      certified.epoch != epoch || !has_quorum(release.certificate))
    wrong("takes a release without its certificate");
  if (is_final && certified.attempt.round > Round(0) && std::holds_alternative<Prepare>(certified.kind))
    wrong("casts a final vote without an Accept certificate");
  Votes& votes = votes_of(validator, release.request());
  if (std::ranges::count(votes.locks, certified) == 0) votes.locks.push_back(certified);
  report("P3", validator, release.request(), contradiction_in(votes));
}

std::string_view VoteJudge::contradiction_in(const Votes& votes) {
  // Only a round's certificate replaces what was prepared in that round.
  const auto is_first_in_round = [](const Prepared& it) { return it.carried < it.vote.rank(); };
  for (const Prepared& one : votes.prepared) {
    for (const Prepared& other : votes.prepared)
      if (one.vote.rank() == other.vote.rank() && one.vote != other.vote && is_first_in_round(one) &&
          is_first_in_round(other))
        return "prepares two attempts in one round";
    if (const auto fast = votes.fast.find(one.vote.epoch); fast != votes.fast.end()) {
      const bool is_overridden = one.carried && one.carried->epoch >= one.vote.epoch;
      if (!is_overridden && (fast->second != one.vote.attempt.request || one.vote.attempt.round == Round(0)))
        return "prepares against its fast vote";
    }
    // An Accept certificate may arrive after its round. Any other lock of a lower rank has preceded this vote.
    for (const RoundVote& lock : votes.locks)
      if (lock.rank() < one.vote.rank() && one.carried < lock.rank() &&
          (std::holds_alternative<Prepare>(lock.kind) || lock.epoch < one.vote.epoch))
        return "prepares against its lock";
  }
  for (const RoundVote& lock : votes.locks)
    if (votes.fast.upper_bound(lock.epoch) != votes.fast.end()) return "casts a fast vote beside its lock";
  return {};
}

bool VoteJudge::has_quorum(const RoundCertificate& certificate) const {
  const protocol::Network* network = rules_.find(certificate.vote.epoch);
  if (network == nullptr) return false;
  std::set<ValidatorIndex> signers;
  unsigned __int128 weight = 0;
  for (const auto& [index, signature] : certificate.votes)
    if (const ValidatorInfo* member = network->committee.find(index); member && signers.insert(index).second)
      weight += member->weight;
  return weight >= network->committee.quorum();
}

void VoteJudge::report(const char* rule, std::size_t validator, const Request& request, std::string_view what) {
  if (what.empty()) return;
  journal_.violation(rule, request.account.text(),
                     fmt::format("validator {} {} (account {}, number {})", validator, what, request.account.text(),
                                 request.sequence_number.value()));
}

}  // namespace zef::sim
