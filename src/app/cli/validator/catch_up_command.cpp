// `zef validator catch-up`: brings newcomers, or a validator that lags, up to date.
#include "cli/commands.h"
#include "cli/epoch/flags.h"
#include "reconfig/newcomer.h"
#include "reconfig/proposal.h"
#include "setup/catch_up.h"

namespace zef::cli {

using namespace terminal;

namespace {

struct CatchUpFlags : setup::FollowRequest {
  std::filesystem::path file;  // the proposal
  double rate = 0;
  bool json = false;
};

void print_metrics(const migration::Follower::Metrics& metrics, bool json) {
  if (json) return print_json(codec::to_json(metrics));
  print_out(
      "{} books read, {} certificates submitted, {} accounts updated{}\n", grouped(metrics.books),
      grouped(metrics.proofs), grouped(metrics.accounts),
      metrics.waiting == 0 ? "" : fmt::format(", {} waiting for history that is not yet published", metrics.waiting));
}

void print_catch_up(const std::string& name, const migration::CatchUpReport& report) {
  print_out("{}: {} accounts compared with the committee, {} brought up to date\n", visible(name),
            grouped(report.compared), grouped(report.brought));
  for (const auto& one : report.left) print_out("  account {} differs: {}\n", one.account.text(), visible(one.why));
}

Result<ExitCode> catch_up_newcomers(const CatchUpFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, flags.open_newest());
  ZEF_TRY_ASSIGN(const auto& proposal, reconfig::read_proposal(flags.file, session->network.newest()));
  const protocol::NewEpoch& next = proposal.next;
  const protocol::Network& newest = session->network.newest();
  codec::Json newcomers = codec::Json::array();
  bool level = true;
  const setup::PreferredBuckets buckets(*session, flags.from);
  for (std::size_t position = 0; position < next.seats.size(); ++position) {
    const protocol::Seat& seat = next.seats[position];
    if (seat.validator.weight == 0 || newest.committee.is_member(seat.validator.public_key)) continue;
    ZEF_TRY(net::parse_public_address(seat.address));
    const protocol::ValidatorIndex index(static_cast<std::uint16_t>(position));
    const auto report = net::run_flow(
        session->loop,
        reconfig::catch_up(*session->quorum, *session->transport, next, index, buckets.options(flags.rate),
                           setup::progress_line(session->loop, "catching up " + visible(seat.validator.name))));
    if (!report) return wallet_app::report_unsigned(report.error(), flags.json);
    level = level && report->left.empty();
    newcomers.push_back({{"name", seat.validator.name},
                         {"compared", report->compared},
                         {"brought", report->brought},
                         {"left", json_of_left(report->left)}});
    if (!flags.json) print_catch_up(seat.validator.name, *report);
  }
  if (flags.json)
    print_json({{"epoch", next.number.value()}, {"level", level}, {"newcomers", std::move(newcomers)}});
  else
    print_out("{}next: {}\n", newcomers.empty() ? "the proposal adds no new validators\n" : "",
              level ? "run 'zef epoch ready' to check that all validators are ready" : "run this command again");
  return level ? ExitCode::ok : ExitCode::failed;
}

Result<ExitCode> run_catch_up(const CatchUpFlags& flags) {
  if (flags.file.empty() == flags.to.empty()) return invalid_usage("specify either a proposal file or --to");
  if (flags.to.empty()) return catch_up_newcomers(flags);
  return as_exit(setup::follow_books(flags, [&](const migration::Follower::Metrics& total, bool failed) {
    if (!failed || !flags.json) print_metrics(total, flags.json);
  }));
}

}  // namespace

void add_catch_up_command(Program& program, CLI::App& group) {
  auto [app, flags] = add_command(program, group, "catch-up",
                                  "Catch up the new validators of a proposal, or with --to one that lags. History "
                                  "comes from the committee, or from published books",
                                  run_catch_up);
  app.add_option("file", flags.file, "Proposal file that has not been adopted yet");
  add_rate_option(app, flags.rate);
  add_nonempty(app, "--to", flags.to,
               "Validator to catch up: its name, its index, or with --watch the HOST:PORT of one that has not joined "
               "the committee yet");
  add_nonempty(app, "--from", flags.from,
               "Public directory or bucket URL of another validator to read from. Without --watch, the committee "
               "supplies the rest");
  app.add_option("--dir", flags.dir, "Directory of a local network, which supplies --genesis, --network and --from");
  app.add_option("--genesis", flags.genesis, "Genesis file of the network");
  app.add_option("--network", flags.network, "Path of network.json, which lists the validators' addresses");
  app.add_flag("--watch", flags.watch, "Keep following new publications until interrupted");
  add_ranged(app, "--every", flags.every, 1, 86400, "With --watch: seconds between checks for new publications");
  add_json_flag(app, flags.json);
  for (const char* flag : {"--dir", "--genesis", "--network"}) app.get_option(flag)->check(not_empty());
  app.get_option("--rate")->needs("file");
  for (const char* flag : {"--watch", "--every"}) app.get_option(flag)->needs("--to");
}

}  // namespace zef::cli
