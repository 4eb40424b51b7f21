#include "cli/epoch/commands.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "cli/epoch/draft.h"
#include "cli/epoch/flags.h"
#include "cli/epoch/follow.h"
#include "cli/epoch/sweep.h"
#include "cli/epoch/votes.h"
#include "cli/wallet/session.h"
#include "client/epochs_file.h"
#include "client/network_file.h"
#include "client/sweeper.h"
#include "protocol/vacant_seats.h"
#include "reconfig/readiness.h"

namespace zef::cli {

using namespace terminal;

namespace {

// ---- draft

struct DraftFlags {
  EpochNetworkFlags network;
  std::filesystem::path out;
  bool leave_behind = false;
  EpochChanges changes;
};

void print_lines(const std::vector<std::string>& lines) {
  for (const std::string& line : lines) print_out(fmt::format("  {}\n", line));
}

// Clients count what accounts received by validators that know the past.
void warn_of_newcomers(const protocol::Network& newest, const protocol::NewEpoch& next) {
  unsigned __int128 staying = 0;
  for (const protocol::Seat& seat : next.seats)
    if (newest.committee.index_of(seat.validator.public_key)) staying += seat.validator.weight;
  if (staying <= newest.committee.faulty_max())
    print_err(
        "warning: so few validators stay that shops of earlier releases may miss payments: upgrade and start them "
        "first, or replace the other validators in a later epoch\n");
}

// Whether the key had weight in an earlier epoch, and has none in the newest.
bool is_retired(const protocol::Network& newest, const protocol::PublicKey& key) {
  const auto votes_in = [&](std::uint64_t epoch) {
    const protocol::Committee& committee = newest.in(protocol::Epoch(epoch)).committee;
    const auto index = committee.index_of(key);
    return index && committee.find(*index)->weight > 0;
  };
  if (votes_in(newest.epoch.value())) return false;
  for (std::uint64_t epoch = 0; epoch < newest.epoch.value(); ++epoch)
    if (votes_in(epoch)) return true;
  return false;
}

void warn_of_seats(const protocol::Network& newest, const protocol::NewEpoch& next) {
  for (const protocol::Seat& seat : next.seats) {
    const protocol::ValidatorInfo& validator = seat.validator;
    if (protocol::earns_without_weight(next, seat))
      print_err(
          fmt::format("warning: {} has no weight, but its account {} would receive a share of every fee; "
                      "'zef epoch draft' of this release gives that share to a member\n",
                      visible(validator.name), validator.reward_account.text()));
    if (validator.weight > 0 && is_retired(newest, validator.public_key))
      print_err(
          fmt::format("warning: {} returns with a retired key. That key may have leaked, and no sweep has "
                      "reached its store since it left: give it a new key and an empty store\n",
                      visible(validator.name)));
  }
}

// A validator may say for ever that it has accounts behind, or nothing: as many of them as may be Byzantine hold up nobody.
Result<void> check_swept(WalletSession& session, bool leave_behind) {
  client::Sweeper sweeper(*session.quorum, {});
  auto counts = session.run("asking who is behind", sweeper.count());
  const protocol::Network& newest = session.network.newest();
  counts.resize(newest.committee.size());  // it may just have come to be
  unsigned __int128 weight = 0;
  std::uint64_t most = 0;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    const protocol::ValidatorInfo& validator = newest.committee.validators()[i];
    if (validator.weight == 0 || counts[i] == 0) continue;
    weight += validator.weight;
    most = std::max(most, counts[i].value_or(0));
    print_err(fmt::format("warning: {} {}\n", visible(validator.name),
                          counts[i] ? fmt::format("has {} accounts in earlier epochs", grouped(*counts[i]))
                                    : "does not say whether it has accounts in earlier epochs"));
  }
  if (weight <= newest.committee.faulty_max() || leave_behind) return {};
  if (most == 0)
    return fail(ErrorKind::unavailable,
                "too few validators say whether all accounts are in the newest epoch: try again");
  return fail(ErrorKind::refused,
              fmt::format("{} accounts are not in epoch {} yet: move them first with 'zef epoch sweep', as what is "
                          "locked there could never be decided. If all that stay wait for owners who never finish a "
                          "payment, go on with --leave-behind",
                          grouped(most), newest.epoch.value()));
}

// Another epoch ends narrowing (E12), and any client may have moved the accounts, so that no sweep seemed necessary.
void settle_bounds(WalletSession& session) {
  client::Sweeper sweeper(*session.quorum, {});
  const client::SweepReport report = session.run("checking accounts that are bound", sweeper.settle_bounds());
  if (const std::size_t count = report.unfinished.size() + report.stuck.size(); count > 0)
    print_err(
        fmt::format("warning: {} accounts are still bound to requests of an earlier epoch, and may be unable to "
                    "pay after the next one begins: 'zef epoch sweep' lists them\n",
                    grouped(count)));
}

Result<ExitCode> draft(const DraftFlags& flags) {
  std::error_code ignored;
  if (std::filesystem::exists(flags.out, ignored))
    return fail(ErrorKind::refused, flags.out.string() + " is there already: name a new file");
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open_newest(flags.network.files()));
  const protocol::Network& newest = session->network.newest();
  ZEF_TRY(check_swept(*session, flags.leave_behind));
  ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(flags.network.files().network, session->network));
  std::vector<std::string> addresses;
  for (const client::Endpoint& endpoint : file.validators) addresses.push_back(endpoint.address);
  const protocol::NewEpoch now = protocol::same_again(newest, addresses);
  reconfig::EpochProposal proposal{
      .network = newest.id, .round = {}, .next = now, .approved = {}, .adopted = {}, .carried = std::nullopt};
  protocol::restore_vacant_shares(newest, proposal.next);
  ZEF_TRY(apply(flags.changes, proposal.next));
  if (const auto good = protocol::check_next(newest, proposal.next); !good)
    return fail(ErrorKind::invalid_input, good.error());
  const auto lines = differences(now, proposal.next);
  if (lines.empty())
    return fail(ErrorKind::invalid_input, "nothing changes: say what, as with --replace or --fees-by (see --help)");
  settle_bounds(*session);
  warn_of_newcomers(newest, proposal.next);
  warn_of_seats(newest, proposal.next);
  ZEF_TRY(reconfig::write_proposal(flags.out, proposal));
  print_out(fmt::format("epoch {}, in {}:\n", proposal.next.number.value(), flags.out.string()));
  print_lines(lines);
  print_out(fmt::format("next: {} approve it with 'zef epoch approve {}'\n",
                        reconfig::missing_from(proposal.approved, newest.committee), flags.out.string()));
  return ExitCode::ok;
}

// ---- approve, adopt, announce

struct VoteFlags {
  VoterFlags voter;
  std::filesystem::path file;
  std::vector<std::filesystem::path> others;
  std::optional<std::uint64_t> round;
  bool yes = false;
};

// The proposal, with the votes of all files.
Result<reconfig::EpochProposal> gather(const VoteFlags& flags, const protocol::Network& newest) {
  auto proposal = reconfig::read_proposal(flags.file, newest);
  if (!proposal) return proposal;
  for (const auto& path : flags.others) {
    ZEF_TRY_ASSIGN(const auto& other, reconfig::read_proposal(path, newest));
    if (auto merged = proposal->merge(other); !merged)
      return fail(merged.error().kind, fmt::format("{}: {}", path.string(), merged.error().message));
  }
  return proposal;
}

Result<void> agree(const VoteFlags& flags) {
  if (flags.yes) return {};
  if (::isatty(STDIN_FILENO) == 0)
    return fail(ErrorKind::invalid_input, "nobody is there to agree: say --yes to approve without a question");
  print_err("Approve this? [y/N] ");
  std::string answer;
  std::getline(std::cin, answer);
  if (answer == "y" || answer == "Y" || answer == "yes") return {};
  return fail(ErrorKind::refused, "nothing was signed");
}

Result<ExitCode> approve(const VoteFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& ballots, Ballots::open(flags.voter));
  const protocol::Network& newest = ballots.network.newest();
  ZEF_TRY_ASSIGN(auto& proposal, gather(flags, newest));
  if (flags.round) proposal.enter(protocol::Round(*flags.round), newest);
  print_out(fmt::format("epoch {} of network {}:\n", proposal.next.number.value(), newest.id.hex()));
  print_lines(differences(ballots.now(), proposal.next));
  warn_of_seats(newest, proposal.next);
  ZEF_TRY(agree(flags));
  ZEF_TRY(ballots.approve(proposal));
  ZEF_TRY(reconfig::write_proposal(flags.file, proposal));
  if (proposal.approval(newest))
    print_out(
        fmt::format("a quorum approves it; next: each adopts it with 'zef epoch adopt {}'\n", flags.file.string()));
  else
    print_out(fmt::format("approved; next: hand {} on to {}\n", flags.file.string(),
                          reconfig::missing_from(proposal.approved, newest.committee)));
  return ExitCode::ok;
}

// Nothing new: what is known is told again.
Result<ExitCode> tell_all(const EpochNetworkFlags& flags, const std::optional<protocol::Adoption>& decision) {
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open_network(flags.files()));
  WalletSession& to = *session;
  if (decision)
    if (const auto learnt = protocol::learn(to.network, *decision); !learnt)
      return fail(ErrorKind::invalid_input, describe(learnt.error()));
  if (auto kept = client::write_epochs_file(client::epochs_path(flags.files().network), to.network); !kept)
    print_err(fmt::format("warning: {}; each program has to ask the validators\n", kept.error().message));
  to.learn_epochs();
  const auto silent = to.run("telling the validators", to.quorum->teach_all());
  print_out(fmt::format("the network is in epoch {}\n", to.network.newest().epoch.value()));
  for (const std::string& name : silent)
    print_err(fmt::format(
        "{} has not taken it: it does not run, or its release knows no epochs. Any client tells it later\n", name));
  print_out("next: 'zef epoch sweep' moves all accounts there; validators that were replaced run until it is done\n");
  return ExitCode::ok;
}

Result<ExitCode> adopt_proposal(const VoteFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& ballots, Ballots::open(flags.voter));
  const protocol::Network& newest = ballots.network.newest();
  ZEF_TRY_ASSIGN(auto& proposal, gather(flags, newest));
  ZEF_TRY(ballots.adopt(proposal));
  ZEF_TRY(reconfig::write_proposal(flags.file, proposal));
  const auto decision = proposal.decision(newest);
  if (!decision) {
    print_out(fmt::format("adopted; next: hand {} on to {}\n", flags.file.string(),
                          reconfig::missing_from(proposal.adopted, newest.committee)));
    return ExitCode::ok;
  }
  print_out(fmt::format("epoch {} is decided\n", proposal.next.number.value()));
  if (!flags.voter.dir.empty() || !flags.voter.network.empty())
    return tell_all({flags.voter.dir, flags.voter.genesis, flags.voter.network}, decision);
  print_out(fmt::format("next: 'zef epoch announce {}' tells all validators\n", flags.file.string()));
  return ExitCode::ok;
}

struct AnnounceFlags {
  EpochNetworkFlags network;
  std::filesystem::path file;
};

Result<ExitCode> announce(const AnnounceFlags& flags) {
  if (flags.file.empty()) return tell_all(flags.network, std::nullopt);
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open_network(flags.network.files()));
  const protocol::Network& newest = session->network.newest();
  ZEF_TRY_ASSIGN(const auto& proposal, reconfig::read_proposal(flags.file, newest));
  const auto decision = proposal.decision(newest);
  if (!decision)
    return fail(ErrorKind::refused, fmt::format("it is not decided yet: wait for {}",
                                                reconfig::missing_from(proposal.adopted, newest.committee)));
  return tell_all(flags.network, decision);
}

// ---- follow, ready

struct ReadyFlags {
  EpochNetworkFlags network;
  std::filesystem::path file;
  double rate = 0;  // of follow
  bool json = false;
};

Result<ExitCode> follow_epochs(const ReadyFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open_newest(flags.network.files()));
  ZEF_TRY_ASSIGN(const auto& proposal, reconfig::read_proposal(flags.file, session->network.newest()));
  return follow_with_newcomers(*session, proposal.next, flags.rate, flags.json);
}

Result<ExitCode> ready(const ReadyFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open_newest(flags.network.files()));
  const protocol::Network& newest = session->network.newest();
  ZEF_TRY_ASSIGN(const auto& proposal, reconfig::read_proposal(flags.file, newest));
  const auto seats = session->run("asking the validators",
                                  reconfig::ask_if_ready(session->loop, *session->transport, newest, proposal.next));
  codec::Json validators = codec::Json::array();
  Table table({{"validator"}, {"address"}, {"has executed", true}, {"is ready"}});
  std::string awaited;
  for (const reconfig::SeatReadiness& one : seats) {
    const std::string& name = one.seat.validator.name;
    if (!one.trouble.empty()) awaited += (awaited.empty() ? "" : ", ") + name;
    table.add({name, visible(one.seat.address), grouped(one.executed),
               one.trouble.empty() ? "yes" : "no: it " + visible(one.trouble)});
    validators.push_back({{"name", name},
                          {"address", one.seat.address},
                          {"ready", one.trouble.empty()},
                          {"trouble", one.trouble},
                          {"executed", one.executed}});
  }
  const std::uint64_t most = std::ranges::max(seats, {}, &reconfig::SeatReadiness::executed).executed;
  const bool some_lag = std::ranges::any_of(seats, [&](const reconfig::SeatReadiness& one) {
    return !newest.committee.index_of(one.seat.validator.public_key) && most - one.executed > most / 10;
  });
  const std::string then =
      some_lag ? "'zef epoch follow' brings newcomers the past, or payments will wait for that; then adopt it"
               : "adopt it with 'zef epoch adopt'";
  if (flags.json)
    print_json({{"epoch", proposal.next.number.value()}, {"ready", awaited.empty()}, {"validators", validators}});
  else
    print_out(fmt::format("{}\nnext: {}\n", table.text(), awaited.empty() ? then : "wait for " + awaited));
  return awaited.empty() ? ExitCode::ok : ExitCode::unavailable;
}

// ---- flags

void add_draft(Program& program, CLI::App& group) {
  const auto flags = std::make_shared<DraftFlags>();
  CLI::App& app = add_command(program, group, "draft", "Proposes the next epoch: what is to change",
                              [flags] { return draft(*flags); });
  EpochChanges& changes = flags->changes;
  app.add_option("--out", flags->out, "The file to make, in which operators then vote")->required();
  app.add_flag("--leave-behind", flags->leave_behind,
               "Although accounts stay in earlier epochs: what is locked into a swap there can never be decided");
  app.add_option(
      "--replace", changes.replace,
      "NAME=KEY[@HOST:PORT]: another key at this validator's place, in hexadecimal digits or a key file's name");
  app.add_option("--add", changes.add, "NAME=KEY@HOST:PORT: one more validator");
  app.add_option("--remove", changes.remove, "NAME: this validator leaves");
  app.add_option("--address", changes.address, "NAME=HOST:PORT: where clients reach it from now on");
  app.add_option("--reward", changes.reward, "NAME=ACCOUNT: the genesis account that gets its fees");
  app.add_option("--rename", changes.rename, "NAME=NEW_NAME");
  app.add_option("--fees-by", changes.fees_by, "All prices by so many percent, rounded up")
      ->check(CLI::Range(-99.0, 10'000.0));
  app.add_option("--fee-base", changes.base, "Of each request, for each validator");
  app.add_option("--fee-per-byte", changes.per_byte, "Of the request");
  app.add_option("--fee-per-remote-effect", changes.per_remote_effect, "For each recipient's account");
  app.add_option("--fee-per-creation", changes.per_creation, "For a new account or instance");
  app.add_option("--fee-per-instance-account", changes.per_instance_account, "For each account of an instance");
  flags->network.add_to(app);
}

CLI::App& add_vote_command(Program& program, CLI::App& group, const std::string& name, const std::string& description,
                           const std::shared_ptr<VoteFlags>& flags, Result<ExitCode> (*run)(const VoteFlags&)) {
  CLI::App& app = add_command(program, group, name, description, [flags, run] { return run(*flags); });
  app.add_option("file", flags->file, "The proposal; the vote is added to it")->required();
  app.add_option("--with", flags->others, "Copies of it that have the votes of others");
  flags->voter.add_to(app);
  return app;
}

}  // namespace

void add_epoch_commands(Program& program) {
  CLI::App& group = add_group(program.app, "epoch", "The committee and the fees of a network, and how they change");
  add_draft(program, group);

  const auto approving = std::make_shared<VoteFlags>();
  CLI::App& approve_app =
      add_vote_command(program, group, "approve", "Shows what would change, and votes for it", approving, approve);
  approve_app.add_option("--round", approving->round,
                         "Votes once more, after another proposal got in the way: all go on with the same number");
  approve_app.add_flag("--yes", approving->yes, "Without a question");
  add_vote_command(program, group, "adopt", "Makes it final, once a quorum has approved", std::make_shared<VoteFlags>(),
                   adopt_proposal);

  const auto announced = std::make_shared<AnnounceFlags>();
  CLI::App& announce_app = add_command(program, group, "announce", "Tells all validators what is decided",
                                       [announced] { return announce(*announced); });
  announce_app.add_option("file", announced->file,
                          "The proposal, adopted by a quorum; without it, what is known is told again");
  announced->network.add_to(announce_app);

  const auto followed = std::make_shared<ReadyFlags>();
  CLI::App& follow_app =
      add_command(program, group, "follow", "Brings the newcomers of a proposal all that has happened",
                  [followed] { return follow_epochs(*followed); });
  follow_app.add_option("file", followed->file, "The proposal, before it is adopted")->required();
  add_rate_option(follow_app, followed->rate);
  followed->network.add_to(follow_app);
  add_json_flag(follow_app, followed->json);

  const auto asked = std::make_shared<ReadyFlags>();
  CLI::App& ready_app = add_command(program, group, "ready", "Whether the validators of a proposal are there",
                                    [asked] { return ready(*asked); });
  ready_app.add_option("file", asked->file, "The proposal, before it is adopted")->required();
  asked->network.add_to(ready_app);
  add_json_flag(ready_app, asked->json);

  add_sweep_commands(program, group);
}

}  // namespace zef::cli
