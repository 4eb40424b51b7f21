#include "protocol/ballot.h"

#include <fmt/format.h>

#include "base/mutant.h"
#include "base/result.h"

namespace zef::protocol {
namespace {

std::unexpected<std::string> no(std::string why) { return std::unexpected(std::move(why)); }

std::expected<void, std::string> check(const Network& newest, Ballot& ballot, const NewEpoch& next) {
  ZEF_TRY(check_next(newest, next));
  // A vote on an earlier number would replace the ballot, and with it the record of the votes on the later one.
  if (next.number < ballot.number && !mutant("earlier_number_resets_ballot"))
    return no(
        fmt::format("this validator has already voted on epoch {}, so epoch {} is decided: run 'zef epoch announce' "
                    "and use the newest proposal",
                    ballot.number.value(), next.number.value()));
  if (ballot.number != next.number) ballot = Ballot{.number = next.number, .round = {}, .approved = {}, .lock = {}};
  return {};
}

std::expected<void, std::string> enter(Ballot& ballot, Round round) {
  if (round < ballot.round)
    return no(fmt::format(
        "this validator is already in voting round {}: collect votes for that round, or start a later round",
        ballot.round.value()));
  if (round > ballot.round) ballot.approved.reset();
  ballot.round = round;
  return {};
}

}  // namespace

std::expected<Ballot, std::string> approve(const Network& newest, Ballot ballot, Approve vote,
                                           const std::optional<Approval>& carried) {
  ZEF_TRY(check(newest, ballot, vote.next));
  ZEF_TRY(enter(ballot, vote.round));
  if (ballot.approved && *ballot.approved != vote.next)
    return no(
        fmt::format("this validator approved a different epoch {} in round {}: if that proposal has no quorum, all "
                    "validators must vote again with --round {}",
                    vote.next.number.value(), vote.round.value(), vote.round.value() + 1));
  if (carried) {  // L4 (a)
    if (carried->what.next != vote.next || carried->what.round >= vote.round)
      return no("the carried approval must be for this epoch and from an earlier round");
    if (auto ok = check_signed(newest, *carried); !ok) return no(describe(ok.error()));
    if (!ballot.lock || ballot.lock->what.round < carried->what.round) ballot.lock = carried;
  }
  if (ballot.lock && ballot.lock->what.next != vote.next && !mutant("ignore_ballot_lock"))  // L4 (b)
    return no(
        "this validator adopted a different proposal that a quorum had approved: submit that proposal again, or carry "
        "a later approval for this one");
  ballot.approved = std::move(vote.next);
  return ballot;
}

std::expected<Ballot, std::string> adopt(const Network& newest, Ballot ballot, const Approval& approval) {
  ZEF_TRY(check(newest, ballot, approval.what.next));
  if (auto ok = check_signed(newest, approval); !ok) return no(describe(ok.error()));
  ZEF_TRY(enter(ballot, approval.what.round));  // L4 (d)
  ballot.lock = approval;                       // L4 (c)
  return ballot;
}

std::expected<Ballot, std::string> enter_consent(const Network& newest, Ballot ballot, Approve vote,
                                                 const std::optional<Approval>& carried) {
  ZEF_TRY(check(newest, ballot, vote.next));
  if (vote.round < ballot.round || (vote.round == ballot.round && ballot.approved && *ballot.approved != vote.next))
    return no(
        "this validator has withdrawn from this proposal, or has voted on a later one: run 'zef epoch propose' again");
  if (!ballot.lock || ballot.lock->what.next == vote.next) return approve(newest, ballot, std::move(vote), {});
  if (carried && ballot.lock->what.round < carried->what.round)
    return approve(newest, ballot, std::move(vote), carried);
  ZEF_TRY(enter(ballot, vote.round));
  return ballot;
}

std::expected<Ballot, std::string> leave_consent(Ballot ballot, const Approve& vote) {
  if (ballot.number > vote.next.number) return ballot;
  if (ballot.number < vote.next.number)  // the anchor's copy, after an interrupted vote
    ballot = Ballot{.number = vote.next.number, .round = {}, .approved = {}, .lock = {}};
  if (ballot.lock && ballot.lock->what.round == vote.round)
    return no("this validator has already adopted the proposal, and that vote cannot be taken back");
  if (ballot.round <= vote.round && !mutant("withdrawal_keeps_round"))
    ZEF_TRY(enter(ballot, Round(vote.round.value() + 1)));
  return ballot;
}

}  // namespace zef::protocol
