#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>

#include "cli/admin/fee_check.h"
#include "cli/commands.h"
#include "cli/epoch/flags.h"
#include "client/connection/endpoints.h"
#include "client/connection/transport.h"
#include "client/epochs_file.h"
#include "client/network_file.h"
#include "daemon/anchor_setup.h"
#include "migration/sweeper.h"
#include "net/flow.h"
#include "protocol/vacant_seats.h"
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

void print_lines(const std::vector<std::string>& lines) {
  for (const std::string& line : lines) print_out("  {}\n", visible(line));
}

void print_hazards(const std::vector<std::string>& lines) {
  for (const std::string& line : lines)
    if (!line.empty()) print_err("warning: {}\n", visible(line));
}

Result<void> check_rewards(wallet_app::WalletSession& session, const reconfig::EpochChanges& changes,
                           const protocol::NewEpoch& now, const protocol::NewEpoch& next,
                           const std::vector<reconfig::ValidatorDescriptor>& descriptors) {
  for (std::size_t index = 0; index < next.seats.size(); ++index) {
    if (!reconfig::reward_needs_review(now, next, index)) continue;
    protocol::Seat seat = next.seats[index];
    const bool is_named = changes.names_reward_of(seat.validator.name) ||
                          (index < now.seats.size() && changes.names_reward_of(now.seats[index].validator.name));
    if (index < now.seats.size()) seat.validator.name = now.seats[index].validator.name;  // by which --reward knows it
    const protocol::Uid& account = seat.validator.reward_account;
    const auto state = session.run("querying account " + account.text(), session.quorum->query_account(account));
    if (!state)
      return with_context("cannot check the reward account " + account.text(), client::as_error(state.error()));
    const auto described =
        std::ranges::find(descriptors, seat.validator.public_key, &reconfig::ValidatorDescriptor::public_key);
    ZEF_TRY(reconfig::check_reward(session.network.newest(), seat, state->closed ? std::nullopt : state->owner,
                                   described == descriptors.end() ? nullptr : &*described, is_named));
  }
  return {};
}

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
  ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(flags.network.files().network, session->network));
  const protocol::NewEpoch now = client::current_seats(newest, file);
  reconfig::EpochProposal proposal{
      .network = newest.id, .round = {}, .next = now, .approved = {}, .adopted = {}, .carried = std::nullopt};
  protocol::restore_vacant_shares(newest, proposal.next);
  ZEF_TRY_ASSIGN(const auto& descriptors,
                 reconfig::apply(flags.changes, session->genesis, public_key_from, proposal.next));
  if (const auto good = protocol::check_next(newest, proposal.next); !good)
    return fail(ErrorKind::invalid_input, good.error());
  const auto lines = reconfig::differences(now, proposal.next);
  if (lines.empty() && flags.changes.fees_by != 0)
    return invalid_usage("the proposal changes nothing: --fees-by {} changes no fee by a whole unit",
                         flags.changes.fees_by);
  if (lines.empty())
    return invalid_usage("the proposal changes nothing: specify a change, such as --replace or --fees-by (see --help)");
  ZEF_TRY(reconfig::check_admissible(newest, proposal.next));
  ZEF_TRY(check_rewards(*session, flags.changes, now, proposal.next, descriptors));
  settle_bounds(*session);
  print_hazards(reconfig::hazards_of(proposal.next));
  ZEF_TRY(reconfig::write_proposal(flags.out, proposal));
  print_out("proposal for epoch {}, written to {}:\n", proposal.next.number.value(), flags.out.string());
  print_lines(lines);
  print_out("next: the operators of {} run 'zef epoch approve {}'\n",
            reconfig::missing_from(proposal.approved, newest.committee), flags.out.string());
  return {};
}

// ---- approve, adopt, announce

struct VoteFlags {
  VoterFlags voter;
  std::filesystem::path file;
  std::vector<std::filesystem::path> others;
  std::optional<std::uint64_t> round;
  bool yes = false;
  bool force = false;
};

Result<void> copy_epochs(const protocol::Network& from, const protocol::Network& to) {
  for (const protocol::Adoption& decision : from.epochs->decisions())
    if (const auto learnt = protocol::learn(to, decision); !learnt)
      return fail(ErrorKind::invalid_input, describe(learnt.error()));
  return {};
}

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

Result<void> agree(const VoteFlags& flags) {
  if (flags.yes) return {};
  if (::isatty(STDIN_FILENO) == 0)
    return invalid_usage("cannot ask for confirmation because stdin is not a terminal: add --yes to approve");
  if (wallet_app::confirm("Approve this proposal?", "approve")) return {};
  return fail(ErrorKind::refused, "not approved; nothing was signed");
}

Result<void> approve(const VoteFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& ballots, Ballots::open(flags.voter));
  ZEF_TRY_ASSIGN(auto& proposal, gather(flags, ballots.network));
  const protocol::Network& newest = ballots.network.newest();
  if (flags.round) proposal.enter(protocol::Round(*flags.round), newest);
  // What a quorum has approved in an earlier round may be decided already, and nothing else can replace it.
  if (!proposal.carried) ZEF_TRY(reconfig::check_admissible(newest, proposal.next));
  print_out("epoch {} of network {}:\n", proposal.next.number.value(), newest.id.hex());
  const auto lines = reconfig::differences(ballots.now(), proposal.next);
  print_lines(lines);
  if (lines.empty()) print_err("warning: the proposal changes nothing, yet every account would have to migrate\n");
  print_hazards(reconfig::hazards_of(proposal.next));
  ZEF_TRY(agree(flags));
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
  print_out(
      "next: run 'zef epoch sweep' to migrate all accounts; keep replaced validators running until the sweep is "
      "complete\n");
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
  auto [app, flags] = add_command(
      program, group, "draft", "Write a proposal for the next epoch, with changes to the committee or the fees", draft);
  reconfig::EpochChanges& changes = flags.changes;
  app.add_option("--out", flags.out, "Proposal file to create. Operators add their votes to this file")->required();
  app.add_flag("--leave-behind", flags.leave_behind,
               "Draft even though some accounts remain in earlier epochs. Swaps and settlements that lock those "
               "accounts can then never be decided");
  app.add_option("--replace", changes.replace,
                 "Give a validator's seat a new key and optionally a new address, as NAME=KEY[@HOST:PORT]. The key is "
                 "64 hexadecimal digits or a key file. NAME=FILE or FILE takes the name, key and address from a "
                 "descriptor of 'zef validator init'");
  app.add_option("--add", changes.add,
                 "Add a validator, as NAME=KEY@HOST:PORT or as the descriptor file of 'zef validator init'. Needs "
                 "--reward for the same name, unless the descriptor's reward key owns a genesis account");
  app.add_option("--remove", changes.remove, "Remove the validator with this name from the committee");
  app.add_option("--address", changes.address, "Change a validator's public address, as NAME=HOST:PORT or NAME=URL");
  app.add_option("--reward", changes.reward,
                 "Set the genesis account that receives a validator's fees, as NAME=ACCOUNT. Required for a new key if "
                 "a signing key owns the seat's account, or the descriptor's reward key does not");
  app.add_option("--rename", changes.rename, "Rename a validator, as NAME=NEW_NAME");
  add_ranged(
      app, "--fees-by", changes.fees_by, -99.0, 10'000.0,
      "Change all fees by this percentage. The base fee makes up for rounding, so that a payment's fee changes by "
      "this percentage to the nearest unit. A --fee flag overrides the result for its fee. 0: no change");
  add_fee_options(app, changes, changes.min_credit);
  flags.network.add_to(app);
}

void add_vote_options(CLI::App& app, VoteFlags& flags) {
  app.add_option("file", flags.file, "Proposal file, to which the vote is added")->required();
  app.add_option("--with", flags.others, "Other copies of the proposal whose votes are merged into the file");
  VoterFlags& voter = flags.voter;
  app.add_option("--dir", voter.dir, "Directory of a local network. All of its validators vote");
  app.add_option("--genesis", voter.genesis, "Genesis file of the network");
  app.add_option(
      "--network", voter.network,
      "Path of network.json, which lists the validators' addresses. If given, a decided epoch is announced to them");
  app.add_option("--store", voter.store, "URL of the object store of the validator that votes");
  voter.guard.add_pin_to(app);
  daemon::add_anchor_option(app, voter.anchor);
  daemon::add_rollback_risk_flag(app, voter.accept_rollback_risk);
  voter.key.add_to(app);
  app.add_option("--signer", voter.signer.address,
                 "Address of the 'zef signer' that signs the vote, as HOST:PORT. An alternative to --key");
  app.add_option("--approver-key", voter.signer.approver_key,
                 "With --signer: encrypted key file of the operator, which 'zef signer --approver' must list");
  app.add_option("--tls", voter.signer.tls,
                 "With --signer: directory with the validator's ca.pem, NAME.pem and NAME.key");
  app.add_option("--tls-name", voter.signer.tls_name, "With --signer: NAME of the certificate in the --tls directory");
}

}  // namespace

void add_epoch_commands(Program& program) {
  CLI::App& group = add_group(program.app, "epoch", "Reconfigure the network: change its committee or its fees");
  add_draft(program, group);

  auto [approve_app, approving] =
      add_command(program, group, "approve", "Show the changes in a proposal and vote to approve it", approve);
  add_vote_options(approve_app, approving);
  approve_app.add_option("--round", approving.round,
                         "Vote again in this later round, after a competing proposal has split the votes. All "
                         "operators must use the same round number");
  approve_app.add_flag("--yes", approving.yes, "Approve without asking for confirmation");
  auto [adopt_app, adopting] = add_command(
      program, group, "adopt",
      "Vote to adopt a proposal that a quorum has approved. A quorum of these votes makes it final", adopt_proposal);
  add_vote_options(adopt_app, adopting);
  adopt_app.add_flag(
      "--force", adopting.force,
      "Vote without checking that a quorum of the new committee is ready, for a machine that cannot reach "
      "the validators. Run 'zef epoch ready' elsewhere first");

  auto [announce_app, announced] =
      add_command(program, group, "announce", "Send a decided epoch to all validators", announce);
  announce_app.add_option("file", announced.file,
                          "Proposal file that a quorum has adopted. Default: resend the epochs that are already known");
  announced.network.add_to(announce_app);

  add_ready_command(program, group);
  add_sweep_commands(program, group);
}

}  // namespace zef::cli
