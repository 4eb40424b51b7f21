#include "inspection/committee_watch.h"

#include <algorithm>

#include "base/log.h"
#include "client/connection/endpoints.h"
#include "net/http_address.h"
#include "store/errors.h"

namespace zef::inspection {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr Duration probe_period = seconds(10);
constexpr Duration short_period = seconds(1);
constexpr Duration follow_period = minutes(1);
constexpr Duration follow_period_while_failing = seconds(5);
constexpr client::SurveyEconomy frugal{.signature_lasts = minutes(1), .hosted_lasts = hours(1), .awaits_starts = true};
constexpr Duration probing_time_max = minutes(1);  // after a client's last query
// Reads may come from a client of this validator alone, for which the hosted ones are not awake.
constexpr Duration hosted_lasts_after_reads = minutes(15);

bool fails(const health::PeerSeen& peer) { return !peer.error.empty(); }

// A validator that the survey has spared may be asleep.
migration::Reach reach_after(const client::CommitteeStatus& survey) {
  return std::ranges::any_of(survey.validators, &client::ValidatorStatus::spared) ? migration::Reach::unhosted
                                                                                  : migration::Reach::all;
}

}  // namespace

void CommitteeWatch::watch_always(const ControllerParts& parts) {
  scope_.spawn(probe_always());
  if (!parts.flags.off) scope_.spawn(heal_while_leading(parts));
}

void CommitteeWatch::watch_for(daemon::SingleValidator& validator, HealerHost& healer, const protocol::PublicKey& key) {
  scope_.spawn(probe_while_used(validator, healer));
  scope_.spawn(heal_at_start(validator, healer, key));
}

std::vector<ledger::peer::WorkerFault> CommitteeWatch::faults() const {
  if (view_.seen.retired.empty()) return {};
  return {{ledger::peer::cause::retired, view_.seen.retired}};
}

Task<> CommitteeWatch::follow_store(Duration lasts) {
  if (followed_ && executor_.now() - *followed_ < lasts) co_return;
  if (const auto followed = co_await network_.follow(store_); !followed && !store::is_store_outage(followed.error()))
    log::warning("monitor", "cannot determine the current committee: {}", followed.error().message);
  followed_ = executor_.now();
}

// After a key replacement, only the store may know where the committee is now.
Task<> CommitteeWatch::probe(client::SurveyEconomy economy, bool may_use_store) {
  if (may_use_store) co_await follow_store(follow_period);
  co_await network_.probe(survey_time_max, economy, view_);
  if (!may_use_store || std::ranges::none_of(view_.seen.peers, fails)) co_return;
  const protocol::Epoch probed = network_.epoch();
  co_await follow_store(follow_period_while_failing);
  if (network_.epoch() != probed) co_await network_.probe(survey_time_max, economy, view_);
}

Task<> CommitteeWatch::probe_always() {
  for (std::uint64_t executed = 0;;) {
    co_await probe(frugal, /*may_use_store=*/true);
    wanted_ = std::max(wanted_, std::optional(reach_after(*view_.network)));
    // Payments go to all validators, so the hosted ones are awake.
    if (const auto seat = network_.own_seat(); seat && *seat < view_.network->validators.size())
      if (const auto& own = view_.network->validators[*seat].totals;
          own && std::exchange(executed, own->executed) != own->executed)
        wanted_ = migration::Reach::all;
    surveyed_.set();
    const bool own_fails = std::ranges::any_of(view_.seen.peers, [](const auto& it) { return it.own && fails(it); });
    co_await sleep_for(executor_,
                       view_.seen.quorum && !own_fails ? probe_period : short_period);  // as at a network's start
  }
}

Task<> CommitteeWatch::heal_while_leading(ControllerParts parts) {
  for (;; co_await surveyed_.wait_for(short_period)) {
    surveyed_.reset();
    if (!parts.status.leads) {
      leading_.reset();
      inner_.reset();
    } else if (!leading_) {
      inner_.emplace(parts.loop, parts.rng, store_, parts.internal, parts.fleet);
      leading_.emplace(HealerHost::Parts{parts.loop, parts.rng, store_, network_, parts.flags, inner_->access()});
    }
    if (leading_ && !leading_->is_running()) wanted_ = migration::Reach::all;
    if (leading_ && wanted_) co_await leading_->probe_soon(*std::exchange(wanted_, std::nullopt));
    show_healer(leading_ ? leading_->status() : nullptr, executor_.wall_now(), view_);
  }
}

Task<> CommitteeWatch::save_healer() {
  scope_.clear();
  if (!leading_) co_return;
  leading_->stop();
  co_await leading_->save();
}

// If a platform starts this process at a query, a probe at each start would have the validators start each other in turn.
Task<> CommitteeWatch::heal_at_start(daemon::SingleValidator& validator, HealerHost& healer, protocol::PublicKey key) {
  const auto is_hosted = [&] {
    return std::ranges::any_of(client::current_seats(network_.network(), network_.file()).seats,
                               [&](const protocol::Seat& seat) {
                                 return seat.validator.public_key == key && net::is_http(client::address_of(seat));
                               });
  };
  if (healer.is_off() || is_hosted()) co_return;
  co_await follow_store(follow_period);
  if (!is_hosted()) co_await healer.probe_soon(migration::Reach::all);
  validator.go_quiet();
}

// Once the clients have left, it probes only the validators that failed, until they recover.
Task<> CommitteeWatch::probe_while_used(daemon::SingleValidator& validator, HealerHost& healer) {
  const Duration idle_time = validator.idle_time();
  const Duration probing_time =
      idle_time > Duration::zero() ? std::min(idle_time / 2, probing_time_max) : probing_time_max;
  daemon::SingleValidator::Activity known, looked_at;
  MonotonicTime busy_until = MonotonicTime::min(), next_probe = MonotonicTime::min();
  bool settled = true;  // the last look queried only failed validators, and none is left
  for (;; co_await sleep_for(executor_, short_period)) {
    if (settled && validator.activity() == known) co_await validator.until_awake();
    const bool used = std::exchange(known, validator.activity()) != known;
    if (used) busy_until = executor_.now() + probing_time;
    // A query is followed by a look even if the validator rests before the period ends.
    const bool busy = used || executor_.now() < busy_until;
    const bool due = executor_.now() >= next_probe || (used && probing_time < probe_period);
    if (!due || (!busy && settled)) continue;
    // Probing its own address would only keep a faulty process awake.
    const bool faulty = !view_.seen.retired.empty() || std::ranges::any_of(validator.faults(), health::stops_payments,
                                                                           &ledger::peer::WorkerFault::cause);
    if (!busy && faulty && known == looked_at) continue;
    client::SurveyEconomy economy = frugal;
    economy.keeps_counts = true;
    economy.hosted_lasts = known.votes != looked_at.votes ? Duration::zero() : hosted_lasts_after_reads;
    economy.signature_lasts = probing_time / 2;
    economy.only_failed = !busy;
    // A client may have brought a new epoch. Otherwise the store of a resting validator gets no request.
    const bool served = std::exchange(looked_at, known) != known;
    if (served) followed_.reset();
    co_await probe(economy, /*may_use_store=*/served || validator.worker() != nullptr);
    if (busy) co_await healer.probe_soon(reach_after(*view_.network));
    validator.go_quiet();
    settled = !busy && std::ranges::none_of(view_.seen.peers, fails);
    next_probe = settled ? executor_.now() : executor_.now() + probe_period;
  }
}

}  // namespace zef::inspection
