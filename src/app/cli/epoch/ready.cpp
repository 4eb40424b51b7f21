// `zef epoch ready`: checks that the validators of a proposal can vote.
#include <fmt/format.h>

#include <algorithm>

#include "cli/commands.h"
#include "cli/epoch/flags.h"
#include "reconfig/open_proposals.h"
#include "reconfig/readiness.h"

namespace zef::cli {

using namespace terminal;

namespace {

Result<protocol::NewEpoch> proposed_epoch(const std::filesystem::path& argument, wallet_app::WalletSession& session) {
  const auto id = reconfig::proposal_id_in(argument);
  if (!id) {
    ZEF_TRY_ASSIGN(auto& proposal, reconfig::read_proposal(argument, session.network.newest()));
    return std::move(proposal.next);
  }
  const auto reports = session.run("querying the proposals", client::ask_reports(*session.quorum, /*fresh=*/false));
  ZEF_TRY_ASSIGN(auto& open, reconfig::find_proposal(reconfig::open_proposals(session.network.newest(), reports), *id));
  return std::move(open.votes.next);
}

Result<ExitCode> ready(const EpochFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, flags.network.open_newest());
  const protocol::Network& newest = session->network.newest();
  ZEF_TRY_ASSIGN(const auto& next, proposed_epoch(flags.file, *session));
  const auto seats =
      session->run("querying the validators", reconfig::ask_if_ready(session->loop, *session->transport, newest, next));
  codec::Json validators = codec::Json::array();
  TextTable table({{"validator"}, {"address"}, {"executed", true}, {"ready"}});
  std::vector<std::string> awaited;
  for (const reconfig::SeatReadiness& one : seats) {
    const std::string& name = one.seat.validator.name;
    if (!one.error.empty()) awaited.push_back(name);
    table.add({name, visible(one.seat.address), grouped(one.executed),
               !one.error.empty()         ? "no: " + visible(one.error)
               : one.is_new && !one.level ? "yes, but it is still catching up"
                                          : "yes"});
    validators.push_back({{"name", name},
                          {"address", one.seat.address},
                          {"ready", one.error.empty()},
                          {"trouble", one.error},
                          {"executed", one.executed},
                          {"level", one.is_new ? codec::Json(one.level) : codec::Json()},
                          // Every validator supports them.
                          {"shared_accounts", one.error.empty() ? codec::Json(true) : codec::Json()}});
  }
  const bool some_lag = std::ranges::any_of(seats, [](const auto& one) { return one.is_new && !one.level; });
  const std::string then =
      reconfig::proposal_id_in(flags.file) ? "the validators adopt the proposal by themselves: see 'zef status'"
      : some_lag ? "let the new validators catch up, so that payments do not wait for them, then adopt the proposal"
                 : "adopt the proposal with 'zef epoch adopt'";
  if (flags.json)
    print_json({{"epoch", next.number.value()}, {"ready", awaited.empty()}, {"validators", validators}});
  else
    print_out("{}\nnext: {}\n", table.text(),
              awaited.empty() ? then : fmt::format("wait for {}", fmt::join(awaited, ", ")));
  return awaited.empty() ? ExitCode::ok : ExitCode::unavailable;
}

}  // namespace

void add_ready_command(Program& program, CLI::App& group) {
  auto [ready_app, asked] = add_command(
      program, group, "ready", "Check that every validator in a proposal is reachable and correctly set up", ready);
  ready_app.add_option("proposal", asked.file, "ID or file of a proposal that has not been adopted yet")->required();
  asked.network.add_to(ready_app);
  add_json_flag(ready_app, asked.json);
}

}  // namespace zef::cli
