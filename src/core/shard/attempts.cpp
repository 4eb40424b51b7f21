// Rules P: the rounds of one sequence number (docs/reference/protocol.md). P5 is in orders.cpp, and P6 and P7 are in
// epochs.cpp.
//
// An owner's attempt first collects Prepare votes, which commit a validator to nothing beyond that round. The owner then
// releases the attempt, and each validator keeps the release as its vote lock. In round 0 a lock earns a final vote. In
// later rounds it earns an Accept vote, and a certificate of those earns the final vote.
//
// Safety. Call a request decided in round r if a quorum has cast final votes for it in round 0, or Accept votes in round
// r. Every certificate of final votes implies a decision. A round certifies at most one attempt, because a validator
// prepares only one in it (is_round_free). If x is decided in round r, every quorum includes an honest validator that
// took x as its lock before it entered a later round. That validator prepares another request only if it is shown a
// certificate for it of round r or later (permits). So no such certificate can be the first.
//
// Liveness. A later round replaces Prepare votes, and the highest lock overrides all others. Only an attempt's signer
// can release it, so no other party can create locks.
#include "base/mutant.h"
#include "protocol/votes.h"
#include "shard/state.h"

namespace zef::shard {
namespace {

constexpr std::uint64_t round_wait_unit_ms = 50;

std::uint64_t unix_ms(WallTime now) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(now.time_since_epoch() / std::chrono::milliseconds(1), 0));
}

// P3, condition 3. A certificate outranks a fast vote of its epoch, and a bound of the next one.
bool permits(const AccountRecord& account, const Request& request, const std::optional<RoundVote>& carried) {
  const Release* lock = account.highest_lock();
  if (lock != nullptr && (!carried || carried->rank() < lock->rank()) && !mutant("lock_ignored")) return false;
  // The number of epochs by which the certificate precedes the account's.
  std::uint64_t age = carried ? account.epoch - carried->epoch.value() : UINT64_MAX;
  if (carried && mutant("retired_certificate_outranks")) age = 0;
  if (account.pending && account.pending->request != request && age > 0 && !mutant("fast_vote_ignored")) return false;
  const auto bound = account.bound_in_force();
  return bound.empty() || (bound.size() == 1 && bound[0].request == request) || age <= 1 ||
         mutant("attempt_ignores_bound");
}

// P8: the wait after a validator's k-th round. Validators enter rounds at different times. Once their waits outlast a wallet's
// operation, no attempt finds a quorum of them open, and each retry doubles a wait. So the wait stays short for more rounds
// than honest rivals need, and only then doubles without a cap.
std::uint64_t wait_ms_after(std::uint32_t entered) {
  constexpr std::uint32_t short_doublings = 4;  // 800 ms
  constexpr std::uint32_t doublings_max = 40;   // 1,700 years
  const std::uint32_t short_rounds = mutant("waits_double_at_once") ? short_doublings : 64;
  const std::uint32_t doublings = std::min(entered, short_doublings) + (entered - std::min(entered, short_rounds));
  return round_wait_unit_ms << std::min(doublings, doublings_max);
}

// P8: how long the attempt must wait. If the clock is behind the last round's start, it was set back, and a wait could
// last for years.
std::uint64_t wait_ms_of(const AccountRecord& account, const Attempt& attempt, std::uint64_t now_ms) {
  const std::uint64_t round_ms = std::uint64_t{attempt.round.value()} * 1000;
  if (round_ms > now_ms && !mutant("rounds_unlimited")) return round_ms - now_ms;
  const Rounds* rounds = account.rounds.get();
  if (rounds == nullptr || !rounds->prepared || attempt.round <= rounds->round() || now_ms < rounds->entered_ms ||
      mutant("rounds_without_wait"))
    return 0;
  const std::uint64_t wait_ms = wait_ms_after(rounds->entered);
  return wait_ms - std::min(wait_ms, now_ms - rounds->entered_ms);
}

// E9: a sweep needs only the certificate of the instance's start. A start among the proof's earlier requests needs no
// keeping, because a quorum has voted after it, and so has executed it.
std::shared_ptr<const Release> to_store(std::shared_ptr<const Release> release, Epoch epoch) {
  if (!release->order.order.proof) return release;
  Release stored = *release;
  auto& proof = stored.order.order.proof;
  if (stored.request().epoch == epoch && certifies_start_of(proof->certificate, stored.request()))
    proof = Proof{proof->account, {}, proof->certificate, std::nullopt};
  else
    proof.reset();
  return std::make_shared<const Release>(std::move(stored));
}

Rounds& rounds_of(AccountRecord& account) {
  if (!account.rounds) account.rounds = std::make_unique<Rounds>();
  return *account.rounds;
}

void enter_round(Rounds& rounds, const Attempt& attempt, std::uint64_t at_ms) {
  if (attempt.round < rounds.round()) return;
  if (!rounds.prepared || attempt.round > rounds.round()) {
    ++rounds.entered;
    rounds.entered_ms = at_ms;
  }
  rounds.prepared = attempt;
}

}  // namespace

bool Rounds::is_possible(const Uid& uid, const AccountFacts& account, Epoch epoch) const {
  const auto is_at_next = [&](const Release& release) {
    const Request& request = release.request();
    return request.account == uid && request.sequence_number == account.next && request.previous == account.head &&
           release.certificate.vote.attempt == release.attempt();
  };
  if (!account.owner || prepared.has_value() != (entered > 0) || (!prepared && !inherited)) return false;
  if (lock && (!prepared || !is_at_next(*lock) || (*lock)->rank().epoch != epoch || (*lock)->rank().round > round()))
    return false;
  return !inherited || (is_at_next(*inherited) && (*inherited)->rank().epoch < epoch);
}

std::span<const RequestOrder> AccountRecord::bound_in_force() const {
  const Release* lock = highest_lock();
  if (lock != nullptr && lock->rank().epoch.value() + 1 >= epoch && !mutant("lock_keeps_bound")) return {};
  return bound();
}

// A fast vote uses round 0.
bool is_round_free(const AccountRecord& account, const Attempt& attempt) {
  if (!account.rounds || !account.rounds->prepared) return attempt.round > Round(0) || !account.pending;
  const Attempt& prepared = *account.rounds->prepared;
  if (mutant("two_prepares_in_a_round")) return attempt.round >= prepared.round;
  return attempt.round > prepared.round || attempt == prepared;
}

bool replaces_lock(const AccountRecord& account, const RoundVote& certified) {
  const Release* lock = account.highest_lock();
  return lock == nullptr || certified.rank() > lock->rank();
}

Contended contention_at(const AccountRecord& account) {
  Contended contended{.round = account.rounds ? account.rounds->round() : Round(0), .lock = {}, .orders = {}};
  if (const Release* lock = account.highest_lock()) contended.lock = *lock;
  if (const auto orders = account.named()) contended.orders.assign(orders->begin(), orders->end());
  return contended;
}

std::optional<Refusal> Shard::look_up(const RoundOrder& order) const {
  auto account = state_->check_at_next(order.order);
  if (account) return std::nullopt;
  return std::move(account.error());
}

ShardOutput Shard::handle(const VerifiedAttempt& verified, WallTime now) {
  const auto& [order, attempt] = verified.order();
  const std::optional<RoundVote>& carried = verified.carried();
  const auto check = [&]() -> RuleResult<AccountRecord*> {
    ZEF_TRY_ASSIGN(AccountRecord* const account, state_->check_at_next(order));
    const Epoch epoch(account->epoch);
    // A quorum has checked the funds and the late window, perhaps with credits that this validator lacks.
    const bool is_certified = carried && carried->epoch == epoch;
    ZEF_TRY(state_->check_epoch(*account, order.request, is_certified));
    if (carried && carried->epoch > epoch) return refuse(WrongEpoch{epoch});
    ZEF_TRY(state_->check_content(*account, order, is_certified ? covers_any_request : account->balance));
    if (!is_round_free(*account, attempt) || !permits(*account, order.request, carried)) {
      if (account->pending && !account->pending->by_owner)  // an earlier release has not kept the order
        return refuse(PreviousRequestPending{account->pending->request});
      return refuse(contention_at(*account));
    }
    if (const std::uint64_t wait_ms = wait_ms_of(*account, attempt, unix_ms(now)); wait_ms > 0)
      return refuse(Overloaded{static_cast<std::uint32_t>(std::min<std::uint64_t>(wait_ms, UINT32_MAX))});
    return account;
  };
  auto checked = check();
  if (!checked) return {.answer = std::move(checked.error())};
  AccountRecord& account = **checked;

  ShardOutput outcome{.answer = RoundVote{Prepare{}, Epoch(account.epoch), attempt}};
  if (account.rounds && account.rounds->prepared == attempt) return outcome;
  AttemptPrepared record{account.uid, attempt, unix_ms(now)};
  state_->apply_preparation(account, record);
  if (!mutant("prepare_not_durable")) outcome.records.emplace_back(std::move(record));
  return outcome;
}

ShardOutput Shard::handle(const VerifiedRelease& verified, WallTime now) {
  const Release& release = *verified.release();
  const RoundVote& certified = release.certificate.vote;
  const auto check = [&]() -> RuleResult<AccountRecord*> {
    ZEF_TRY_ASSIGN(AccountRecord* const account, state_->check_at_next(release.order.order));
    ZEF_TRY(state_->check_epoch(*account, release.request(), true));
    if (certified.epoch.value() != account->epoch) return refuse(WrongEpoch{Epoch(account->epoch)});
    // No signature covers the proof of a LockInto's start, so the certificate does not vouch for it.
    if (std::holds_alternative<LockInto>(release.request().operation) && !mutant("release_without_start"))
      ZEF_TRY(state_->check_content(*account, release.order.order, covers_any_request));
    const bool is_overtaken = account->rounds && certified.attempt.round < account->rounds->round();
    if (std::holds_alternative<Prepare>(certified.kind) && is_overtaken && !mutant("lock_in_earlier_round"))
      return refuse(contention_at(*account));
    return account;
  };
  auto checked = check();
  if (!checked) return {.answer = std::move(checked.error())};
  AccountRecord& account = **checked;

  ShardOutput outcome;
  if (replaces_lock(account, certified)) {
    LockTaken record{to_store(verified.release(), certified.epoch), unix_ms(now)};
    state_->apply_lock(account, record);
    outcome.records.emplace_back(std::move(record));
  }
  if (!earns_final_vote(certified) && !mutant("no_accept_step")) {
    outcome.answer = RoundVote{Accept{}, certified.epoch, certified.attempt};
    return outcome;
  }
  VoteToSign vote{.value = value_of(release.request(), certified.epoch), .request = certified.attempt.request};
  if (release.request().epoch == certified.epoch) vote.leaf = verified.vote_leaf();
  outcome.answer = std::move(vote);
  return outcome;
}

void Shard::State::apply_preparation(AccountRecord& account, const AttemptPrepared& record) {
  ZEF_CHECK(account.owner.has_value());               // R2: only an open account gets votes
  ZEF_CHECK(!has_left(account));                      // E3: the account's standing ends its epoch
  ZEF_CHECK(is_round_free(account, record.attempt));  // P3: a second Prepare vote in a round would be equivocation
  touch(account);
  uses_tables = true;
  accounts.change_orders(account, [&] { enter_round(rounds_of(account), record.attempt, record.at_ms); });
}

void Shard::State::apply_lock(AccountRecord& account, const LockTaken& record) {
  const Release& lock = *record.lock;
  ZEF_CHECK(!has_left(account));                              // E3: the account's standing must name its last lock
  ZEF_CHECK(lock.request().sequence_number == account.next);  // R4
  ZEF_CHECK(lock.rank().epoch.value() == account.epoch);      // P4: only standings supply a lock of another epoch
  ZEF_CHECK(replaces_lock(account, lock.certificate.vote));   // P2: a lock's rank never falls
  touch(account);
  uses_tables = true;
  accounts.change_orders(account, [&] {
    Rounds& rounds = rounds_of(account);
    enter_round(rounds, lock.attempt(), record.at_ms);
    rounds.lock = record.lock;
    account.pending.reset();  // P2: the lock outranks the fast vote
  });
}

void Shard::State::apply_inheritance(AccountRecord& account, const LockInherited& record) {
  const auto& [entry, lock] = record;
  ZEF_CHECK(lock->request().sequence_number == account.next);  // P7: only standings at `next` count
  ZEF_CHECK(lock->rank().epoch < entry.epoch);
  if (entry.epoch.value() > account.epoch)
    apply_epoch_entry(account, entry.epoch, {entry.bound.begin(), entry.bound.end()});
  ZEF_CHECK(entry.epoch.value() == account.epoch && entry.bound.size() <= account.bound().size());  // E12
  touch(account);
  uses_tables = true;
  accounts.change_orders(account, [&] {
    account.epoch_entry->bound.assign(entry.bound.begin(), entry.bound.end());
    Rounds::Lock& inherited = rounds_of(account).inherited;
    if (!inherited || lock->rank() > (*inherited)->rank()) inherited = lock;
  });
}

}  // namespace zef::shard
