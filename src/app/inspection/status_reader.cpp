#include "inspection/status_reader.h"

#include <algorithm>
#include <limits>
#include <map>

#include "base/concurrent.h"
#include "base/parallel.h"
#include "controller/lease_health.h"
#include "daemon/anchor_setup.h"
#include "daemon/destructive_rules.h"
#include "daemon/single_note.h"
#include "daemon/store_location.h"
#include "health/redactor.h"
#include "ledger/anchor/rollback.h"
#include "ledger/identity/formats.h"
#include "ledger/identity/store_id.h"
#include "ledger/objects/parallel.h"
#include "net/flow.h"
#include "net/memory_network.h"
#include "store/errors.h"
#include "store/open_store.h"

namespace zef::inspection {

using namespace terminal;

namespace {

constexpr Duration rate_time = std::chrono::seconds(1);  // between the two reports that rates are made of
constexpr Duration quick_survey_time_max = std::chrono::seconds(2);
constexpr Duration quick_test_lasts = std::chrono::seconds(5);
constexpr Duration map_lasts = std::chrono::minutes(1);  // for a live view, since a read costs 17 GETs

std::unexpected<Error> explained(Error error) {
  error.message = health::diagnose_store_error(error, health::Cause::store_unreachable).message;
  return std::unexpected(std::move(error));
}

bool no_worker_responds(const health::Observation& seen) {
  return std::ranges::count(seen.workers, "", &health::WorkerSeen::silence) == 0;
}

// Whether a worker has shards in memory, from which it can repair the store.
bool holds_state(const health::Observation& seen) {
  return seen.unserved() < seen.shards && !(seen.single && seen.single->resting);
}

enum class Owners { none, single, workers };

// The head of a `zef validator`'s worker has an address inside its process. A damaged head has no address.
Owners owners_of(const ledger::MapSnapshot& map) {
  Owners owners = Owners::none;
  for (const ledger::WorkerHead& head : map.workers) {
    if (head.internal_address.empty()) continue;
    if (!head.internal_address.starts_with(net::MemoryNetwork::inside_host)) return Owners::workers;
    owners = Owners::single;
  }
  return owners;
}

// The metrics addresses at which a `zef validator` may listen: those of the last start, the last wake, and the last wake
// that has not ended. Clocks only put the likeliest first. An empty address is that of a process without metrics.
std::vector<std::string> single_addresses(const costs::Registry& known, const std::optional<daemon::SingleNote>& note) {
  std::multimap<WallTime, std::string, std::greater<>> by_time;
  for (const bool or_ended : {true, false}) {
    const auto wake = std::ranges::find_if(known.processes, [or_ended](const costs::ProcessInfo& process) {
      return process.role == costs::single_role && (or_ended || !process.ended);
    });
    if (wake != known.processes.end())
      by_time.emplace(wake->began, wake->facts.contains("metrics") ? wake->facts.at("metrics") : "");
  }
  if (note) by_time.emplace(note->started, note->metrics);
  std::vector<std::string> addresses;
  for (const auto& [time, address] : by_time)
    if (std::ranges::count(addresses, address) == 0) addresses.push_back(address);
  return addresses;
}

// The registry has a `zef validator` only while it is awake.
void list_single_process(const std::string& metrics, std::vector<costs::ProcessInfo>& processes) {
  if (metrics.empty()) return;
  for (const costs::ProcessInfo& process : processes)
    if (process.facts.contains("metrics") && process.facts.at("metrics") == metrics) return;
  costs::ProcessInfo resting{};
  resting.role = "validator";
  resting.name = "w0";
  resting.facts["metrics"] = metrics;
  processes.push_back(std::move(resting));
}

bool has_open_consent(const StatusView& view) {
  const auto own = std::ranges::find(view.seen.peers, true, &health::PeerSeen::own);
  return own != view.seen.peers.end() && std::ranges::any_of(view.proposals, [&](const ProposalStatus& it) {
           return std::ranges::count(it.consents, own->name) > 0;
         });
}

}  // namespace

Result<std::unique_ptr<FleetAccess>> open_reachable(const FleetFlags& flags, FleetAccess::Tls tls) {
  auto opened = FleetAccess::open(flags, tls);
  if (!opened) return explained(opened.error());
  FleetAccess& access = **opened;
  if (std::string missing = access.store->missing_directory(); !missing.empty())
    return fail(ErrorKind::not_found, std::move(missing));
  if (const auto reached = run_flow(access.loop, access.store->reach()); !reached) return explained(reached.error());
  ZEF_TRY_ASSIGN(const bool initialised, run_flow(access.loop, ledger::is_initialised(access.store->store())));
  if (!initialised)
    return fail(ErrorKind::refused, health::Redactor().text(access.title) +
                                        " is not an initialised store: check --store, including its bucket and prefix");
  return opened;
}

StatusReader::StatusReader(FleetAccess& access, NetworkAccess* network, const InspectionFlags& flags)
    : access_(access),
      store_(access.store->store()),
      map_(access.loop, store_),
      network_(network),
      url_(flags.url),
      anchor_url_(flags.anchor),
      accepts_rollback_risk_(flags.accept_rollback_risk),
      known_conflicts_(flags.known_conflicts) {
  if (!anchor_url_.empty()) anchor_ = store::ServerStore::open(access.loop, access.rng, anchor_url_);
  if (access.internal) workers_.emplace(access.loop, *access.internal);
  if (network_ != nullptr) network_->list_proposals();
}

// The owners of the shards decide the mode, because fencing orders them and no clock does. A process that owns nothing
// yet, such as a `zef validator` before its first wake, counts only if it responds and the other mode does not.
Task<Result<void>> StatusReader::read_processes(StatusView& view) {
  ZEF_CO_TRY_ASSIGN(const auto& known, co_await costs::read_registry(store_));
  view.processes.clear();
  for (const costs::ProcessInfo& process : known.processes)
    if (costs::seems_alive(process, access_.loop.wall_now())) view.processes.push_back(process);
  ZEF_CO_TRY_ASSIGN(const auto& note, co_await daemon::read_single_note(store_));
  const std::vector<std::string> addresses = single_addresses(known, note);
  if (url_.empty() && access_.loop.now() >= map_due_) {
    (void)co_await map_.read();  // an unreadable map names no owner; the workers and the doctor report the damage
    map_due_ = access_.loop.now() + map_lasts;
  }
  const Owners owners = owners_of(map_.snapshot());
  const bool undecided = url_.empty() && !view.seen.single;
  if (undecided && owners != Owners::single) {
    if (addresses.empty()) co_return Result<void>{};
    if (co_await any_worker_reports()) co_return Result<void>{};
  }
  ZEF_CO_TRY_SET(store_mark_, co_await daemon::store_mark(store_));
  if (url_.empty())
    co_await find_single_process(addresses, owners == Owners::workers ? Mark::required : Mark::optional, view);
  else
    view.seen.single = co_await ask_single_process(access_.loop, url_, store_mark_, Port::external);
  if (view.seen.single->responds()) {
    if (!url_.empty() && !addresses.empty()) list_single_process(addresses.front(), view.processes);
    co_return Result<void>{};
  }
  // Finding workers reads the head of every past wake, so it is skipped unless one may run.
  const bool may_have_workers = std::ranges::any_of(
      known.processes, [](const costs::ProcessInfo& process) { return process.role == "worker" && !process.ended; });
  bool is_fleet = owners == Owners::workers;
  if (undecided && owners == Owners::single && may_have_workers) is_fleet = co_await any_worker_reports();
  if (undecided && is_fleet) view.seen.single.reset();
  co_return Result<void>{};
}

Task<bool> StatusReader::any_worker_reports() {
  if (!workers_) co_return false;
  const MonotonicTime asked = access_.loop.now();
  const auto refreshed = co_await access_.fleet->refresh();
  co_return refreshed&& std::ranges::any_of(access_.fleet->members(), [asked](const controller::FleetMember& member) {
    return member.report && member.heard >= asked;
  });
}

// Takes the first address that responds, or else reports the silence of the first. `mark` applies to the first: another
// process may listen at an older address by now.
Task<> StatusReader::find_single_process(const std::vector<std::string>& addresses, Mark mark, StatusView& view) {
  view.seen.single.emplace().worker.silence =
      "it has no metrics address, so its state is unknown without --url or --network";
  for (const std::string& address : addresses) {
    if (address.empty()) continue;
    const bool first = address == addresses.front();
    const health::SingleSeen seen = co_await ask_single_process(access_.loop, "http://" + address, store_mark_,
                                                                Port::metrics, first ? mark : Mark::required);
    if (first || seen.responds()) view.seen.single = seen;
    if (seen.responds()) co_return list_single_process(address, view.processes);
  }
}

Task<> StatusReader::read_peers(Depth depth, StatusView& view) {
  if (network_ == nullptr) co_return;
  client::SurveyEconomy economy;
  if (depth == Depth::quick) economy = {.signature_lasts = quick_test_lasts, .hosted_lasts = std::chrono::minutes(5)};
  const Duration time_max = depth == Depth::quick ? quick_survey_time_max : survey_time_max;
  const bool url_is_silent = !url_.empty() && view.seen.single && !view.seen.single->responds();
  economy.awaits_starts = depth != Depth::quick && !url_is_silent;  // which has had its time
  economy.own = network_->own_seat();
  // If its address is closed, a query reveals the cause.
  if (depth != Depth::doctor && view.seen.upgraded && view.seen.single && view.seen.single->resting) {
    const bool open = co_await network_->reaches_own_address(time_max, store_mark_);
    if (open) economy.resting = network_->own_seat();
    economy.awaits_starts &= open;
  }
  co_await network_->probe(time_max, economy, view);
  co_await network_->add_own_votes(store_, view);
}

Task<Result<void>> StatusReader::read_workers(Depth depth, StatusView& view) {
  const bool has_workers = !view.seen.single;
  if (has_workers && workers_) ZEF_CO_TRY(co_await access_.fleet->refresh());
  co_await sleep_for(access_.loop, rate_time);
  if (has_workers && workers_) {
    ZEF_CO_TRY(co_await access_.fleet->refresh());
    const auto fresh = std::chrono::duration_cast<std::chrono::milliseconds>(quick_test_lasts);
    co_await workers_->probe(*access_.fleet,
                             {.fresh_ms = depth == Depth::quick ? static_cast<std::uint64_t>(fresh.count()) : 0}, view);
  } else if (has_workers) {
    ZEF_CO_TRY_ASSIGN(const auto& map, co_await ledger::read_map(access_.loop, store_));
    view.seen.orphans = protocol::shard_count;
    view.seen.started = !map.workers.empty();
  }
  co_return Result<void>{};
}

Task<Result<void>> StatusReader::read_lease(Depth depth, StatusView& view) {
  if (view.seen.single) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& lease, co_await controller::read_lease_health(access_.loop, store_));
  view.seen.lease = {.holder = lease.holder,
                     .takeovers = lease.takeovers,
                     .flapping = lease.flapping(),
                     .heals = lease.heals,
                     .outdated = lease.outdated};
  if (depth != Depth::doctor || lease.holder.empty() || lease.flapping()) co_return Result<void>{};
  // A store that takes no writes would hold the request for as long as its outage lasts.
  if (const auto responds =
          co_await controller::lease_holder_responds(access_.loop, access_.rng, access_.store->without_retries()))
    view.seen.lease.responds = *responds;
  co_return Result<void>{};
}

// The survey has woken a single process that had never registered: its entry follows within moments.
Task<Result<void>> StatusReader::find_woken_process(StatusView& view) {
  constexpr int tries_max = 4;
  const bool served =
      std::ranges::any_of(view.seen.peers, [](const health::PeerSeen& peer) { return peer.own && peer.error.empty(); });
  if (view.seen.single || !served || !no_worker_responds(view.seen)) co_return Result<void>{};
  for (int i = 0; i < tries_max && !view.seen.single; ++i) {
    if (i > 0) co_await sleep_for(access_.loop, std::chrono::milliseconds(500));
    ZEF_CO_TRY(co_await read_processes(view));
  }
  if (view.seen.single) {
    view.members.clear();
    view.seen.workers.clear();
    view.seen.orphans = 0;
    view.seen.started = true;
  }
  co_return Result<void>{};
}

// Workers know whether the record is about their key. The store is consulted when none of them can be asked.
Task<Result<void>> StatusReader::read_lost_votes(StatusView& view) {
  const bool awake = view.seen.single && view.seen.single->worker.serves() && !view.seen.single->resting;
  if (awake || !no_worker_responds(view.seen) || (network_ != nullptr && !network_->own_seat()))
    co_return Result<void>{};
  const auto records = co_await store_.list("lost-votes", "", 1);
  if (!records) co_return std::unexpected(store::to_error(records.error()));
  view.seen.lost_votes = !records->empty();
  co_return Result<void>{};
}

// Only the store knows whether it is enrolled, and only --anchor where.
Task<Result<void>> StatusReader::read_rollback_risk(StatusView& view) {
  if (accepts_rollback_risk_) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await ledger::read_owners_or_marker(access_.store->without_companion()));
  const bool enrolled = owners.value.is_marker();
  if (!enrolled || !anchor_url_.empty())
    view.seen.rollback_risk = daemon::rollback_risk(enrolled ? anchor_url_ : "", access_.store->url());
  if (!view.seen.rollback_risk.empty() || !anchor_ || !*anchor_) co_return Result<void>{};
  const auto apart = co_await daemon::check_buckets_differ(access_.loop, access_.rng, *access_.store, **anchor_);
  if (!apart && apart.error().kind == ErrorKind::refused) view.seen.rollback_risk = apart.error().message;
  co_return Result<void>{};
}

// What a server checks at its start. A process that is idle or rests would notice it only with its next vote.
Task<std::optional<health::Finding>> StatusReader::find_anchor_fault() {
  using enum health::Cause;
  constexpr Duration time_max = std::chrono::seconds(10);
  if (!anchor_) co_return health::failure(anchor_unusable, "the anchor: " + anchor_.error().message);
  if (!*anchor_ || access_.loop.now() < anchor_due_) co_return std::nullopt;
  ledger::ExternalAnchor joined(store_, (*anchor_)->store());
  const ledger::AnchorPair pair{access_.loop, store_, (*anchor_)->store(), daemon::canonical_url(access_.store->url())};
  std::optional<Result<void>> enrolled, current;
  TaskScope scope;
  co_await spawn_and_wait(access_.loop, scope, ledger::await_into(ledger::check_enrolment(pair), enrolled), time_max);
  if (!enrolled) co_return health::failure(anchor_unusable, "the anchor does not respond");
  if (!*enrolled)
    co_return health::failure(anchor_unusable, with_context("the anchor", enrolled->error()).error().message);
  co_await spawn_and_wait(access_.loop, scope,
                          ledger::await_into(ledger::check_not_rolled_back(access_.loop, joined), current), time_max);
  if (!current)
    co_return health::failure(store_unreachable, "the store and its anchor respond too slowly to compare them");
  if (!*current)
    co_return health::diagnose_store_error(
        current->error(), current->error().kind == ErrorKind::refused ? store_foreign : store_unreachable);
  anchor_due_ = access_.loop.now() + map_lasts;
  co_return std::nullopt;
}

Task<> StatusReader::read_bucket_rules(StatusView& view) {
  constexpr Duration time_max = std::chrono::seconds(5);
  if (destructive_rules_) {
    view.seen.destructive_rules = *destructive_rules_;
    co_return;
  }
  store::ServerStore* anchor = anchor_ && store::is_remote_store(anchor_url_) ? anchor_->get() : nullptr;
  for (const auto& [name, bucket] : {std::pair("the store", access_.store.get()), {"the anchor", anchor}}) {
    if (bucket == nullptr) continue;
    const store::BucketHazards hazards = co_await daemon::hazards_within(access_.loop, *bucket, time_max);
    for (const auto& [harm, what] : hazards) {
      const std::string line = fmt::format("{}: {}", name, what);
      if (harm == store::BucketHazard::Harm::loss) view.seen.destructive_rules.push_back(line);
      if (harm == store::BucketHazard::Harm::unread) view.seen.unread_rules = line;
    }
  }
  if (view.seen.unread_rules.empty()) destructive_rules_ = view.seen.destructive_rules;
}

Task<Result<StatusView>> StatusReader::read(Depth depth) {
  StatusView view{.title = health::Redactor().text(access_.title), .seen = {.shards = protocol::shard_count}};
  if (!leak_) leak_ = co_await access_.store->leak();
  view.seen.leak = *leak_;
  if (depth != Depth::doctor) co_await read_bucket_rules(view);  // the doctor reports all rules itself
  view.seen.known_conflicts = known_conflicts_;
  ZEF_CO_TRY_SET(view.store_format, co_await ledger::check_format(access_.loop, store_));
  view.seen.upgraded = view.store_format == ledger::store_format;
  ZEF_CO_TRY(co_await read_rollback_risk(view));
  if (network_ != nullptr) ZEF_CO_TRY(co_await network_->follow(store_));
  ZEF_CO_TRY(co_await read_processes(view));
  Concurrent workers(access_.loop, read_workers(depth, view)), lease(access_.loop, read_lease(depth, view));
  Concurrent anchor_fault(access_.loop, find_anchor_fault());
  co_await read_peers(depth, view);
  const Result<void> lease_read = co_await lease.result();
  ZEF_CO_TRY(co_await workers.result());
  ZEF_CO_TRY(lease_read);
  // The first request has started the process's tests, and the survey may have woken it.
  if (depth != Depth::quick && view.seen.single && view.seen.single->responds())
    ZEF_CO_TRY(co_await read_processes(view));
  ZEF_CO_TRY(co_await find_woken_process(view));
  if (!view.seen.single && !workers_ && view.seen.started)
    co_return invalid_usage(
        "the workers of this validator cannot be reached without their certificates: specify --tls");
  ZEF_CO_TRY(co_await read_lost_votes(view));
  if (view.seen.rollback_risk.empty()) view.seen.anchor_fault = co_await anchor_fault.result();
  if (auto& fault = view.seen.anchor_fault;
      fault && fault->cause == health::Cause::store_foreign && holds_state(view.seen))
    fault->cause = health::Cause::store_damaged;
  if (view.seen.single) ZEF_CO_TRY_SET(view.seen.own_conflicts, co_await daemon::read_noted_conflicts(store_));
  ZEF_CO_TRY_ASSIGN(const auto& healer, co_await migration::read_healer_status(store_));
  show_healer(healer ? &*healer : nullptr, access_.loop.wall_now(), view);
  const protocol::Epoch swept = healer ? healer->sweep.swept : protocol::first_epoch;
  view.seen.needs_healer =
      has_open_consent(view) || (swept < view.epoch && !view.seen.awaits_seat && view.seen.retired.empty());
  if (network_ != nullptr)
    co_await network_->probe_previous_committee(depth == Depth::quick ? quick_survey_time_max : survey_time_max, view);
  co_return view;
}

ControllerView::ControllerView(const Parts& parts) : parts_(parts), workers_(parts.loop, parts.internal) {
  view_.seen.known_conflicts = parts.known_conflicts;
  scope_.spawn(watch_workers());
  if (parts_.network != nullptr) parts_.network->list_proposals();
  if (parts_.network != nullptr)
    committee_.emplace(parts.loop, parts.store, *parts.network, view_)
        .watch_always({parts.loop, parts.rng, parts.internal, parts.fleet, parts.status, parts.healing});
}

Task<> ControllerView::watch_workers() {
  constexpr Duration period = std::chrono::seconds(1);
  for (;; co_await sleep_for(parts_.loop, period)) {
    const controller::ControllerStatus& status = parts_.status;
    co_await workers_.probe(
        parts_.fleet, {.fresh_ms = std::numeric_limits<std::uint64_t>::max(), .from_leader = status.leads}, view_);
    view_.seen.lease = {.holder = status.leader,
                        .takeovers = status.lease_takeovers,
                        .flapping = status.lease_takeovers >= controller::lease_flapping_from,
                        .responds = true};  // otherwise this controller would take the lease
  }
}

}  // namespace zef::inspection
