// `zef validator catch-up`: brings newcomers, or a validator that lags, up to date. A running healer does the same.
#include "cli/commands.h"
#include "cli/epoch/flags.h"
#include "client/connection/endpoints.h"
#include "net/flow.h"
#include "reconfig/proposal.h"
#include "setup/catch_up.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace terminal;

namespace {

struct CatchUpFlags : setup::NetworkFlags {
  std::filesystem::path file;  // the proposal
  std::vector<std::string> from;
  std::string to;
  bool watch = false;
  std::uint64_t every = 60;  // seconds
  double rate = 0;
  bool json = false;
};

Result<ExitCode> catch_up_newcomers(const CatchUpFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, flags.open_newest());
  ZEF_TRY_ASSIGN(const auto& proposal, reconfig::read_proposal(flags.file, session->network.newest()));
  const protocol::NewEpoch& next = proposal.next;
  const protocol::Network& newest = session->network.newest();
  codec::Json newcomers = codec::Json::array();
  for (std::size_t position = 0; position < next.seats.size(); ++position) {
    const protocol::Seat& seat = next.seats[position];
    if (seat.validator.weight == 0 || newest.committee.is_member(seat.validator.public_key)) continue;
    ZEF_TRY(net::parse_public_address(seat.address));
    const std::string name = visible(seat.validator.name);
    setup::CatchUp catch_up(*session, protocol::ValidatorIndex(static_cast<std::uint16_t>(position)), seat,
                            {flags.from, flags.rate, "catching up " + name});
    ZEF_TRY_ASSIGN(const auto& totals, net::run_flow(session->loop, catch_up.run()));
    newcomers.push_back({{"name", seat.validator.name},
                         {"compared", totals.accounts},
                         {"brought", catch_up.accounts_advanced()},
                         {"left", codec::Json::array()}});
    if (!flags.json)
      print_out("{}: {} accounts compared with the committee, {} brought up to date\n", name, grouped(totals.accounts),
                grouped(catch_up.accounts_advanced()));
  }
  if (flags.json)
    print_json({{"epoch", next.number.value()}, {"level", true}, {"newcomers", std::move(newcomers)}});
  else
    print_out("{}next: run 'zef epoch ready' to check that all validators are ready\n",
              newcomers.empty() ? "the proposal adds no new validators\n" : "");
  return ExitCode::ok;
}

struct CatchUpTarget {
  protocol::ValidatorIndex index;
  protocol::Seat seat;
};

// --to has the name or index of a validator, or the address of a newcomer.
Result<CatchUpTarget> find_target(const protocol::NewEpoch& epoch, const CatchUpFlags& flags) {
  auto index = client::find_validator(epoch, flags.to);
  if (const auto number = parse_integer<std::uint16_t>(flags.to); !index && number && *number < epoch.seats.size())
    index = protocol::ValidatorIndex(*number);
  if (index) {
    const protocol::Seat& seat = epoch.seats[index->value()];
    if (seat.validator.weight > 0) return CatchUpTarget{*index, seat};
    return invalid_usage(
        "--to {}: this validator has left the committee; if it is to join again, use its HOST:PORT or URL",
        visible(flags.to));
  }
  if (!net::parse_public_address(flags.to) || !flags.to.contains(':'))
    return invalid_usage("--to: no such validator ({}); use a name, an index below {}, HOST:PORT or a URL",
                         visible(index.error().message), epoch.seats.size());
  if (!flags.watch)
    return invalid_usage(
        "only its key shows that a newcomer is level: pass the proposal file instead of --to. Until there is one, "
        "--watch keeps sending it the history");
  return CatchUpTarget{protocol::ValidatorIndex(0), {{.name = flags.to}, flags.to}};
}

// In a local network, the default is what the other validators publish.
std::vector<std::string> buckets_for(const CatchUpFlags& flags, protocol::ValidatorIndex target) {
  std::vector<std::string> urls = flags.from;
  if (flags.dir.empty() || !urls.empty()) return urls;
  std::error_code error;
  for (std::size_t i = 0; std::filesystem::is_directory(flags.dir / fmt::format("validator-{}", i), error); ++i)
    if (const auto its = flags.dir / fmt::format("validator-{}", i) / "public";
        i != target.value() && std::filesystem::is_directory(its, error))
      urls.push_back(its.string());
  return urls;
}

void print_catch_up(const setup::CatchUp& catch_up, bool json) {
  const migration::LagMetrics& done = catch_up.metrics();
  if (json)
    return print_json({{"books", catch_up.books_read()},
                       {"proofs", done.uploads.proofs},
                       {"accounts", catch_up.accounts_advanced()},
                       {"waiting", done.skipped}});
  print_out("{} books read, {} certificates submitted, {} accounts updated{}\n", grouped(catch_up.books_read()),
            grouped(done.uploads.proofs), grouped(catch_up.accounts_advanced()),
            done.skipped == 0 ? "" : fmt::format(", {} skipped that a quorum has not executed", done.skipped));
}

Result<void> catch_up_one(const CatchUpFlags& flags) {
  if (flags.dir.empty() && (flags.genesis.empty() || flags.network.empty()))
    return invalid_usage("specify --dir, or both --genesis and --network");
  ZEF_TRY_ASSIGN(const auto& session, flags.open_newest());
  ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(flags.files().network, session->network));
  ZEF_TRY_ASSIGN(const auto& target, find_target(client::current_seats(session->network, file), flags));
  setup::CatchUp catch_up(*session, target.index, target.seat, {buckets_for(flags, target.index)});
  if (!flags.watch) {
    Result<void> done;
    if (const auto totals = net::run_flow(session->loop, catch_up.run()); !totals)
      done = std::unexpected(totals.error());
    if (done && catch_up.bucket_error() && !flags.from.empty()) done = std::unexpected(*catch_up.bucket_error());
    if (done || !flags.json) print_catch_up(catch_up, flags.json);
    return done;
  }
  StopSignals stop(session->loop);
  do {
    const auto done = run_unless_stopped(session->loop, stop, catch_up.run());
    if (done && !*done) print_err("warning: {}\n", visible(done->error().message));
    print_catch_up(catch_up, flags.json);
  } while (!net::run_flow(session->loop, stop.asked().wait_for(std::chrono::seconds(flags.every))));
  return {};
}

Result<ExitCode> run_catch_up(const CatchUpFlags& flags) {
  if (flags.file.empty() == flags.to.empty()) return invalid_usage("specify either a proposal file or --to");
  return flags.to.empty() ? catch_up_newcomers(flags) : as_exit(catch_up_one(flags));
}

}  // namespace

void add_catch_up_command(Program& program, CLI::App& group) {
  auto [app, flags] = add_command(
      program, group, "catch-up",
      "Send new or lagging validators the history that they lack. Name a proposal's file for its new validators, or "
      "one validator with --to. Only a validator that runs without a controller or --network needs this",
      run_catch_up);
  app.add_option("file", flags.file, "Proposal file that has not been adopted yet");
  add_rate_option(app, flags.rate);
  add_nonempty(app, "--to", flags.to,
               "Validator to catch up: its name, its index, or with --watch the HOST:PORT of one that has not joined "
               "the committee yet");
  add_nonempty(app, "--from", flags.from,
               "Public directory or bucket URL of another validator to read from. The committee supplies the rest");
  app.add_option("--dir", flags.dir, "Directory of a local network, which supplies --genesis, --network and --from");
  app.add_option("--genesis", flags.genesis, "Genesis file of the network");
  app.add_option("--network", flags.network, "Path of network.json, which lists the validators' addresses");
  app.add_flag("--watch", flags.watch, "Repeat the catch-up until interrupted");
  add_ranged(app, "--every", flags.every, 1, 86400, "With --watch: seconds between catch-ups");
  add_json_flag(app, flags.json);
  for (const char* flag : {"--dir", "--genesis", "--network"}) app.get_option(flag)->check(not_empty());
  app.get_option("--rate")->needs("file");
  for (const char* flag : {"--watch", "--every"}) app.get_option(flag)->needs("--to");
}

}  // namespace zef::cli
