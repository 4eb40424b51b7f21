#include "reconfig/adopter.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/log.h"
#include "base/unix_time.h"
#include "client/connection/endpoints.h"
#include "net/http_address.h"
#include "reconfig/readiness.h"

namespace zef::reconfig {

using Step = migration::Healer::Step;

Step Adopter::close() {
  followed_.reset();
  awaited_.clear();
  vote_fails_ = false;
  return Step::done;
}

bool Adopter::has_hosted_members(const protocol::NewEpoch& next) const {
  for (std::size_t i = 0; i < parts_.quorum.size(); ++i)
    if (net::is_http(parts_.quorum.validator(i).address())) return true;
  return std::ranges::any_of(client::addresses_of(next), [](const net::Address& at) { return net::is_http(at); });
}

Task<Step> Adopter::step(migration::Reach reach) {
  const auto own = co_await client::ask_report(parts_.own, parts_.quorum.network(), /*fresh=*/false);
  if (!own) co_return Step::waiting;
  const auto& consent = own->report.consent;
  if (!consent || to_unix_ms(parts_.quorum.executor().wall_now()) >= consent->expires_ms) co_return close();
  const bool is_new = std::exchange(followed_, consent->what) != consent->what;
  const bool is_prompted = std::exchange(prompted_ms_, own->prompted_ms) != own->prompted_ms && own->prompted_ms != 0;
  const bool has_news = is_new || is_prompted;
  if (!has_news && reach == migration::Reach::unhosted && has_hosted_members(consent->what.next))
    co_return Step::waiting;
  std::string awaited = co_await advance(own->report);
  if (awaited.empty()) co_return close();
  if (awaited != awaited_) log::info("healer", "proposal {} waits for {}", id_of(consent->what).hex(), awaited);
  awaited_ = std::move(awaited);
  co_return has_news ? Step::advanced : Step::waiting;
}

// Returns what the consent waits for; nothing once the epoch is decided.
Task<std::string> Adopter::advance(protocol::ValidatorReport own) {
  vote_fails_ = false;
  client::QuorumDriver& quorum = parts_.quorum;
  const protocol::Approve what = own.consent->what;
  client::Reports reports = co_await client::ask_reports(quorum, /*fresh=*/false);
  const auto knows_more = [&](const auto& report) { return report && report->epoch > quorum.network().epoch; };
  if (own.epoch > quorum.network().epoch || std::ranges::any_of(reports, knows_more))
    (void)co_await quorum.learn_epochs(quorum.options().query_time_max);
  const protocol::Network& newest = quorum.network();
  if (newest.epoch >= what.next.number) co_return co_await announce();
  const auto seat = newest.committee.index_of(parts_.own.info().public_key);
  if (newest.epoch != own.epoch || !seat || reports.size() != newest.committee.size())
    co_return fmt::format("the members to confirm epoch {}", own.epoch.value());
  reports[seat->value()] = own;  // its public address may be unreachable from here

  auto open = open_proposals(newest, reports);
  const auto votes = [&]() -> EpochProposal {
    const auto found = find_proposal(open, id_of(what));
    return found ? found->votes : EpochProposal{newest.id, what.round, what.next, {}, {}, std::nullopt};
  };
  const auto decision = [&]() -> std::optional<protocol::Adoption> {  // the others may have adopted another proposal
    for (const OpenProposal& proposal : open)
      if (auto decided = proposal.votes.decision(newest)) return decided;
    return std::nullopt;
  };
  if (!own.consent->adopted && !decision()) {
    auto approval = votes().approval(newest);
    if (!approval) co_return "more approvals, from " + missing_from(votes().approved, newest.committee);
    if (std::string obstacle = co_await obstacle_to(own); !obstacle.empty()) co_return obstacle;
    if (const auto adopted = co_await parts_.adopt(std::move(*approval)); !adopted) {
      vote_fails_ = adopted.error().kind == ErrorKind::refused;
      co_return "this validator's vote, which fails: " + adopted.error().message;
    }
    log::info("healer", "adopted proposal {} for epoch {}", id_of(what).hex(), what.next.number.value());
    auto mine = co_await client::ask_report(parts_.own, newest, /*fresh=*/true);
    reports = co_await client::ask_reports(quorum.in(newest.epoch), /*fresh=*/true);
    if (mine) reports[seat->value()] = std::move(mine->report);
    open = open_proposals(newest, reports);
  }
  const auto decided = decision();
  if (!decided) co_return "more adoptions, by " + missing_from(votes().adopted, newest.committee);
  if (const auto learnt = protocol::learn(newest, *decided); !learnt)
    co_return "a valid decision: " + describe(learnt.error());
  log::info("healer", "epoch {} is decided", what.next.number.value());
  quorum.follow_epochs();
  co_return co_await announce();
}

// Only now does it contact the proposal's addresses, which its operator has seen and a quorum has approved.
Task<std::string> Adopter::obstacle_to(protocol::ValidatorReport own) {
  if (awaits_sweep(own)) co_return fmt::format("this validator's sweep of epoch {}", own.epoch.value());
  const protocol::Network& newest = parts_.quorum.network();
  const auto seats = co_await ask_if_ready(parts_.quorum.executor(), parts_.transport, newest, own.consent->what.next);
  const bool has_quorum = has_ready_quorum(seats);  // only that quorum could undo the epoch
  const bool has_new_key = std::ranges::any_of(seats, &SeatReadiness::is_new);
  const std::uint64_t wanted = has_new_key ? co_await count_for_new_keys() : 0;
  std::vector<std::string> awaited;
  for (const SeatReadiness& one : seats) {
    const std::string& name = one.seat.validator.name;
    if (!one.error.empty() && (one.is_new || !has_quorum))
      awaited.push_back(fmt::format("{} at {}, which {}", name, one.seat.address, one.error));
    else if (one.is_new && (!one.level || one.executed < wanted))
      awaited.push_back(fmt::format("the new key of {} to catch up", name));
  }
  co_return fmt::format("{}", fmt::join(awaited, "; "));
}

// A new key may have been level days ago. The query for its readiness restarts its passes, and under load it trails by
// their period, so it must reach a count that is a little old.
Task<std::uint64_t> Adopter::count_for_new_keys() {
  constexpr Duration count_lasts = std::chrono::minutes(5);
  constexpr std::uint64_t missing_max = 1000;  // members differ, and so few take a second to repair
  Executor& executor = parts_.quorum.executor();
  if (!counted_ || executor.now() - counted_->first > count_lasts) {
    const auto totals = co_await parts_.own.totals(parts_.quorum.options().query_time_max);
    if (!totals) co_return std::numeric_limits<std::uint64_t>::max();
    counted_.emplace(executor.now(), totals->executed);
  }
  co_return counted_->second - std::min(counted_->second, missing_max);
}

// Members that miss this learn the epoch from their probes.
Task<std::string> Adopter::announce() {
  (void)co_await parts_.quorum.teach_all();
  (void)co_await client::ask_reports(parts_.quorum, /*fresh=*/true);
  parts_.own.knows_at_most(protocol::first_epoch);
  if (!co_await parts_.quorum.teach(parts_.own)) co_return "this validator to store the decision";
  (void)co_await client::ask_report(parts_.own, parts_.quorum.network(), /*fresh=*/true);
  co_return "";
}

}  // namespace zef::reconfig
