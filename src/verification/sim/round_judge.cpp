#include "sim/round_judge.h"

#include "sim/frames.h"

namespace zef::sim {

using namespace protocol;

void RoundJudge::executed(const Request& request) {
  if (const auto* start = std::get_if<StartInstance>(&request.operation))
    participants_.emplace(start->new_id, start->accounts.size());
}

void RoundJudge::check_consent(const Sent& sent) {
  const auto confirms = [](const Proposal& proposal) { return std::holds_alternative<Confirmed>(proposal.decision); };
  if (const auto submit = message_in<SubmitProposal>(sent))
    if (confirms(submit->proposal) && delegates_.contains({submit->proposal.instance, submit->delegate}))
      consented_.insert(submit->proposal.instance);
  const auto voted = message_in<Voted>(sent);
  if (!voted) return;
  if (const auto* lock = std::get_if<Lock>(&voted->vote.value.kind))
    if (const auto* into = std::get_if<LockInto>(&lock->request.operation))
      delegates_.emplace(into->instance, into->delegate);
  const auto* vote = std::get_if<PreCommit>(&voted->vote.value.kind);
  if (vote != nullptr && confirms(vote->proposal) && !consented_.contains(vote->proposal.instance))
    journal_.violation("E9", vote->proposal.instance.text(),
                       fmt::format("a validator votes to confirm instance {}, which no owner has proposed",
                                   vote->proposal.instance.text()));
}

// A proposer asks for the timeout of each round in which it has reached no decision.
void RoundJudge::sent(const Sent& sent) {
  check_consent(sent);
  constexpr Round first_long_round{4};  // earlier ones may end while a leader waits for a silent validator
  const auto ask = counts_ && !sent.hostile ? message_in<AskTimeout>(sent) : std::nullopt;
  if (!ask || ask->round < first_long_round) return;
  Progress& progress = proposers_[{ask->instance, ask->delegate}];
  if (ask->round <= progress.highest) return;
  progress.highest = ask->round;
  last_round_ = journal_.now();
  journal_.count("long rounds of honest proposers");
  const Request& lock = std::get<Lock>(ask->lock.value.kind).request;
  const bool is_delegate = std::get<LockInto>(lock.operation).delegate == ask->delegate;
  const std::size_t participants = participants_[ask->instance];
  const std::size_t period = 3 * (is_delegate ? participants : 2 * participants + committees_.recent().size());
  if (++progress.rounds > period + 1)  // the first may have been its own, and nearly over
    journal_.violation("rounds", ask->instance.text(),
                       fmt::format("{} does not decide instance {} in {} rounds", is_delegate ? "an owner" : "a sweep",
                                   ask->instance.text(), progress.rounds));
}

}  // namespace zef::sim
