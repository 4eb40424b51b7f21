// A wallet's instances, up to the lock: proposing, inspecting, and locking an account.
#include <fmt/core.h>

#include <algorithm>

#include "base/parallel.h"
#include "protocol/instance_rules.h"
#include "wallet/accounts/drivers.h"
#include "wallet/instances.h"
#include "wallet/instances/delegates.h"
#include "wallet/recipients.h"

namespace zef::wallet {

std::unexpected<Failure> no_swaps(const Uid& account) {
  return failed(FailureKind::invalid,
                fmt::format("account {} is shared and cannot join a swap, which would deliver the other account to a "
                            "single key",
                            account.text()));
}

InstanceDriver& Instances::driver() { return driver_ ? *driver_ : driver_.emplace(drivers_.quorum()); }

// ---- proposing

Task<Outcome<StartInstance>> Instances::terms_for(Uid from, std::vector<Uid> accounts, Functionality functionality) {
  constexpr std::size_t accounts_max = decltype(StartInstance::accounts)::max_size_allowed;
  if (accounts.size() < 2 || accounts.size() > accounts_max)
    co_return failed(FailureKind::invalid,
                     fmt::format("an instance needs 2 to {} accounts, not {}", accounts_max, accounts.size()));
  ZEF_CO_TRY(drivers_.signer_of(from));
  if (const auto* settlement = std::get_if<AtomicPayments>(&functionality))
    ZEF_CO_TRY(co_await check_recipients(drivers_.quorum(), settlement->legs));
  StartInstance terms{{}, std::move(functionality), {}};
  auto& participants = terms.accounts;
  for (const Uid& account : accounts) {
    ZEF_CO_TRY_ASSIGN(const auto& shared, or_storage(group_of(file_, account)));
    if (shared && std::holds_alternative<AtomicSwap>(terms.functionality)) co_return no_swaps(account);
    if (shared) ZEF_CO_TRY(check_lockable(account, shared->group));
    if (account == from) {  // the one after the start: the driver knows it
      participants.push_back({account, SequenceNumber(0)});
      continue;
    }
    ZEF_CO_TRY_ASSIGN(const auto& summary, co_await drivers_.quorum().read_account(account, Fresh::operations));
    if (summary.closed) co_return failed(FailureKind::closed, fmt::format("account {} is closed", account.text()));
    participants.push_back({account, summary.next});
  }
  co_return terms;
}

Task<Outcome<Uid>> Instances::propose(Uid from, std::vector<Uid> accounts, Functionality functionality) {
  ZEF_CO_TRY_ASSIGN(auto& terms, co_await terms_for(from, std::move(accounts), std::move(functionality)));
  ZEF_CO_TRY_ASSIGN(const auto& signer, drivers_.signer_of(from));  // made again, perhaps, while we waited
  ZEF_CO_TRY_ASSIGN(auto& started, co_await signer->start_instance(std::move(terms.functionality),
                                                                   {terms.accounts.begin(), terms.accounts.end()}));
  co_return started_by(started.request).new_id;
}

Task<Outcome<Uid>> Instances::propose_swap(Uid from, std::vector<Uid> accounts) {
  return propose(std::move(from), std::move(accounts), AtomicSwap{});
}

Task<Outcome<Uid>> Instances::propose_settlement(Uid from, std::vector<Uid> accounts, std::vector<Leg> legs) {
  if (legs.empty() || legs.size() > decltype(AtomicPayments::legs)::max_size_allowed)
    co_return failed(FailureKind::invalid, "a settlement has 1 to 256 legs");
  AtomicPayments payments{.legs = {legs.begin(), legs.end()}};
  co_return co_await propose(std::move(from), std::move(accounts), std::move(payments));
}

// ---- looking

// Accounts that are looked at side by side.
struct Instances::Parties {
  InstanceView view;
  std::vector<InstanceParty> parties;
  std::optional<Failure> failure;
};

Task<bool> Instances::stands_at(Uid account, SequenceNumber number, Hash head) {
  Uid before = account;
  std::uint64_t last = 0;
  if (number.value() > 0) {
    last = number.value() - 1;
  } else if (const auto parent = account.parent()) {
    before = *parent;
    last = account.parts().back();
    if (last > SequenceNumber::max) co_return false;
  } else {
    co_return head.bytes == drivers_.network().id.bytes;
  }
  const auto proof = co_await drivers_.quorum().fetch_proof(before, SequenceNumber(last));
  if (!proof) co_return false;
  const auto requests = requests_of(drivers_.network(), *proof);
  ZEF_CHECK(requests);  // fetch_proof verified it
  co_return std::ranges::any_of(
      *requests, [&](const auto& item) { return item.request->sequence_number.value() == last && item.hash == head; });
}

Task<void> Instances::look_at_party(std::shared_ptr<Parties> parties, std::size_t index) {
  const Participant& named = parties->view.terms.accounts[index];
  InstanceParty& party = parties->parties[index];
  party = {.account = named.account, .number = named.sequence_number, .locked = parties->view.locks[index].has_value()};
  const auto summary = co_await drivers_.quorum().read_account(named.account, Fresh::operations);
  if (!summary && summary.error().kind != FailureKind::not_found) parties->failure = summary.error();
  if (!summary) co_return;
  party.next = summary->next;
  party.ready = party.locked;  // a quorum voted for the lock, at that number
  const bool is_open = !parties->view.decided && parties->view.executed.empty();
  party.gone = !party.locked && is_open && (summary->next > named.sequence_number || summary->closed);
  if (summary->next != named.sequence_number) co_return;
  party.owner = summary->owner;
  party.balance = summary->proven_balance;
  if (!party.locked) party.ready = co_await stands_at(named.account, named.sequence_number, summary->head);
}

namespace {

InstanceShare share_of(const StartInstance& terms, std::size_t index) {
  InstanceShare share{.account = terms.accounts[index].account};
  const auto* payments = std::get_if<AtomicPayments>(&terms.functionality);
  if (!payments) {
    share.receives = terms.accounts[received_index(terms, index)].account;
    return share;
  }
  for (const Leg& leg : payments->legs) {
    if (leg.from == share.account) share.pays += leg.amount.value();
    if (leg.recipient == share.account) share.gets += leg.amount.value();
  }
  return share;
}

std::string names_of(const std::vector<Uid>& uids) {
  std::string names;
  for (const Uid& uid : uids) names += (names.empty() ? "" : ", ") + uid.text();
  return names;
}

// What this wallet can do, and one line for people.
void advise(InstanceReport& report, bool unsettled) {
  const auto can = [&](InstanceStep step) { report.steps.push_back(step); };
  if (report.decided) {
    const bool confirmed = std::holds_alternative<Confirmed>(*report.decided);
    report.summary = confirmed ? "confirmed" : "aborted";
    if (unsettled) {
      can(InstanceStep::finish);
      report.summary += "; this wallet has not applied the decision yet";
    }
    return;
  }
  std::vector<Uid> gone;
  std::vector<Uid> unready;
  for (const InstanceParty& party : report.parties) {
    if (party.gone) gone.push_back(party.account);
    if (!party.gone && !party.ready) unready.push_back(party.account);
  }
  const bool locked = std::ranges::any_of(report.shares, &InstanceShare::locked);
  const bool open = std::ranges::any_of(report.shares, [](const auto& share) { return !share.locked; });
  if (open && gone.empty() && unready.empty() && !report.expired) can(InstanceStep::accept);
  if (locked && report.waits_for.empty()) can(InstanceStep::confirm);
  if (locked) can(InstanceStep::abort);
  if (!gone.empty())
    report.summary = fmt::format("can only be aborted: account {} has advanced and can no longer lock", names_of(gone));
  else if (report.expired)
    report.summary =
        fmt::format("can only be aborted: its epoch ended before account {} locked", names_of(report.waits_for));
  else if (!unready.empty())
    report.summary =
        fmt::format("too early to lock: account {} has not reached its sequence number", names_of(unready));
  else if (report.waits_for.empty())
    report.summary = "all accounts are locked; ready to confirm";
  else
    report.summary = fmt::format("waiting for account {} to lock", names_of(report.waits_for));
}

}  // namespace

Task<Outcome<void>> Instances::show_forgotten_locks(InstanceView& view) {
  if (!keys_.is_unlocked() || view.decided || !view.executed.empty()) co_return Outcome<void>{};
  std::vector<Certificate> found;
  for (std::size_t index = 0; index < view.terms.accounts.size(); ++index) {
    const Uid account = view.terms.accounts[index].account;
    ZEF_CO_TRY_ASSIGN(const auto& mine, or_storage(file_.account(account)));
    ZEF_CO_TRY_ASSIGN(const auto& shared, or_storage(group_of(file_, account)));
    if (view.locks[index] || !mine || !(mine->has_key || shared) || mine->chain.closed) continue;
    ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.driver_of(account));
    ZEF_CO_TRY_ASSIGN(auto& lock, co_await driver->find_lock(view.instance, view.start));
    if (!lock) continue;
    found.push_back(*lock);
    view.locks[index] = std::move(*lock);
  }
  if (found.empty()) co_return Outcome<void>{};
  co_return co_await driver().show_locks(view.instance, std::move(found));
}

Task<Outcome<void>> Instances::take_locks(const InstanceView& view) {
  for (const std::optional<Certificate>& certificate : view.locks) {
    if (!certificate || !keys_.is_unlocked()) continue;
    const Request& request = std::get<Lock>(certificate->value.kind).request;
    ZEF_CO_TRY_ASSIGN(const auto& account, or_storage(file_.account(request.account)));
    ZEF_CO_TRY_ASSIGN(const auto& stored, or_storage(file_.instance(view.instance)));
    const bool known =
        stored && std::ranges::find(stored->locks, request.account, &StoredLock::account) != stored->locks.end();
    if (!account || known) continue;
    ZEF_CO_TRY_ASSIGN(const auto& mine, or_storage(keys_.recognise(std::get<LockInto>(request.operation).delegate)));
    ZEF_CO_TRY_ASSIGN(const auto& shared, or_storage(group_of(file_, request.account)));
    if (mine || shared) ZEF_CO_TRY(or_storage(co_await file_.save_found_lock(view.start, *certificate)));
  }
  co_return Outcome<void>{};
}

// A settlement has made all its payments. For a swap, only a lock of this wallet rules out mere changes of key.
Outcome<void> Instances::check_confirmed(const InstanceView& view, const std::vector<StoredLock>& locks) {
  if (!std::holds_alternative<AtomicSwap>(view.terms.functionality)) return {};
  for (const StoredLock& lock : locks) {
    const Request& received = view.executed[received_index(view.terms, *view.index_of(lock.account))];
    if (lock.certificate || std::get<ChangeOwner>(received.operation).new_owner == lock.delegate) return {};
  }
  return failed(FailureKind::out_of_date,
                fmt::format("swap {} has ended, and the validators that recorded its decision have retired; the "
                            "histories of its accounts show their new owners",
                            view.instance.text()));
}

Task<Outcome<InstanceReport>> Instances::inspect(Uid instance) {
  if (!drivers_.is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  co_await drivers_.quorum().learn_epochs();
  ZEF_CO_TRY_ASSIGN(auto& view, co_await driver().query(instance));
  ZEF_CO_TRY(co_await show_forgotten_locks(view));
  ZEF_CO_TRY(co_await take_locks(view));
  ZEF_CO_TRY_ASSIGN(auto& stored, or_storage(file_.instance(instance)));
  const std::vector<StoredLock> locks = stored ? stored->locks : std::vector<StoredLock>{};
  for (const StoredLock& lock : locks)
    if (const auto index = view.index_of(lock.account); index && lock.certificate)
      view.locks[*index] = lock.certificate;
  if (stored && stored->decided)
    view.decided = stored->decided;
  else if (stored && view.decided)  // fails beside another process, which loses nothing
    static_cast<void>(co_await file_.save_decided(instance, *view.decided));
  const bool is_inferred = !view.decided && !view.executed.empty();
  if (is_inferred) ZEF_CO_TRY(check_confirmed(view, locks));

  const std::size_t count = view.terms.accounts.size();
  const auto parties = std::make_shared<Parties>(Parties{view, std::vector<InstanceParty>(count)});
  co_await in_parallel(drivers_.executor(), count, count,
                       [&](std::size_t index) { return look_at_party(parties, index); });
  if (parties->failure) co_return std::unexpected(*parties->failure);

  InstanceReport report{.instance = instance,
                        .creator = *instance.parent(),
                        .swap = std::holds_alternative<AtomicSwap>(view.terms.functionality),
                        .parties = parties->parties,
                        .round = view.round(drivers_.network()),
                        .decided = is_inferred ? Decision(Confirmed{}) : view.decision()};
  if (const auto* settlement = std::get_if<AtomicPayments>(&view.terms.functionality))
    report.legs.assign(settlement->legs.begin(), settlement->legs.end());
  for (std::size_t index = 0; index < report.parties.size(); ++index) {
    InstanceParty& party = report.parties[index];
    const bool signed_in = std::ranges::find(locks, party.account, &StoredLock::account) != locks.end();
    ZEF_CO_TRY_ASSIGN(const auto& mine, or_storage(file_.account(party.account)));
    // Once it is decided, only what this wallet locked has a share. A confirmed swap has changed the owners.
    const bool swapped = report.swap && report.decided == Decision(Confirmed{});
    ZEF_CO_TRY_ASSIGN(const auto& shared, or_storage(group_of(file_, party.account)));
    party.mine =
        signed_in || (!swapped && mine && (mine->has_key || shared) && (report.decided || !mine->chain.closed));
    if (report.decided ? signed_in : party.mine) {
      report.shares.push_back(share_of(view.terms, index));
      report.shares.back().locked = party.locked;
    }
    if (swapped && signed_in) {  // another copy may have locked it for a key that this wallet lacks
      const std::size_t other = received_index(view.terms, index);
      const Request& received =
          is_inferred ? view.executed[other] : std::get<Commit>(view.decided->value.kind).requests[other];
      ZEF_CO_TRY_ASSIGN(const bool is_own,
                        or_storage(keys_.recognise(std::get<ChangeOwner>(received.operation).new_owner)));
      if (!is_own) report.shares.back().receives.reset();
    }
    if (!report.decided && !party.locked) report.waits_for.push_back(party.account);
  }
  // E9: a lock counts only in the epoch of its instance.
  report.expired =
      !report.waits_for.empty() && find_start(view.start, instance)->epoch < drivers_.quorum().network().epoch;
  advise(report, std::ranges::any_of(locks, [](const StoredLock& lock) { return !lock.settled; }));
  co_return report;
}

Result<bool> Instances::is_skipped(const StoredLock& lock) {
  if (lock.certificate) return false;
  ZEF_TRY_ASSIGN(const auto& stored, file_.request(lock.account, lock.number));
  return stored && stored->state == RequestState::executed &&
         !std::holds_alternative<ChangeOwner>(stored->request.operation);
}

Result<std::vector<InstanceEntry>> Instances::all() {
  ZEF_TRY_ASSIGN(auto& stored, file_.instances());
  std::vector<InstanceEntry> entries;
  for (const StoredInstance& one : stored) {
    InstanceEntry& entry = entries.emplace_back(InstanceEntry{.instance = one.instance, .proposed_here = one.proposed});
    // follow_accounts() settles locks without a certificate of the decision.
    if (!one.decided && std::ranges::any_of(one.locks, &StoredLock::settled)) entry.decided = Confirmed{};
    entry.finished = one.decided || entry.decided;
    entry.at_ms = one.at_ms;
    if (one.start)
      if (const Request* start = find_start(*one.start, one.instance)) entry.terms = started_by(*start);
    for (const StoredLock& lock : one.locks) {
      ZEF_TRY_ASSIGN(const bool skipped, is_skipped(lock));
      if (skipped && !one.decided && !entry.decided) continue;
      entry.locked.push_back(lock.account);
      entry.finished &= lock.settled;
    }
    if (one.decided)
      if (const auto* commit = std::get_if<Commit>(&one.decided->value.kind)) entry.decided = commit->proposal.decision;
  }
  return entries;
}

// ---- locking

// Section 7: an account that does not stand at its number could be emptied before its owner locks it.
Outcome<void> Instances::check_ready(const InstanceReport& report, const Uid& account) {
  if (report.decided)
    return failed(FailureKind::invalid, fmt::format("instance {} is already decided", report.instance.text()));
  if (report.expired)
    return failed(FailureKind::invalid,
                  fmt::format("the epoch of instance {} has ended, so no account can lock into it; propose a new one",
                              report.instance.text()));
  for (const InstanceParty& party : report.parties) {
    if (party.account == account) continue;
    if (party.gone)
      return failed(
          FailureKind::invalid,
          fmt::format("account {} is at operation {}, past operation {} named by instance {}, and can no longer lock",
                      party.account.text(), party.next.value(), party.number.value(), report.instance.text()));
    if (!party.ready)
      return failed(FailureKind::invalid, fmt::format("account {} is at operation {} and has not reached {}, so its "
                                                      "owner could still empty it; try again later",
                                                      party.account.text(), party.next.value(), party.number.value()));
  }
  if (std::ranges::find(report.parties, account, &InstanceParty::account) == report.parties.end())
    return failed(FailureKind::invalid, fmt::format("account {} is not a participant in instance {}", account.text(),
                                                    report.instance.text()));
  return {};
}

// The delegate is a key that the account needs for every operation (wallet/instances/delegates.h).
Task<Outcome<PublicKey>> Instances::delegate_for(Uid instance, Uid account) {
  ZEF_CO_TRY(co_await accounts_.finish_incoming(account));
  ZEF_CO_TRY_ASSIGN(const auto& report, co_await inspect(std::move(instance)));
  ZEF_CO_TRY_ASSIGN(const auto& shared, or_storage(group_of(file_, account)));
  if (shared && report.swap) co_return no_swaps(account);
  if (shared) ZEF_CO_TRY(check_lockable(account, shared->group));
  ZEF_CO_TRY(check_ready(report, account));
  ZEF_CO_TRY(co_await check_recipients(drivers_.quorum(), report.legs));
  if (shared) co_return shared->group.keys[shared->members.front()];
  ZEF_CO_TRY_ASSIGN(const auto& signer, drivers_.signer_of(account));
  // A pending request precedes the lock, and may replace the key.
  if (const auto finished = co_await signer->finish_pending(); !finished && signer->pending())
    co_return std::unexpected(finished.error());
  co_return signer->chain().owner;
}

Task<Outcome<Accepted>> Instances::accept(Uid instance, Uid account) {
  ZEF_CO_TRY(drivers_.signer_of(account));
  ZEF_CO_TRY_ASSIGN(auto& start, co_await driver().start_proof(instance));
  const StartInstance terms = started_by(*find_start(start, instance));
  ZEF_CO_TRY_ASSIGN(const auto& stored, or_storage(file_.instance(instance)));
  std::optional<PublicKey> delegate;  // signed before a crash: there is no way back
  for (const StoredLock& lock : stored ? stored->locks : std::vector<StoredLock>{})
    if (lock.account == account) delegate = lock.delegate;
  if (!delegate) ZEF_CO_TRY_SET(delegate, co_await delegate_for(instance, account));
  const auto named = std::ranges::find(terms.accounts, account, &Participant::account);
  ZEF_CO_TRY_ASSIGN(const auto& signer, drivers_.signer_of(account));
  ZEF_CO_TRY_ASSIGN(auto& lock,
                    co_await signer->lock_into(instance, named->sequence_number, *delegate, std::move(start)));
  ZEF_CO_TRY(co_await driver().show_locks(instance, std::vector<Certificate>(1, lock)));
  co_return Accepted{std::move(instance), std::move(account), std::move(lock)};
}

}  // namespace zef::wallet
