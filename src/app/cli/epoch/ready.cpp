// `zef epoch ready`: checks that the validators of a proposal can vote.
#include <fmt/format.h>

#include <algorithm>

#include "cli/commands.h"
#include "cli/epoch/flags.h"
#include "reconfig/newcomer.h"
#include "reconfig/proposal.h"
#include "reconfig/readiness.h"

namespace zef::cli {

using namespace terminal;

namespace {

Result<ExitCode> ready(const EpochFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, flags.network.open_newest());
  const protocol::Network& newest = session->network.newest();
  ZEF_TRY_ASSIGN(const auto& proposal, reconfig::read_proposal(flags.file, newest));
  const auto seats = session->run("querying the validators",
                                  reconfig::ask_if_ready(session->loop, *session->transport, newest, proposal.next));
  codec::Json validators = codec::Json::array();
  TextTable table({{"validator"}, {"address"}, {"executed", true}, {"ready"}});
  std::vector<std::string> awaited;
  for (const reconfig::SeatReadiness& one : seats) {
    const std::string& name = one.seat.validator.name;
    if (!one.error.empty()) awaited.push_back(name);
    table.add({name, visible(one.seat.address), grouped(one.executed),
               one.error.empty() ? "yes" : "no: " + visible(one.error)});
    validators.push_back({{"name", name},
                          {"address", one.seat.address},
                          {"ready", one.error.empty()},
                          {"trouble", one.error},
                          {"executed", one.executed},
                          // Every validator supports them.
                          {"shared_accounts", one.error.empty() ? codec::Json(true) : codec::Json()}});
  }
  const std::uint64_t most = std::ranges::max(seats, {}, &reconfig::SeatReadiness::executed).executed;
  const bool some_lag = std::ranges::any_of(seats, [&](const reconfig::SeatReadiness& one) {
    return !newest.committee.is_member(one.seat.validator.public_key) && most - one.executed > most / 10;
  });
  const std::string then = some_lag
                               ? "run 'zef validator catch-up' so that payments do not wait for the new validators to "
                                 "catch up, then adopt the proposal"
                               : "adopt the proposal with 'zef epoch adopt'";
  if (flags.json)
    print_json({{"epoch", proposal.next.number.value()}, {"ready", awaited.empty()}, {"validators", validators}});
  else
    print_out("{}\nnext: {}\n", table.text(),
              awaited.empty() ? then : fmt::format("wait for {}", fmt::join(awaited, ", ")));
  return awaited.empty() ? ExitCode::ok : ExitCode::unavailable;
}

}  // namespace

void add_ready_command(Program& program, CLI::App& group) {
  auto [ready_app, asked] = add_command(
      program, group, "ready", "Check that every validator in a proposal is reachable and correctly set up", ready);
  ready_app.add_option("file", asked.file, "Proposal file that has not been adopted yet")->required();
  asked.network.add_to(ready_app);
  add_json_flag(ready_app, asked.json);
}

}  // namespace zef::cli
