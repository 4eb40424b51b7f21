// Drives a wallet's instances from the locks to the decision, and applies it to the accounts. Each step reads the file
// first and is durable before the next, so a call after a crash resumes.
#include <fmt/core.h>

#include <algorithm>

#include "base/backoff.h"
#include "base/log.h"
#include "protocol/instance_rules.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/recovery.h"
#include "wallet/instances.h"

namespace zef::wallet {
namespace {

void add_own_locks(InstanceView& view, const std::vector<Certificate>& certificates) {
  for (const Certificate& certificate : certificates)
    if (const auto index = index_of_lock(view.terms, std::get<Lock>(certificate.value.kind).request))
      view.locks[*index] = certificate;
}

// The key to which a confirmed swap gives the account at this index. It is the delegate of the certified lock, which
// another copy of the wallet may have signed in place of this file's.
PublicKey owner_after_swap(const InstanceView& view, std::size_t index) {
  return std::get<ChangeOwner>(std::get<Commit>(view.decided->value.kind).requests[index].operation).new_owner;
}

}  // namespace

// The instance as the file has it, with the Lock certificates that a crash or a bad connection left out.
Task<Outcome<StoredInstance>> Instances::with_certificates(Uid instance) {
  for (int attempt = 0;; ++attempt) {
    ZEF_CO_TRY_ASSIGN(auto& stored, or_storage(file_.instance(instance)));
    if (!stored || stored->locks.empty())
      co_return failed(FailureKind::invalid,
                       fmt::format("no account of this wallet is locked into instance {}", instance.text()));
    const auto is_open = [](const StoredLock& lock) { return !lock.certificate && !lock.settled; };
    if (attempt > 0 || std::ranges::none_of(stored->locks, is_open)) co_return std::move(*stored);
    for (const StoredLock& lock : stored->locks) {
      if (!is_open(lock)) continue;
      ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.driver_of(lock.account));
      const auto finished = co_await driver->finish_pending();
      if (finished) continue;
      if (driver->pending()) co_return std::unexpected(finished.error());
      ZEF_CO_TRY(co_await inspect(instance));  // finds the lock that another copy has made in its place
    }
  }
}

// For a member of a shared account whose delegate is another member: it can only wait.
Task<Outcome<InstanceView>> Instances::await_decision(StoredInstance stored, DesiredDecision desired, Duration time) {
  const StoredLock& lock = stored.locks.front();
  const std::string who = fmt::format("only the member who proposed the lock (key {}) acts for account {} there",
                                      lock.delegate.hex(), lock.account.text());
  if (desired == DesiredDecision::abort)
    co_return failed(FailureKind::other_pending,
                     fmt::format("this wallet cannot abort instance {}: {}; ask that member or another locked "
                                 "participant, or ask the operators for a new epoch, whose sweep ends it",
                                 stored.instance.text(), who));
  const MonotonicTime give_up = drivers_.executor().now() + time;
  Backoff delays(drivers_.quorum().options().retry_delay_min, drivers_.quorum().options().retry_delay_max);
  while (drivers_.executor().now() < give_up) {
    co_await sleep_for(drivers_.executor(), delays.take());
    if (auto view = co_await driver().query(stored.instance); view && view->decided) co_return view;
  }
  co_return failed(FailureKind::unavailable, "no participant has decided it, and " + who);
}

// The view that is decided, or has `executed` requests in place of that. A decision is in the file when this returns.
Task<Outcome<InstanceView>> Instances::decide(StoredInstance stored, DesiredDecision desired, Duration time) {
  std::vector<Certificate> certificates;
  for (const StoredLock& lock : stored.locks)
    if (lock.certificate) certificates.push_back(*lock.certificate);
  ZEF_CO_TRY_ASSIGN(auto& view, co_await driver().query(stored.instance));
  if (stored.decided) view.decided = stored.decided;
  if (!view.decided && !view.executed.empty()) co_return std::move(view);
  if (!view.decided) {
    std::vector<StoredLock> holding;  // a skipped lock must not keep the others from being released
    for (const StoredLock& lock : stored.locks) {
      ZEF_CO_TRY_ASSIGN(const bool skipped, or_storage(is_skipped(lock)));
      if (!skipped) holding.push_back(lock);
    }
    if (!holding.empty()) stored.locks = std::move(holding);
    std::vector<crypto::SigningKey> keys;
    std::vector<Delegate> delegates;
    keys.reserve(stored.locks.size());
    for (const StoredLock& lock : stored.locks) {
      ZEF_CO_TRY_ASSIGN(auto& key, or_storage(keys_.find_key(lock.delegate)));
      ZEF_CO_TRY_ASSIGN(const auto& shared, or_storage(group_of(file_, lock.account)));
      if (!key && shared) continue;
      if (!key) co_return failed(FailureKind::storage, "the account's delegate key is not in this wallet");
      keys.push_back(std::move(*key));
      delegates.push_back({lock.account, &keys.back()});
    }
    ZEF_CO_TRY_SET(view, co_await (delegates.empty() ? await_decision(stored, desired, time)
                                                     : driver().drive(stored.instance, std::move(delegates),
                                                                      certificates, desired, time)));
  }
  add_own_locks(view, certificates);
  if (!stored.decided) ZEF_CO_TRY(or_storage(co_await file_.save_decided(stored.instance, *view.decided)));
  co_return std::move(view);
}

// Appends the decided request to the chain of one of this wallet's accounts.
Task<Outcome<void>> Instances::settle(InstanceView view, StoredLock lock) {
  auto proof = decided_proof(view, *view.index_of(lock.account));
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.driver_of(lock.account));
  if (!proof && driver->chain().next > lock.number) co_return Outcome<void>{};  // skipped in a later epoch (E9)
  if (!proof)
    co_return failed(FailureKind::unavailable,
                     fmt::format("the lock of account {} is not certified yet", lock.account.text()));
  ZEF_CO_TRY(co_await driver->settle(std::move(*proof)));
  drivers_.forget_idle(lock.account);  // its owner may be another key now
  co_return Outcome<void>{};
}

// The account that a confirmed swap gives for this one: executed, and in the file with its new owner.
Task<Outcome<void>> Instances::take_received(InstanceView view, StoredLock lock) {
  const std::size_t index = received_index(view.terms, *view.index_of(lock.account));
  const Proof proof = *decided_proof(view, index);
  const auto requests = requests_of(drivers_.network(), proof);
  ZEF_CHECK(requests);
  const Request& request = *requests->back().request;  // the one that the decision executes
  ZEF_CO_TRY_ASSIGN(auto& executed, co_await drivers_.quorum().execute(proof));
  ZEF_CO_TRY_ASSIGN(const auto& known, or_storage(file_.account(request.account)));
  if (known && known->chain.next > request.sequence_number) {  // settled, or taken before a crash
    drivers_.forget_idle(request.account);
    co_return Outcome<void>{};
  }
  const auto summary = co_await drivers_.quorum().query_account(request.account);
  const PublicKey owner = owner_after_swap(view, index);
  ChainState chain{request.account, owner, executed.next, executed.head, summary ? summary->proven_balance : 0};
  chain.synced = owner == lock.delegate;  // this file's delegate has signed no request of that account
  ZEF_CO_TRY(or_storage(file_.put_account(chain, "")));
  drivers_.forget_idle(request.account);
  co_return Outcome<void>{};
}

Task<Outcome<DriveReport>> Instances::follow_accounts(InstanceView view, std::vector<StoredLock> locks) {
  ZEF_CO_TRY(check_confirmed(view, locks));
  DriveReport report{.instance = view.instance, .decided = Confirmed{}, .finished = true};
  for (const StoredLock& lock : locks) {
    SyncReport ignored;
    ZEF_CO_TRY(co_await accounts_.sync_state(lock.account, ignored));
    if (!std::holds_alternative<AtomicSwap>(view.terms.functionality)) continue;
    report.given.push_back(lock.account);
    const Request& change = view.executed[received_index(view.terms, *view.index_of(lock.account))];
    ZEF_CO_TRY_ASSIGN(const bool is_own,
                      or_storage(keys_.recognise(std::get<ChangeOwner>(change.operation).new_owner)));
    if (!is_own) continue;
    report.received.push_back(change.account);
    ZEF_CO_TRY_ASSIGN(const auto& found, co_await drivers_.quorum().query_account(change.account));
    ZEF_CO_TRY_ASSIGN(const auto& known, or_storage(file_.account(change.account)));
    if (found.owner && (!known || known->chain.next <= change.sequence_number)) {
      ZEF_CO_TRY(or_storage(keys_.recognise(*found.owner)));
      ZEF_CO_TRY(or_storage(file_.put_account(unsynced_chain(change.account, found), "")));
    }
    drivers_.forget_idle(change.account);
  }
  for (const StoredLock& lock : locks) ZEF_CO_TRY(or_storage(co_await file_.save_settled(view.instance, lock.account)));
  std::erase_if(report.given, [&](const Uid& uid) { return std::ranges::count(report.received, uid) > 0; });
  co_return report;
}

Task<Outcome<DriveReport>> Instances::drive(Uid instance, DesiredDecision desired, Duration time) {
  if (!drivers_.is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  if (!keys_.is_unlocked()) co_return failed(FailureKind::invalid, still_locked);
  const MonotonicTime deadline = drivers_.executor().now() + time;
  const auto left = [&] { return std::max(deadline - drivers_.executor().now(), Duration::zero()); };
  DriveReport report{.instance = instance};
  // A failure that a longer wait may fix goes into the report.
  const auto open = [&](const Failure& failure) -> Outcome<DriveReport> {
    if (failure.kind != FailureKind::unavailable) return std::unexpected(failure);
    report.why = failure.message;
    return report;
  };

  auto stored = co_await with_certificates(instance);
  if (!stored) co_return open(stored.error());
  const auto view = co_await decide(*stored, desired, left());
  if (!view) co_return open(view.error());
  if (!view->decided) {
    const auto followed = co_await follow_accounts(*view, stored->locks);
    co_return followed ? followed : open(followed.error());
  }
  report.decided = view->decision();
  // Its own accounts first: one of this wallet may be what another one receives.
  for (const StoredLock& lock : stored->locks) {
    if (lock.settled) continue;
    if (auto done = co_await settle(*view, lock); !done) co_return open(done.error());
  }
  const bool swapped = std::holds_alternative<Confirmed>(*view->decision()) &&
                       std::holds_alternative<AtomicSwap>(view->terms.functionality);
  for (const StoredLock& lock : stored->locks) {
    if (swapped) {
      const std::size_t index = received_index(view->terms, *view->index_of(lock.account));
      const Uid& account = view->terms.accounts[index].account;
      const PublicKey owner = owner_after_swap(*view, index);
      ZEF_CO_TRY_ASSIGN(const bool is_own, or_storage(keys_.recognise(owner)));
      if (is_own && !lock.settled)
        if (auto done = co_await take_received(*view, lock); !done) co_return open(done.error());
      if (is_own)
        report.received.push_back(account);
      else
        log::warning("wallet", "account {} went to key {}, which this wallet lacks: another wallet locked account {}",
                     account.text(), owner.hex(), lock.account.text());
      report.given.push_back(lock.account);
    }
    ZEF_CO_TRY(or_storage(co_await file_.save_settled(instance, lock.account)));
  }
  report.finished = true;
  const auto both = [&](const Uid& uid) { return std::ranges::find(report.received, uid) != report.received.end(); };
  std::erase_if(report.given, both);  // from one account of this wallet to another
  static_cast<void>(
      co_await driver().execute_all(*view, std::min<Duration>(left(), drivers_.quorum().options().operation_time_max)));
  co_return report;
}

Task<Outcome<std::vector<DriveReport>>> Instances::finish_decided() {
  ZEF_CO_TRY_ASSIGN(const auto& entries, or_storage(all()));
  std::vector<DriveReport> finished;
  std::optional<Failure> first_failure;
  for (const InstanceEntry& entry : entries) {
    if (entry.finished || entry.locked.empty()) continue;
    const auto about = co_await inspect(entry.instance);
    if (about ? !about->decided : about.error().kind == FailureKind::out_of_date) continue;
    auto driven =
        about ? co_await drive(entry.instance, DesiredDecision::confirm, drivers_.quorum().options().query_time_max)
              : std::unexpected(about.error());
    if (driven && !driven->finished) driven = failed(FailureKind::unavailable, driven->why);
    if (driven)
      finished.push_back(std::move(*driven));
    else if (!first_failure)
      first_failure = std::move(driven.error());
  }
  if (first_failure) co_return std::unexpected(std::move(*first_failure));
  co_return finished;
}

}  // namespace zef::wallet
