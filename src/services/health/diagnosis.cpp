#include "health/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/text.h"
#include "store/advice.h"

namespace zef::health {
namespace {

using std::chrono::days;
using std::chrono::minutes;
using std::chrono::seconds;

// The first three are also the thresholds of the alerts in deploy/monitoring/rules.yml.
constexpr Duration certificate_notice = days(14);
constexpr Duration credentials_notice = minutes(3);
constexpr std::uint64_t behind_max = 100;
constexpr Duration leader_silence_max = seconds(45);  // a controller may need 30 s to find a new worker
constexpr Duration skew_noticed = seconds(10);
constexpr Duration skew_max = minutes(10);  // stores refuse signed requests from about 15 minutes
constexpr std::size_t names_max = 4;        // in one message
constexpr std::size_t faults_max = 16;      // in one response

// Workers of earlier zef releases name this page in another directory.
constexpr std::string_view lost_store_page = "/lost-store.md";
static_assert(store::advice::lost_store.ends_with(lost_store_page));

template <class Unit>
std::int64_t in(Duration time) {
  return std::chrono::duration_cast<Unit>(time).count();
}

std::string listed(const std::vector<std::string>& names) {
  if (names.size() <= names_max) return fmt::format("{}", fmt::join(names, ", "));
  return fmt::format("{} and {} more", fmt::join(names.begin(), names.begin() + names_max, ", "),
                     names.size() - names_max);
}

Finding failure_if(bool fails, Cause cause, std::string message) {
  return fails ? failure(cause, std::move(message)) : warning(cause, std::move(message));
}

Finding finding_of(const std::string& who, const ReportedFault& fault) {
  const std::string detail = fault.detail.empty()
                                 ? fmt::format("it reports the fault '{}'; its log has the details", fault.cause)
                                 : fault.detail;
  const std::string line = fmt::format("{}: {}", who, detail);
  if (fault.cause == "signer")
    return failure(Cause::signer_unavailable,
                   fmt::format("{} cannot sign, because the signer or key is unavailable: {}", who, detail));
  // The fault comes from another process, and the released message has only the one cause "store" for an archived
  // object, an unusable anchor, a rollback and an outage. Only the text distinguishes them (store/advice.h).
  if (fault.cause == "object_refused" || (fault.cause == "store" && detail.contains(store::advice::archived)))
    return failure(Cause::store_refuses_object, line);
  if (fault.cause == "store" && detail.starts_with(store::advice::of_anchor))
    return failure(Cause::anchor_unusable, line);
  if (fault.cause == "store" && detail.contains(lost_store_page)) return failure(Cause::store_foreign, line);
  if (fault.cause == "store") return failure(Cause::store_refuses_writes, line);
  if (fault.cause == "damage") return failure(Cause::store_damaged, line);
  if (fault.cause == "retired") return failure(Cause::key_retired, line);
  if (fault.cause == "lost_votes")
    return failure(Cause::lost_votes, fmt::format("{} stopped voting because of lost votes: {}", who, detail));
  if (fault.cause == "publication")
    return warning(Cause::publication_failed, fmt::format("{} cannot publish: {}", who, detail));
  return failure(Cause::worker_fault, line);
}

// One finding for each cause, however many workers share it.
void diagnose_faults(const std::vector<WorkerSeen>& workers, Findings& found) {
  std::map<std::string, std::pair<const ReportedFault*, std::vector<std::string>>> by_cause;
  std::vector<std::string> signing;
  for (const WorkerSeen& worker : workers) {
    if (worker.tested && worker.fault("signer") == nullptr) signing.push_back(worker.name);
    for (const ReportedFault& fault : worker.faults)
      by_cause.try_emplace(fault.cause, &fault, std::vector<std::string>()).first->second.second.push_back(worker.name);
  }
  for (const auto& [cause, shared] : by_cause) found.push_back(finding_of(listed(shared.second), *shared.first));
  if (!signing.empty())
    found.push_back(passed(Check::signature, fmt::format("{} signed a test message", listed(signing))));
}

void diagnose_workers(const Observation& seen, Purpose purpose, Findings& found) {
  const std::string unavailable = fmt::format("{} of {} shards are unavailable", seen.unserved(), seen.shards);
  if (!seen.started)
    return found.push_back(failure_if(purpose == Purpose::status, Cause::not_started,
                                      unavailable + ": no worker has started on this store yet"));
  const auto refused = std::ranges::find_if(seen.workers, &WorkerSeen::tls_failed);
  const auto responding = std::ranges::count(seen.workers, "", &WorkerSeen::silence);
  if (refused != seen.workers.end() && responding == 0)
    return found.push_back(failure(
        Cause::tls_mismatch,
        fmt::format("the certificates in --tls do not match those of worker {}, so the workers' state is unknown: {}",
                    refused->name, refused->silence)));
  std::vector<std::string> down;
  std::string why;
  for (const WorkerSeen& worker : seen.workers) {
    if (worker.silence.empty()) continue;
    if (worker.shards == 0) {
      found.push_back(warning(Cause::worker_silent,
                              fmt::format("{} owns no shards and does not respond: {}", worker.name, worker.silence)));
      continue;
    }
    if (down.empty()) why = worker.silence;
    down.push_back(worker.name);
  }
  if (!down.empty())
    found.push_back(failure(Cause::shards_unserved,
                            fmt::format("{}: {}no response from {}: {}", unavailable,
                                        responding == 0 ? "the validator is down, with " : "", listed(down), why)));
  else if (seen.orphans > 0)
    found.push_back(
        failure(Cause::shards_unserved,
                unavailable + (responding == 0 ? ": the validator is down, as no worker is running"
                                               : fmt::format(": {} are not owned by a running worker", seen.orphans))));
  else
    found.push_back(passed(Check::workers, fmt::format("every shard has a running worker ({} in all)", responding)));
}

bool lags_by_more_than(const Observation& seen, std::uint64_t requests) {
  return std::ranges::any_of(seen.peers, [requests](const PeerSeen& it) { return it.own && it.behind > requests; });
}

void diagnose_lease(const Observation& seen, Purpose purpose, Findings& found) {
  const LeaseSeen& lease = seen.lease;
  if (lease.flapping)
    return found.push_back(
        failure(Cause::lease_flapping,
                fmt::format("the controller lease is flapping: it expired and was taken over {} times in 5 minutes",
                            lease.takeovers)));
  if (!seen.started) return found.push_back(skipped(Check::lease, "the validator has not started yet"));
  const std::string effect = seen.pool ? "a pool cannot replace a crashed worker without one"
                                       : "failover, autoscaling and healing have stopped";
  const bool is_needed = seen.pool || seen.needs_healer || lags_by_more_than(seen, behind_max);
  if (lease.holder.empty())
    return found.push_back(failure_if(is_needed, Cause::no_controller, "no controller holds the lease: " + effect));
  if (lease.outdated && seen.upgraded)  // it also keeps every standby from leading
    return found.push_back(failure(
        Cause::no_controller,
        fmt::format("the controller in the lease ({}) is of an earlier release, and cannot read the shard map: {}",
                    lease.holder, effect)));
  // A leader that was killed leaves its name in the lease.
  std::optional<Duration> silent;
  for (const WorkerSeen& worker : seen.workers)
    if (worker.leader_silent) silent = std::min(silent.value_or(Duration::max()), *worker.leader_silent);
  if (lease.responds.value_or(!silent || *silent < leader_silence_max))
    return found.push_back(passed(Check::lease, fmt::format("{} leads", lease.holder)));
  found.push_back(
      failure_if(is_needed || purpose == Purpose::doctor, Cause::no_controller,
                 fmt::format("the controller in the lease ({}) shows no sign of life: {}", lease.holder, effect)));
}

void diagnose_clocks(const std::vector<WorkerSeen>& workers, Purpose purpose, Findings& found) {
  const WorkerSeen* worst = nullptr;
  for (const WorkerSeen& worker : workers)
    if (worker.clock_ahead && (worst == nullptr || abs(*worker.clock_ahead) > abs(*worst->clock_ahead)))
      worst = &worker;
  if (worst == nullptr) return;
  const Duration ahead = *worst->clock_ahead;
  if (abs(ahead) < skew_noticed)
    return found.push_back(passed(
        Check::clock, fmt::format("the workers' clocks are within {} s of this machine's", in<seconds>(skew_noticed))));
  found.push_back(failure_if(purpose == Purpose::doctor && abs(ahead) >= skew_max, Cause::clock_skew,
                             fmt::format("the clock of {} is {} s {} this machine's", worst->name,
                                         in<seconds>(abs(ahead)), ahead > Duration::zero() ? "ahead of" : "behind")));
}

bool own_address_works(const Observation& seen) {
  return std::ranges::any_of(seen.peers, [](const PeerSeen& peer) { return peer.own && peer.error.empty(); });
}

void diagnose_single(const Observation& seen, Findings& found) {
  const SingleSeen& single = *seen.single;
  found.push_back(skipped(Check::lease, "a single process needs no controller"));
  if (own_address_works(seen) && !single.resting)
    found.push_back(passed(Check::workers, "the single process responds"));
  else if (!single.responds())
    found.push_back(failure(Cause::process_down, "the validator is down, or still starting: " + single.worker.silence));
  else if (single.worker.serves())
    found.push_back(
        passed(Check::workers, single.resting ? "the single process is at rest" : "the single process serves"));
}

bool was_seen_voting(const PeerSeen& peer) {
  return peer.error.empty() && !peer.outdated && !peer.resting && !peer.vacant;
}

Finding lack_of_seat(const std::vector<PeerSeen>& peers) {
  const auto seat = std::ranges::find(peers, true, &PeerSeen::awaited);
  std::string message = "this validator's key has no seat yet";
  if (seat != peers.end())
    message += seat->error.empty()
                   ? fmt::format(": another key votes for {} at {}", seat->name, seat->address)
                   : fmt::format(": clients get no vote from {} at {}: {}", seat->name, seat->address, seat->error);
  return failure(Cause::no_seat, message);
}

Finding lack_of_upgrade(const PeerSeen& peer, bool upgraded) {
  const std::string what = fmt::format("{} at {} gives current wallets no vote", peer.name, peer.address);
  if (peer.own && upgraded)
    return failure(Cause::own_address_silent, what + ": one of its balancers or workers has not been upgraded");
  return warning(peer.own ? Cause::upgrade_due : Cause::peer_down, what + ": it has not been upgraded");
}

// Wallets of an earlier release also get the votes of outdated validators.
std::string describe_lost_quorum(const Observation& seen, const std::vector<std::string>& down) {
  if (!seen.quorum_is_outdated && std::ranges::any_of(seen.peers, &PeerSeen::outdated))
    return "no quorum of upgraded validators responds: current wallets cannot pay without " + listed(down) +
           ", and earlier ones only if the other validators are a quorum";
  return "no quorum of validators responds: payments cannot become final without " + listed(down);
}

void diagnose_peers(const Observation& seen, Purpose purpose, Findings& found) {
  // Before its first start, a validator is not expected to respond, and its network may not have started either.
  const bool expected = seen.started || purpose == Purpose::status;
  const bool explained = root_failure(found) != nullptr;
  if (seen.awaits_seat && expected) found.push_back(lack_of_seat(seen.peers));
  std::vector<std::string> down;
  for (const PeerSeen& peer : seen.peers) {
    if (!peer.error.empty()) down.push_back(peer.name);
    const bool ours = peer.own || peer.awaited;
    if (!peer.error.empty() && !ours)
      found.push_back(
          warning(Cause::peer_down, fmt::format("{} at {} does not vote: {}", peer.name, peer.address, peer.error)));
    if (peer.own && !peer.error.empty() && expected && !explained)
      found.push_back(
          failure(Cause::own_address_silent,
                  fmt::format("clients get no vote from this validator at {}: {}", peer.address, peer.error)));
    if (peer.outdated && peer.error.empty()) found.push_back(lack_of_upgrade(peer, seen.upgraded));
    if (peer.own && peer.behind > behind_max && !seen.lag)
      found.push_back(
          warning(Cause::validator_lags, fmt::format("this validator is {} requests behind the others", peer.behind)));
  }
  if (seen.quorum && seen.quorum_is_outdated)
    found.push_back(warning(Cause::no_quorum, "current wallets cannot pay until more validators have been upgraded"));
  else if (seen.quorum_needs_rester)
    found.push_back(skipped(Check::peers, "a quorum needs this validator, which rests and was not asked for a vote"));
  else if (seen.quorum)
    found.push_back(passed(Check::peers, fmt::format("{} of {} validators vote, which is a quorum",
                                                     std::ranges::count_if(seen.peers, was_seen_voting),
                                                     std::ranges::count(seen.peers, false, &PeerSeen::vacant))));
  else
    found.push_back(failure_if(expected, Cause::no_quorum, describe_lost_quorum(seen, down)));
}

// A missing controller may be restarting, but this lasts, so any lag is a failure. An older store has no healer anyway.
void diagnose_healer(const Observation& seen, Findings& found) {
  const bool lacks_one = seen.single ? !seen.single->heals : !seen.lease.holder.empty() && !seen.lease.heals;
  if (!lacks_one || !seen.upgraded || std::ranges::count(found, Cause::no_controller, &Finding::cause) > 0) return;
  found.push_back(failure_if(seen.needs_healer || lags_by_more_than(seen, 0), Cause::no_healer,
                             fmt::format("{} runs no healer, so this validator does not catch up, adopt or sweep",
                                         seen.single ? "the single process" : seen.lease.holder)));
}

void diagnose_sweep(const Observation& seen, Findings& found) {
  if (!seen.missed_members.empty())
    found.push_back(failure(
        Cause::sweep_stalled,
        fmt::format("accounts that have not migrated cannot pay, because the previous committee has no quorum without "
                    "the old validators {}",
                    listed(seen.missed_members))));
  else if (seen.sweep && seen.sweep->is_stalled())
    found.push_back(failure(Cause::sweep_stalled,
                            fmt::format("the sweep has made no progress for {} s{}", in<seconds>(seen.sweep->idle_for),
                                        seen.sweep->obstacle.empty() ? "" : ": " + seen.sweep->obstacle)));
}

Finding diagnose_lag(const LagSeen& lag) {
  return failure_if(lag.is_overdue(), Cause::validator_lags,
                    fmt::format("this validator has been catching up for {} s{}", in<seconds>(lag.behind_for),
                                lag.obstacle.empty() ? "" : ": " + lag.obstacle));
}

void diagnose_equivocation(const Observation& seen, Findings& found) {
  const auto evidence = [](std::string_view who, std::uint64_t cases) {
    return fmt::format(
        "{} has evidence of equivocation: more than a third of the committee signed two requests with the same "
        "sequence number ({} cases)",
        who, cases);
  };
  std::uint64_t own = seen.own_conflicts;
  for (const PeerSeen& peer : seen.peers) {
    if (peer.own)
      own = std::max(own, peer.conflicts);
    else if (peer.conflicts > seen.known_conflicts)  // its count proves nothing, so it cannot fail this validator
      found.push_back(warning(Cause::equivocation, evidence(peer.name, peer.conflicts)));
  }
  if (own > seen.known_conflicts) found.push_back(failure(Cause::equivocation, evidence("this validator", own)));
}

}  // namespace

bool LagSeen::is_overdue() const {
  constexpr Duration lag_time_max = minutes(2);
  return is_member && behind_for > lag_time_max && first_pass_idle_for.value_or(Duration::max()) > lag_time_max;
}

bool stops_payments(std::string_view cause) {
  return !is_one_of(cause, {"publication", "damage", "object_refused", "retired"});
}

std::vector<ReportedFault> parse_faults(std::string_view body) {
  std::vector<ReportedFault> faults;
  while (!body.empty() && faults.size() < faults_max) {
    const std::string_view line = body.substr(0, body.find('\n'));
    body.remove_prefix(std::min(body.size(), line.size() + 1));
    const std::size_t colon = line.find_first_not_of("abcdefghijklmnopqrstuvwxyz_");
    if (colon != std::string_view::npos && line.substr(colon).starts_with(": "))
      faults.push_back({std::string(line.substr(0, colon)), std::string(line.substr(colon + 2))});
    else if (!line.empty())
      faults.push_back(colon == std::string_view::npos ? ReportedFault{std::string(line), ""}
                                                       : ReportedFault{"", std::string(line)});
  }
  return faults;
}

const ReportedFault* WorkerSeen::fault(std::string_view cause) const {
  const auto found = std::ranges::find(faults, cause, &ReportedFault::cause);
  return found == faults.end() ? nullptr : &*found;
}

bool WorkerSeen::serves() const {
  return silence.empty() && std::ranges::none_of(faults, stops_payments, &ReportedFault::cause);
}

Duration clock_ahead(WallTime sent, WallTime shown, WallTime received) {
  return shown - std::clamp(shown, sent, std::max(sent, received));
}

std::size_t Observation::unserved() const {
  if (lost_votes) return shards;
  if (single) return (single->responds() ? single->worker.serves() : own_address_works(*this)) ? 0 : shards;
  std::size_t count = orphans;
  for (const WorkerSeen& worker : workers)
    if (!worker.serves()) count += worker.shards;
  return count;
}

Findings diagnose(const Observation& seen, Purpose purpose) {
  Findings found;
  const std::vector<WorkerSeen> workers = seen.single ? std::vector{seen.single->worker} : seen.workers;
  diagnose_faults(workers, found);
  diagnose_clocks(workers, purpose, found);
  if (seen.single) {
    diagnose_single(seen, found);
  } else {
    diagnose_workers(seen, purpose, found);
    diagnose_lease(seen, purpose, found);
  }
  if (!seen.retired.empty() && std::ranges::count(found, Cause::key_retired, &Finding::cause) == 0)
    found.push_back(failure(Cause::key_retired, seen.retired));
  for (Finding& finding : found)
    if (finding.cause == Cause::key_retired && seen.is_outgoing) finding.severity = Severity::warning;
  if (!seen.lost_votes)
    found.push_back(passed(Check::votes, "the store records no lost votes"));
  else if (std::ranges::count(found, Cause::lost_votes, &Finding::cause) == 0)
    found.push_back(
        failure(Cause::lost_votes, "the store records lost votes, so this validator's key no longer votes"));
  if (seen.peers.empty())
    found.push_back(skipped(Check::peers, "needs --genesis and --network"));
  else
    diagnose_peers(seen, purpose, found);
  diagnose_healer(seen, found);
  if (!seen.failed_vote.empty())
    found.push_back(failure(Cause::vote_fails, "the next epoch waits for " + seen.failed_vote));
  diagnose_sweep(seen, found);
  if (seen.lag) found.push_back(diagnose_lag(*seen.lag));
  diagnose_equivocation(seen, found);
  if (!seen.leak.empty()) found.push_back(failure(Cause::store_open, seen.leak));
  if (!seen.rollback_risk.empty()) found.push_back(failure(Cause::rollback_unprotected, seen.rollback_risk));
  if (seen.anchor_fault) found.push_back(*seen.anchor_fault);
  for (const std::string& rule : seen.destructive_rules) found.push_back(failure(Cause::bucket_rule, rule));
  if (!seen.unread_rules.empty() && root_failure(found) == nullptr)
    found.push_back(failure(Cause::bucket_rule, seen.unread_rules));
  return found;
}

Finding diagnose_store_error(const Error& error, Cause otherwise) {
  if (error.kind == ErrorKind::corrupt) return failure(Cause::store_damaged, error.message);
  if (error.kind == ErrorKind::refused && !error.object.empty())  // ledger/identity/identity_damage.h
    return failure(Cause::store_damaged, error.message);
  if (error.cause == ErrorCause::clock_skew) return failure(Cause::clock_skew, error.message);
  if (error.cause == ErrorCause::object_archived) return failure(Cause::store_refuses_object, error.message);
  if (error.cause == ErrorCause::object_locked) return failure(Cause::bucket_rule, error.message);
  if (error.cause == ErrorCause::store_unwritable && otherwise == Cause::store_unreachable) {
    const std::string prefix = "the store accepts no writes: ";  // which an earlier diagnosis may have added
    return failure(Cause::store_refuses_writes,
                   error.message.contains(prefix) ? error.message : prefix + error.message);
  }
  // A store that has already accepted the credentials for reading refuses writes for a reason of its own.
  if (error.cause == ErrorCause::bad_credentials && otherwise == Cause::store_unreachable)
    return failure(Cause::credentials_refused, error.message);
  return failure(otherwise, error.message);
}

Findings diagnose_certificates(const std::vector<CertificateSeen>& certificates, WallTime now) {
  Findings found;
  std::optional<Duration> shortest;
  for (const auto& [file, ends] : certificates) {
    if (!ends) {
      found.push_back(failure(Cause::certificate_unusable, fmt::format("{}: {}", file, ends.error().message)));
      continue;
    }
    const Duration left = *ends - now;
    shortest = std::min(shortest.value_or(left), left);
    if (left <= Duration::zero())
      found.push_back(
          failure(Cause::certificate_unusable, fmt::format("{} expired {} days ago", file, in<days>(-left))));
    else if (left < certificate_notice)
      found.push_back(warning(Cause::certificate_expires,
                              fmt::format("{} expires in less than {} days", file, in<days>(left) + 1)));
  }
  if (certificates.empty()) found.push_back(skipped(Check::certificates, "needs --tls or --public-certificate"));
  if (found.empty())
    found.push_back(passed(Check::certificates,
                           fmt::format("{} are valid for at least {} days", certificates.size(), in<days>(*shortest))));
  return found;
}

Finding diagnose_credentials(std::optional<WallTime> ends, WallTime now) {
  if (!ends) return passed(Check::credentials, "the store accepts them");
  if (*ends - now < credentials_notice)
    return warning(Cause::credentials_expire,
                   fmt::format("the store's credentials expire in {} s", in<seconds>(*ends - now)));
  return passed(Check::credentials,
                fmt::format("the store accepts them for another {} minutes", in<minutes>(*ends - now)));
}

}  // namespace zef::health
