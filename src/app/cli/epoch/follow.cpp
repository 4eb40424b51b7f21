#include "cli/epoch/follow.h"

#include <fmt/core.h>

#include "client/leveller.h"

namespace zef::cli {

using namespace terminal;

namespace {

// As it would be: there the newcomers have their keys.
protocol::Network with_seats(const protocol::Network& newest, const protocol::NewEpoch& next) {
  std::vector<protocol::ValidatorInfo> validators;
  validators.reserve(next.seats.size());
  for (const protocol::Seat& seat : next.seats) validators.push_back(seat.validator);
  protocol::Network proposed = newest;
  proposed.committee = protocol::Committee(std::move(validators));
  return proposed;
}

codec::Json level_as_json(const std::string& name, const client::LevelReport& report) {
  codec::Json left = codec::Json::array();
  for (const auto& one : report.left) left.push_back({{"account", one.account.text()}, {"why", one.why}});
  return {{"name", name}, {"compared", report.compared}, {"brought", report.brought}, {"left", std::move(left)}};
}

void print_level(const std::string& name, const client::LevelReport& report) {
  print_out(fmt::format("{}: {} accounts compared with the committee, {} brought up to date\n", visible(name),
                        grouped(report.compared), grouped(report.brought)));
  for (const auto& one : report.left)
    print_out(fmt::format("  account {} differs: {}\n", one.account.text(), visible(one.why)));
}

}  // namespace

Result<ExitCode> follow_with_newcomers(WalletSession& session, const protocol::NewEpoch& next,
                                       double accounts_per_second, bool json) {
  const protocol::Network& newest = session.network.newest();
  const protocol::Network proposed = with_seats(newest, next);
  protocol::RootCaches caches = protocol::make_caches(proposed.committee, 1024, 1, 0);
  codec::Json newcomers = codec::Json::array();
  bool level = true;
  for (std::size_t place = 0; place < next.seats.size(); ++place) {
    const protocol::Seat& seat = next.seats[place];
    if (seat.validator.weight == 0 || newest.committee.index_of(seat.validator.public_key)) continue;
    ZEF_TRY_ASSIGN(const auto& address, net::parse_public_address(seat.address));
    client::ValidatorConnection newcomer(session.loop, *session.transport, proposed, caches,
                                         protocol::ValidatorIndex(static_cast<std::uint16_t>(place)), address);
    const auto report = session.run("bringing " + visible(seat.validator.name) + " up to date",
                                    client::bring_level(*session.quorum, newcomer, accounts_per_second));
    if (!report) return report_unsigned(report.error(), json);
    level = level && report->left.empty();
    newcomers.push_back(level_as_json(seat.validator.name, *report));
    if (!json) print_level(seat.validator.name, *report);
  }
  if (json)
    print_json({{"epoch", next.number.value()}, {"level", level}, {"newcomers", std::move(newcomers)}});
  else
    print_out(fmt::format("{}next: {}\n", newcomers.empty() ? "nobody is new in this proposal\n" : "",
                          level ? "'zef epoch ready' says whether all are there" : "follow again"));
  return level ? ExitCode::ok : ExitCode::failed;
}

}  // namespace zef::cli
