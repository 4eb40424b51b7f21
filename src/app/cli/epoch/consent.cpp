#include "cli/epoch/consent.h"

#include <fmt/format.h>

#include "base/unix_time.h"
#include "cli/commands.h"
#include "reconfig/left_behind.h"
#include "reconfig/review.h"

namespace zef::cli {

using namespace setup;
using namespace terminal;

namespace {

// The voters and the committee, which know the same epochs.
struct Electorate {
  Ballots ballots;
  std::unique_ptr<wallet_app::WalletSession> session;

  static Result<Electorate> open(const VoterFlags& flags) {
    ZEF_TRY_ASSIGN(auto& ballots, Ballots::open(flags));
    ZEF_TRY_ASSIGN(auto& session, wallet_app::WalletSession::open_network(flags.files()));
    ZEF_TRY(copy_epochs(ballots.network, session->network));
    session->quorum->follow_epochs();
    session->learn_epochs();
    ZEF_TRY(copy_epochs(session->network, ballots.network));
    return Electorate{std::move(ballots), std::move(session)};
  }
  [[nodiscard]] const protocol::Network& newest() const { return ballots.network.newest(); }
  [[nodiscard]] client::Reports reports(bool fresh) const {
    return session->run(fresh ? "informing the validators" : "querying the proposals",
                        client::ask_reports(*session->quorum, fresh));
  }
  [[nodiscard]] std::vector<reconfig::OpenProposal> proposals() const {
    return reconfig::open_proposals(newest(), reports(/*fresh=*/false));
  }
};

struct ConsentTerms {
  bool yes = false;
  bool leave_behind = false;
  bool json = false;
};

// E9: an instance that is undecided in the epoch after a change of seats locks its accounts permanently.
Result<void> print_left_behind(wallet_app::WalletSession& session) {
  constexpr std::size_t shown_max = 100;
  ZEF_TRY_ASSIGN(const auto& left, session.run("listing the accounts of earlier epochs",
                                               reconfig::list_left_behind(*session.quorum, shown_max)));
  if (left.accounts.empty()) return {};
  print_err("warning: these accounts are not swept. One that a swap or settlement locks may stay locked:\n");
  for (const protocol::Uid& account : left.accounts) print_err("  {}\n", account.text());
  if (left.more) print_err("  and more: 'zef epoch status' counts them\n");
  return {};
}

void warn_of_unpublished(const Ballots::Consents& given, const client::Reports& reports,
                         const protocol::Network& newest) {
  for (const auto& [seat, consent] : given) {
    const std::string name = visible(newest.committee.find(seat)->name);
    const auto& report = reports.at(seat.value());
    if (!consent.approved)
      print_err(
          "warning: {} is locked on another proposal, so it cannot approve this one. It adopts this one if a quorum "
          "of the others approves\n",
          name);
    if (report && report->epoch > newest.epoch) continue;
    if (!report || !report->consent || report->consent->what != consent.what)
      print_err(
          "warning: the consent is stored, but {} does not report it at its public address: check with 'zef status' "
          "that it runs this release, and knows epoch {}\n",
          name, newest.epoch.value());
  }
}

void print_next_step(const reconfig::EpochProposal& votes, const protocol::Network& newest, const std::string& id) {
  for (const protocol::Seat& seat : votes.next.seats)
    if (seat.validator.weight > 0 && !newest.committee.is_member(seat.validator.public_key))
      print_out("the new key of {} must be running and level before the adoption: see 'zef validator join'\n",
                visible(seat.validator.name));
  if (votes.approval(newest))
    print_out("a quorum has approved the proposal; the validators adopt it by themselves: see 'zef status'\n");
  else
    print_out("next: the operators of {} run 'zef epoch approve {}', until a quorum has approved\n",
              visible(reconfig::missing_from(votes.approved, newest.committee)), id);
}

Result<void> consent_to(const Electorate& electorate, reconfig::EpochProposal votes, const ConsentTerms& terms) {
  const protocol::Network& newest = electorate.newest();
  const protocol::Approve what{votes.round, votes.next};
  const std::string id = reconfig::id_of(what).hex();
  const std::string review = fmt::format("proposal {} for epoch {} of network {}:\n{}", id, what.next.number.value(),
                                         newest.id.hex(), review_of(electorate.ballots.now(), what.next));
  terms.json ? print_err(review) : print_out(review);
  if (terms.leave_behind) ZEF_TRY(print_left_behind(*electorate.session));
  ZEF_TRY(agree(terms.yes));
  const protocol::Consent consent{
      .what = what,
      .expires_ms = to_unix_ms(electorate.session->loop.wall_now() + reconfig::consent_lasts),
      .leaves_behind = terms.leave_behind,
      .approved = std::nullopt,
      .adopted = std::nullopt};
  ZEF_TRY_ASSIGN(const auto& given, electorate.ballots.consent(consent, votes.carried));
  if (given.empty()) return fail(ErrorKind::refused, "no validator of this directory can vote; nothing was signed");
  for (const auto& [seat, one] : given)
    if (one.approved) reconfig::add_vote(votes.approved, seat, *one.approved);
  client::Reports reports = electorate.reports(/*fresh=*/true);
  reports.resize(newest.committee.size());
  warn_of_unpublished(given, reports, newest);
  if (terms.json)
    print_json({{"id", id},
                {"epoch", what.next.number.value()},
                {"changes", reconfig::differences(electorate.ballots.now(), what.next)},
                {"approved", reconfig::names_of(votes.approved, newest.committee)},
                {"expires_ms", consent.expires_ms}});
  else
    print_next_step(votes, newest, id);
  return {};
}

// A silent member may return, so the others' locks need not rule the proposal out.
Result<void> check_rivals(const reconfig::EpochProposal& votes, const std::vector<reconfig::OpenProposal>& open,
                          const protocol::Committee& committee) {
  ZEF_TRY(reconfig::check_can_be_approved(votes, open, committee));
  for (const reconfig::OpenProposal& other : open)
    if (other.votes.next != votes.next && !other.locks.empty())
      print_err(
          "warning: proposal {} is adopted by {}. Unless a quorum of the others approves this one, decide that one "
          "first\n",
          other.id.hex(), visible(fmt::format("{}", fmt::join(reconfig::names_of(other.locks, committee), ", "))));
  return {};
}

struct ProposeFlags : ConsentTerms {
  VoterFlags voter;
  reconfig::EpochChanges changes;
};

Result<void> propose(const ProposeFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& electorate, Electorate::open(flags.voter));
  if (!electorate.session->knows_newest())
    return fail(ErrorKind::unavailable,
                "too few validators responded to determine the current epoch: retry, or vote without them by "
                "'zef epoch draft'");
  ZEF_TRY_ASSIGN(const auto& drafted, draft_next(*electorate.session, flags.voter, flags.changes));
  const std::vector<reconfig::OpenProposal> open = electorate.proposals();
  const WallTime now = electorate.session->loop.wall_now();
  const protocol::Round round = reconfig::round_for(drafted.next, open, electorate.ballots.round(), now);
  if (reconfig::is_future(electorate.ballots.round(), now))
    return fail(ErrorKind::refused,
                fmt::format("this validator has voted in round {}, which as a Unix time is in the future: check this "
                            "machine's clock, or decide this epoch by 'zef epoch draft' and --round",
                            electorate.ballots.round().value()));
  reconfig::EpochProposal votes{electorate.newest().id, round, drafted.next, {}, {}, std::nullopt};
  for (const reconfig::OpenProposal& other : open) {
    if (other.votes.next != votes.next) continue;
    if (other.votes.round == round) votes.approved = other.votes.approved;
    if (other.lock && other.lock->what.round < round) votes.carried = other.lock;
  }
  ZEF_TRY(check_rivals(votes, open, electorate.newest().committee));
  return consent_to(electorate, std::move(votes), flags);
}

Result<void> withdraw(const VoterFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& ballots, Ballots::open(flags, Ballots::Keys::unused));
  ZEF_TRY_ASSIGN(const auto& withdrawn, ballots.withdraw());
  if (!withdrawn) {
    print_out("there is no consent for epoch {} to withdraw\n", ballots.network.newest().epoch.value() + 1);
    return {};
  }
  print_out("the consent to proposal {} is withdrawn: this validator will not adopt it\n",
            reconfig::id_of(*withdrawn).hex());
  if (flags.dir.empty() && flags.network.empty()) return {};
  ZEF_TRY_ASSIGN(const auto& session, wallet_app::WalletSession::open_network(flags.files()));
  ZEF_TRY(copy_epochs(ballots.network, session->network));
  session->quorum->follow_epochs();
  (void)session->run("informing the validators", client::ask_reports(*session->quorum, /*fresh=*/true));
  return {};
}

Result<void> check_file_flags_are_absent(const VoteFlags& flags) {
  if (flags.others.empty() && !flags.round) return {};
  return invalid_usage("--with and --round need a proposal file; to start a later round, run 'zef epoch propose'");
}

}  // namespace

Result<void> approve_by_id(const VoteFlags& flags, const reconfig::ProposalId& id) {
  ZEF_TRY(check_file_flags_are_absent(flags));
  ZEF_TRY_ASSIGN(const auto& electorate, Electorate::open(flags.voter));
  const std::vector<reconfig::OpenProposal> open = electorate.proposals();
  ZEF_TRY_ASSIGN(auto& proposal, reconfig::find_proposal(open, id));
  ZEF_TRY(check_rivals(proposal.votes, open, electorate.newest().committee));
  if (reconfig::is_future(proposal.votes.round, electorate.session->loop.wall_now()))
    return fail(ErrorKind::refused,
                "the proposal is dated in the future, so no later one could replace it: check this machine's clock "
                "and the proposer's. Nothing was signed");
  // What a quorum has approved in an earlier round may be decided already, and nothing else can replace it.
  if (!proposal.votes.carried) ZEF_TRY(reconfig::check_admissible(electorate.newest(), proposal.votes.next));
  return consent_to(electorate, std::move(proposal.votes), {.yes = flags.yes, .leave_behind = flags.leave_behind});
}

Result<void> adopt_by_id(const VoteFlags& flags, const reconfig::ProposalId& id) {
  ZEF_TRY(check_file_flags_are_absent(flags));
  if (!flags.force)
    return invalid_usage(
        "a validator adopts an approved proposal by itself, and 'zef status' shows what it waits for. To adopt "
        "although the new committee does not seem ready, add --force");
  ZEF_TRY_ASSIGN(const auto& electorate, Electorate::open(flags.voter));
  const protocol::Network& newest = electorate.newest();
  ZEF_TRY_ASSIGN(const auto& proposal, reconfig::find_proposal(electorate.proposals(), id));
  const auto approval = proposal.votes.approval(newest);
  if (!approval)
    return fail(ErrorKind::refused,
                fmt::format("a quorum must approve the proposal first: it has not been approved by {}",
                            reconfig::missing_from(proposal.votes.approved, newest.committee)));
  ZEF_TRY(electorate.ballots.adopt_consented(*approval));
  (void)electorate.reports(/*fresh=*/true);
  print_out("adopted; the validators announce epoch {} once a quorum has adopted it\n", newest.epoch.value() + 1);
  return {};
}

void add_leave_behind_flag(CLI::App& app, bool& leave_behind) {
  app.add_flag("--leave-behind", leave_behind,
               "Let the validator adopt the proposal although it has not migrated every account into the current "
               "epoch. The command lists the accounts that may then stay locked permanently");
}

void add_propose_command(Program& program, CLI::App& group) {
  auto [app, flags] = add_command(program, group, "propose",
                                  "Propose and approve a change of the committee or the fees. Prints the ID that the "
                                  "other operators approve",
                                  propose);
  add_change_options(app, flags.changes);
  add_leave_behind_flag(app, flags.leave_behind);
  app.add_flag("--yes", flags.yes, "Approve without asking for confirmation");
  add_voter_options(app, flags.voter);
  add_json_flag(app, flags.json);
}

void add_withdraw_command(Program& program, CLI::App& group) {
  auto [app, flags] =
      add_command(program, group, "withdraw",
                  "Take back the consent to a proposal that the validator has not adopted yet", withdraw);
  add_ballot_options(app, flags);
}

}  // namespace zef::cli
