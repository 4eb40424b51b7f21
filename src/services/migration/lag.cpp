#include "migration/lag.h"

#include <fmt/format.h>

#include "base/concurrent.h"
#include "base/log.h"
#include "base/parallel.h"
#include "client/quorum/reports.h"
#include "migration/own_history.h"
#include "migration/retirement.h"
#include "net/http_address.h"

namespace zef::migration {
namespace {

constexpr std::size_t uploads_of_all_passes = 48;  // shards at a time
constexpr std::size_t uploads_of_one_pass_min = 2, uploads_of_one_pass_max = 16;
constexpr Duration level_stall_max = std::chrono::minutes(2);

}  // namespace

Lag::Lag(BatchLinks& links, ValidatorConnection& own, Options options)
    : links_(links),
      own_(own),
      options_(std::move(options)),
      context_{links,
               own,
               state_,
               Pace(executor_, options_.accounts_per_second),
               options_.settle_time,
               [this](const HistorySource& bucket, const std::string& why) {
                 options_.published->report_avoided(bucket, why);
               },
               options_.advanced} {}

MonotonicTime Lag::now() {
  last_now_ = std::max(executor_.now(), last_now_ + Duration(1));
  return last_now_;
}

// A recovered validator serves at the address of its outgoing key, which therefore cannot respond.
std::vector<ValidatorConnection*> Lag::peers() {
  quorum_.follow_epochs();
  std::vector<ValidatorConnection*> all;
  std::set<PublicKey> keys{own_.info().public_key};
  std::set<std::string> newer_addresses;
  for (const Network* committee : state_.committees()) {
    const std::vector<BatchLink*> members = links_.members(committee->epoch);
    for (BatchLink* member : members)
      if (ValidatorConnection& it = member->validator();
          !newer_addresses.contains(net::to_string(it.address())) && keys.insert(it.info().public_key).second)
        all.push_back(&it);
    for (BatchLink* member : members) newer_addresses.insert(net::to_string(member->validator().address()));
  }
  return all;
}

// ---- probes

Task<> Lag::probe(Reach reach, MonotonicTime unless_level_since) {
  const MonotonicTime began = now();
  std::vector<PublicKey> responded;
  std::set<PublicKey> asked;
  for (std::optional<Epoch> epoch; epoch != quorum_.network().newest().epoch;) {  // a new epoch may bring new peers
    epoch = quorum_.network().newest().epoch;
    std::vector<ValidatorConnection*> chosen = peers();
    std::erase_if(chosen, [&](const ValidatorConnection* it) {
      const PublicKey& key = it->info().public_key;
      return (reach == Reach::unhosted && net::is_http(it->address())) ||
             state_.peer(key).level_at >= unless_level_since || asked.contains(key);
    });
    co_await in_parallel(executor_, chosen.size(), chosen.size(),
                         [&](std::size_t i) { return probe_and_start(*chosen[i], responded); });
    for (ValidatorConnection* peer : chosen)
      if (std::ranges::count(responded, peer->info().public_key) > 0) scope_.spawn(prompt_if_stalled(*peer));
    asked.insert(responded.begin(), responded.end());
  }
  for (const auto& [key, its] : state_.peers())
    if (its.level_at >= unless_level_since) responded.push_back(key);
  if (!behind_since() && state_.is_quorum(responded)) behind_since_ = std::min(began, unless_level_since);
  (void)co_await teach_own();
}

Task<bool> Lag::probe_peer(ValidatorConnection& peer) {
  const DriverOptions& options = quorum_.options();
  const Duration timeout = net::is_http(peer.address()) ? options.start_time_max : options.query_time_max;
  PeerState& its = state_.peer(peer.info().public_key);
  const MonotonicTime began = now();
  const std::uint64_t rises = its.rises;
  Concurrent totals(executor_, peer.totals(timeout));
  co_await learn_epochs_from(peer, timeout);
  const Asked<Totals> seen = co_await totals.result();
  if (!seen) {
    obstacles_[peer.info().public_key] =
        fmt::format("{}: {}", peer.info().name, describe_validator_error(seen.error()));
    co_return false;
  }
  its.probed_at = began;
  its.rises_before_probe = rises;
  its.is_stalled = std::exchange(its.executed, seen->executed) == seen->executed;
  co_return true;
}

// H5: a single process that clients do not reach starts no probes by itself.
Task<> Lag::prompt_if_stalled(ValidatorConnection& peer) {
  PeerState& its = state_.peer(peer.info().public_key);
  const std::uint64_t goal = state_.goal();
  if (!its.is_stalled || its.executed >= goal || std::exchange(its.prompted_for, goal) == goal) co_return;
  if (!co_await client::ask_report(peer, quorum_.network(), /*fresh=*/true)) its.prompted_for = 0;
}

Task<> Lag::learn_epochs_from(ValidatorConnection& peer, Duration timeout) {
  const Network& network = quorum_.network();
  const auto answer = co_await peer.ask(AskEpochs{Epoch(network.newest().epoch.value() + 1)}, timeout);
  if (const auto* known = answer ? std::get_if<KnownEpochs>(&*answer) : nullptr)
    for (const Adoption& decision : known->decisions)
      if (!learn(network, decision)) break;
  quorum_.follow_epochs();
}

// Counts never fall, so if the cursors add up to the peer's, a pass would list nothing. Totals are unsigned, and a peer
// with the validator's own index may be the validator itself, at its predecessor's address.
Task<> Lag::probe_and_start(ValidatorConnection& peer, std::vector<PublicKey>& responded) {
  const MonotonicTime began = now();
  if (!co_await probe_peer(peer)) co_return;
  PeerState& its = state_.peer(peer.info().public_key);
  if (!its.is_outdated) responded.push_back(peer.info().public_key);
  if (its.matches_probe() && (its.has_passed || peer.index() != own_.index())) {
    its.level_at = std::max(its.level_at, std::optional(began));
    obstacles_.erase(peer.info().public_key);
  } else if (!passing_.contains(peer.info().public_key)) {
    start_pass(peer);
  }
}

std::string Lag::obstacle() const {
  constexpr std::size_t named_max = 3;
  std::vector<std::string_view> named;
  for (const auto& [key, why] : obstacles_)
    if (named.size() < named_max && std::ranges::count(named, why) == 0) named.emplace_back(why);
  return fmt::format("{}", fmt::join(named, "; "));
}

std::optional<MonotonicTime> Lag::behind_since() {
  if (state_.level_as_of(now()) >= behind_since_) behind_since_.reset();
  return behind_since_;
}

// E11: the validator must know which keys are retired before it sees any proof.
Task<bool> Lag::teach_own() {
  const auto turn = co_await teaching_.enter(false);
  const Epoch newest = quorum_.network().epoch;
  if (taught_ >= newest) co_return true;
  Result<void> taught = fail(ErrorKind::unavailable, own_.info().name + " does not accept the epochs");
  own_.knows_at_most(taught_);
  if (deceived_)
    taught = std::unexpected(*deceived_);
  else if (co_await quorum_.teach(own_))
    taught = {};
  // An outgoing validator never votes again, and must not spend minutes on this before it may stop.
  const bool is_newcomer = !state_.is_member() && !last_epoch_of(quorum_.network(), own_.info().public_key);
  if (taught && is_newcomer && has_retired_keys_since(quorum_.network(), taught_))
    taught = co_await check_own_history(links_, own_);
  if (taught) {
    taught_ = newest;
    obstacles_.erase(own_.info().public_key);
    co_return true;
  }
  obstacles_[own_.info().public_key] = taught.error().message;
  if (taught.error().kind == ErrorKind::refused) deceived_ = taught.error();
  co_return false;
}

// ---- passes

Task<Result<void>> Lag::become_level() {
  const MonotonicTime began = now();
  const auto progress = [this] { return metrics().uploads.requests + metrics().shards; };
  std::uint64_t progressed = progress();
  MonotonicTime progressed_at = began;
  std::uint64_t requests = metrics().uploads.requests;
  for (std::optional<Epoch> epoch; state_.proven_as_of(now()) < began;) {
    if (std::exchange(progressed, progress()) != progress()) progressed_at = executor_.now();
    // Peers that have failed get another pass once the others are done, because it may now need nothing from them.
    const bool retries = forcing_ == 0 && !is_passing() && requests != metrics().uploads.requests;
    if (std::exchange(epoch, quorum_.network().newest().epoch) != quorum_.network().newest().epoch || retries) {
      requests = metrics().uploads.requests;
      for (ValidatorConnection* peer : peers()) {
        PeerState& its = state_.peer(peer->info().public_key);
        if (retries || its.paused_until <= executor_.now() + short_pause) its.paused_until = MonotonicTime::min();
        if (its.proven_at < began) scope_.spawn(probe_and_force(*peer));
      }
    }
    if (deceived_) co_return std::unexpected(*deceived_);
    if ((forcing_ == 0 && !is_passing()) || executor_.now() - progressed_at > level_stall_max)
      co_return fail(ErrorKind::unavailable,
                     fmt::format("too few validators have supplied their history to {}{}", own_.info().name,
                                 obstacles_.empty() ? "" : " (" + obstacle() + ")"));
    co_await changed_.wait_for(std::chrono::seconds(1));
  }
  if (!co_await teach_own()) co_return std::unexpected(deceived_.value_or(Error{ErrorKind::unavailable, obstacle()}));
  co_return Result<void>{};
}

Task<> Lag::probe_and_force(ValidatorConnection& peer) {
  ++forcing_;
  if (co_await probe_peer(peer)) start_pass(peer);
  --forcing_;
  notify();
}

Task<> Lag::finish_passes(Duration limit) {
  const MonotonicTime give_up = executor_.now() + limit;
  while ((forcing_ > 0 || is_passing()) && executor_.now() < give_up)
    co_await changed_.wait_for(give_up - executor_.now());
}

bool Lag::is_passing_from_zero() const {
  return std::ranges::any_of(passing_, [this](const PublicKey& key) { return !state_.peers().at(key).has_passed; });
}

void Lag::start_pass(ValidatorConnection& peer) {
  const PublicKey& key = peer.info().public_key;
  if (executor_.now() < state_.peer(key).paused_until) return;
  wanted_again_.insert(key);
  if (passing_.insert(key).second) scope_.spawn(run_passes(peer));
}

Task<> Lag::run_passes(ValidatorConnection& peer) {
  const PublicKey& key = peer.info().public_key;
  PeerState& its = state_.peer(key);
  while (wanted_again_.erase(key) > 0 && executor_.now() >= its.paused_until) {
    co_await run_pass(peer, its);
    notify();
  }
  passing_.erase(key);
  notify();
  if (options_.on_pass_end) options_.on_pass_end();
}

Task<> Lag::run_pass(ValidatorConnection& peer, PeerState& its) {
  if (!co_await teach_own()) co_return its.fail_pass(executor_.now(), /*is_to_blame=*/false);
  const std::uint64_t missing = its.executed.value_or(0) - std::min(its.executed.value_or(0), its.cursor_sum());
  const auto buckets = options_.published != nullptr ? co_await options_.published->open_for(missing) : nullptr;
  const std::vector<ValidatorConnection*> all = peers();
  const std::size_t count = std::max<std::size_t>(all.size(), 1);
  const auto position = static_cast<std::size_t>(std::ranges::find(all, &peer) - all.begin());
  const MonotonicTime began = now();
  Pass pass(context_, links_.to(peer), its, buckets ? buckets->sources : std::vector<HistorySource*>(),
            {.first = position * shard_count / count,
             .width = std::clamp(uploads_of_all_passes / count, uploads_of_one_pass_min, uploads_of_one_pass_max)});
  const Result<void> done = co_await pass.run();
  obstacles_.erase(peer.info().public_key);
  if (done) {
    its.complete_pass(began);
    // A probe during the pass would otherwise be repeated, and wake a resting peer.
    if (its.matches_probe()) its.level_at = std::max(its.level_at, its.probed_at);
    co_return;
  }
  log::debug("healer", "a pass with {} has stopped: {}", peer.info().name, done.error().message);
  obstacles_[peer.info().public_key] = done.error().message;
  its.is_outdated = done.error().kind == ErrorKind::refused;
  if (its.is_outdated) {  // it was counted as responding
    std::vector<PublicKey> able;
    for (const auto& [key, other] : state_.peers())
      if (other.executed && !other.is_outdated) able.push_back(key);
    if (!state_.is_quorum(able)) behind_since_.reset();
  }
  its.fail_pass(executor_.now(), pass.blames_peer());
}

void Lag::notify() {
  changed_.set();
  changed_.reset();
}

}  // namespace zef::migration
