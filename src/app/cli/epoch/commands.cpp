// `zef epoch`, and its commands that pass votes in a file.
#include <fmt/core.h>

#include <algorithm>

#include "cli/commands.h"
#include "cli/epoch/consent.h"
#include "cli/epoch/flags.h"
#include "client/connection/transport.h"
#include "client/epochs_file.h"
#include "client/quorum/verdict.h"
#include "migration/sweeper.h"
#include "net/flow.h"
#include "reconfig/changes.h"
#include "reconfig/readiness.h"
#include "reconfig/review.h"
#include "reconfig/swept.h"
#include "setup/epoch_votes.h"

namespace zef::cli {

using namespace setup;
using namespace terminal;

namespace {

// ---- draft

struct DraftFlags {
  NetworkFlags network;
  std::filesystem::path out;
  bool leave_behind = false;
  reconfig::EpochChanges changes;
};

Result<void> check_swept(wallet_app::WalletSession& session, bool leave_behind) {
  const auto warn = [](const std::string& line) { print_hazards({line}); };
  const auto swept = session.run("counting accounts in earlier epochs", reconfig::check_swept(*session.quorum, warn));
  return leave_behind ? Result<void>() : swept;
}

// Another epoch ends narrowing (E12), and any client may have moved the accounts, so that no sweep seemed necessary.
void settle_bounds(wallet_app::WalletSession& session) {
  migration::Sweeper sweeper(*session.quorum, {});
  const migration::SweepReport report =
      session.run("checking accounts bound to earlier requests", sweeper.settle_bounds());
  print_hazards({reconfig::bound_accounts_hazard(report)});
}

Result<void> draft(const DraftFlags& flags) {
  ZEF_TRY(require_absent(flags.out));
  ZEF_TRY_ASSIGN(const auto& session, flags.network.open_newest());
  const protocol::Network& newest = session->network.newest();
  ZEF_TRY(check_swept(*session, flags.leave_behind));
  ZEF_TRY_ASSIGN(const auto& drafted, draft_next(*session, flags.network, flags.changes));
  const reconfig::EpochProposal proposal{
      .network = newest.id, .round = {}, .next = drafted.next, .approved = {}, .adopted = {}, .carried = std::nullopt};
  settle_bounds(*session);
  print_hazards(reconfig::hazards_of(proposal.next));
  ZEF_TRY(reconfig::write_proposal(flags.out, proposal));
  print_out("proposal for epoch {}, written to {}:\n{}", proposal.next.number.value(), flags.out.string(),
            indented_lines(drafted.changes));
  print_out("next: the operators of {} run 'zef epoch approve {}'\n",
            reconfig::missing_from(proposal.approved, newest.committee), flags.out.string());
  return {};
}

// ---- approve, adopt, announce

// If the proposal does not follow the newest epoch that `known` has, the validators are asked for the missing ones.
Result<reconfig::EpochProposal> read_next_proposal(const std::filesystem::path& file, const NetworkFlags& flags,
                                                   const protocol::Network& known) {
  auto proposal = reconfig::read_proposal(file, known.newest());
  if (proposal || proposal.error().kind != ErrorKind::invalid_input || (flags.dir.empty() && flags.network.empty()))
    return proposal;
  ZEF_TRY_ASSIGN(const auto& session, flags.open_newest());
  ZEF_TRY(copy_epochs(session->network, known));
  return reconfig::read_proposal(file, known.newest());
}

// The proposal, with the votes of all files.
Result<reconfig::EpochProposal> gather(const VoteFlags& flags, const protocol::Network& known) {
  ZEF_TRY_ASSIGN(auto& proposal, read_next_proposal(flags.file, flags.voter, known));
  for (const auto& path : flags.others) {
    ZEF_TRY_ASSIGN(const auto& other, reconfig::read_proposal(path, known.newest()));
    ZEF_TRY(attributed_to(path.string(), proposal.merge(other)));
  }
  return std::move(proposal);
}

Result<void> approve(const VoteFlags& flags) {
  if (const auto id = reconfig::proposal_id_in(flags.file)) return approve_by_id(flags, *id);
  if (flags.leave_behind) return invalid_usage("--leave-behind needs a proposal's ID; for a file, pass it to 'draft'");
  ZEF_TRY_ASSIGN(const auto& ballots, Ballots::open(flags.voter));
  ZEF_TRY_ASSIGN(auto& proposal, gather(flags, ballots.network));
  const protocol::Network& newest = ballots.network.newest();
  if (flags.round) proposal.enter(protocol::Round(*flags.round), newest);
  // What a quorum has approved in an earlier round may be decided already, and nothing else can replace it.
  if (!proposal.carried) ZEF_TRY(reconfig::check_admissible(newest, proposal.next));
  print_out("epoch {} of network {}:\n{}", proposal.next.number.value(), newest.id.hex(),
            review_of(ballots.now(), proposal.next));
  ZEF_TRY(agree(flags.yes));
  ZEF_TRY(ballots.approve(proposal));
  ZEF_TRY(reconfig::write_proposal(flags.file, proposal));
  if (proposal.approval(newest))
    print_out("a quorum has approved the proposal; next: each operator runs 'zef epoch adopt {}'\n",
              flags.file.string());
  else
    print_out("approved; next: send {} to the operators of {}\n", flags.file.string(),
              reconfig::missing_from(proposal.approved, newest.committee));
  return {};
}

// Sends the validators all epochs that the session knows, and a new decision if there is one.
Result<void> announce_to_all(wallet_app::WalletSession& to, const NetworkFlags& flags,
                             const std::optional<protocol::Adoption>& decision) {
  if (decision)
    if (const auto learnt = protocol::learn(to.network, *decision); !learnt)
      return fail(ErrorKind::invalid_input, describe(learnt.error()));
  if (auto kept = client::write_epochs_file(client::epochs_path(flags.files().network), to.network); !kept)
    print_err("warning: {}; clients will fetch the epochs from the validators instead\n", kept.error().message);
  to.learn_epochs();
  const auto silent = to.run("announcing the epoch to the validators", to.quorum->teach_all());
  const protocol::Network& newest = to.network.newest();
  client::Weight acknowledged = 0;
  for (const protocol::ValidatorInfo& member : newest.committee.validators())
    if (std::ranges::count(silent, member.name) == 0)
      acknowledged += member.weight;
    else if (member.weight > 0)
      print_err(
          "{} has not acknowledged the epoch: it is offline, or its release does not support epochs. Clients will send "
          "it the epoch later\n",
          member.name);
  if (!to.knows_newest() || acknowledged < newest.committee.quorum())
    return fail(
        ErrorKind::unavailable,
        fmt::format("no quorum of validators has acknowledged epoch {}: start them, and run 'zef epoch announce'",
                    newest.epoch.value()));
  print_out("the network is in epoch {}\n", newest.epoch.value());
  print_out("keep replaced validators running until 'zef status' shows that they may stop\n");
  return {};
}

// An epoch cannot be undone without a quorum of its own committee.
Result<void> check_ready(const protocol::Network& newest, const protocol::NewEpoch& next) {
  net::Loop loop;
  const auto transport = client::make_transport(loop);
  const auto seats = net::run_flow(loop, reconfig::ask_if_ready(loop, *transport, newest, next));
  for (const reconfig::SeatReadiness& one : seats)
    if (!one.error.empty())
      print_hazards(
          {fmt::format("{} at {} is not ready: it {}", one.seat.validator.name, one.seat.address, one.error)});
  if (reconfig::has_ready_quorum(seats)) return {};
  return fail(
      ErrorKind::unavailable,
      fmt::format("no quorum of epoch {}'s committee is ready, so payments would stop; nothing was signed. Start "
                  "the validators named above, and check with 'zef epoch ready'. If only this machine cannot "
                  "reach them, add --force",
                  next.number.value()));
}

Result<void> adopt_proposal(const VoteFlags& flags) {
  if (const auto id = reconfig::proposal_id_in(flags.file)) return adopt_by_id(flags, *id);
  ZEF_TRY_ASSIGN(const auto& ballots, Ballots::open(flags.voter));
  ZEF_TRY_ASSIGN(auto& proposal, gather(flags, ballots.network));
  const protocol::Network& newest = ballots.network.newest();
  if (!flags.force && proposal.approval(newest) && !proposal.decision(newest))
    ZEF_TRY(check_ready(newest, proposal.next));
  ZEF_TRY(ballots.adopt(proposal));
  ZEF_TRY(reconfig::write_proposal(flags.file, proposal));
  const auto decision = proposal.decision(newest);
  if (!decision) {
    print_out("adopted; next: send {} to the operators of {}\n", flags.file.string(),
              reconfig::missing_from(proposal.adopted, newest.committee));
    return {};
  }
  print_out("epoch {} is decided\n", proposal.next.number.value());
  if (!flags.voter.dir.empty() || !flags.voter.network.empty()) {
    ZEF_TRY_ASSIGN(const auto& session, wallet_app::WalletSession::open_network(flags.voter.files()));
    ZEF_TRY(copy_epochs(ballots.network, session->network));  // earlier epochs may be only in the voter's store
    return announce_to_all(*session, flags.voter, decision);
  }
  print_out("next: run 'zef epoch announce {}' to inform all validators\n", flags.file.string());
  return {};
}

Result<void> announce(const EpochFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, wallet_app::WalletSession::open_network(flags.network.files()));
  if (flags.file.empty()) return announce_to_all(*session, flags.network, std::nullopt);
  ZEF_TRY_ASSIGN(const auto& proposal, read_next_proposal(flags.file, flags.network, session->network));
  const protocol::Network& newest = session->network.newest();
  const auto decision = proposal.decision(newest);
  if (!decision)
    return fail(ErrorKind::refused, fmt::format("the proposal is not decided yet: it has not been adopted by {}",
                                                reconfig::missing_from(proposal.adopted, newest.committee)));
  return announce_to_all(*session, flags.network, decision);
}

// ---- flags

void add_draft(Program& program, CLI::App& group) {
  auto [app, flags] = add_command(program, group, "draft",
                                  "Write a proposal to a file, which then carries the operators' votes", draft);
  app.add_option("--out", flags.out, "Proposal file to create. Operators add their votes to this file")->required();
  app.add_flag("--leave-behind", flags.leave_behind,
               "Draft even though some accounts remain in earlier epochs. Swaps and settlements that lock those "
               "accounts may then never be decided");
  add_change_options(app, flags.changes);
  flags.network.add_to(app);
}

void add_vote_options(CLI::App& app, VoteFlags& flags) {
  app.add_option("proposal", flags.file, "ID of an open proposal, or a proposal file, to which the vote is added")
      ->required();
  app.add_option("--with", flags.others, "Other copies of the proposal whose votes are merged into the file");
  add_voter_options(app, flags.voter);
}

}  // namespace

void add_epoch_commands(Program& program) {
  CLI::App& group = add_group(program.app, "epoch", "Reconfigure the network: change its committee or its fees");
  add_propose_command(program, group);

  auto [approve_app, approving] = add_command(
      program, group, "approve",
      "Show the changes in a proposal and approve it. Given an ID, the validator later adopts it by itself", approve);
  add_vote_options(approve_app, approving);
  approve_app.add_option(
      "--round", approving.round,
      "With a file: vote again in this later round, after a competing proposal has split the votes. All "
      "operators must use the same round number");
  approve_app.add_flag("--yes", approving.yes, "Approve without asking for confirmation");
  add_leave_behind_flag(approve_app, approving.leave_behind);
  add_withdraw_command(program, group);
  add_draft(program, group);

  auto [adopt_app, adopting] = add_command(
      program, group, "adopt",
      "Vote to adopt a proposal that a quorum has approved. A quorum of these votes makes it final", adopt_proposal);
  add_vote_options(adopt_app, adopting);
  adopt_app.add_flag(
      "--force", adopting.force,
      "Vote without checking that the new committee is ready, for a machine that cannot reach its validators. "
      "Required with an ID. Run 'zef epoch ready' elsewhere first");

  auto [announce_app, announced] =
      add_command(program, group, "announce", "Send a decided epoch to all validators", announce);
  announce_app.add_option("file", announced.file,
                          "Proposal file that a quorum has adopted. Default: resend the epochs that are already known");
  announced.network.add_to(announce_app);

  add_ready_command(program, group);
  add_sweep_commands(program, group);
}

}  // namespace zef::cli
