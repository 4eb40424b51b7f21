// Synchronises an account's state and history from the validators. Its credits are read in credits.cpp.
#include <fmt/core.h>

#include "client/account/groups.h"
#include "client/quorum/proofs.h"
#include "wallet/accounts.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/history_pages.h"

namespace zef::wallet {
namespace {

// Whether the request opens an account for the wallet, or describes a group with one of its keys.
Result<bool> names_wallet(Keys& keys, const Request& request) {
  if (const auto* open = std::get_if<OpenAccount>(&request.operation)) return keys.acts_for(open->new_owner);
  for (const Group& group : described_groups(request))
    for (const PublicKey& key : group.keys)
      if (auto mine = keys.recognise(key); !mine || *mine) return mine;
  return false;
}

}  // namespace

Task<Outcome<SyncReport>> Accounts::sync_received(Uid account_uid) {
  if (!drivers_.is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  if (const auto known = view(account_uid); !known) co_return std::unexpected(as_failure(known.error()));
  SyncReport report;
  ZEF_CO_TRY(co_await sync_credits(std::move(account_uid), report));
  co_return report;
}

// Credits are recorded first, so that the history shows them before the operations that spent them.
Task<Outcome<SyncReport>> Accounts::sync(Uid account_uid) {
  SyncReport report;
  const WallTime began = drivers_.executor().wall_now();
  ZEF_CO_TRY_ASSIGN(const SequenceNumber next, co_await sync_state(account_uid, report));
  ZEF_CO_TRY(co_await sync_credits(account_uid, report));
  if (report.delivered > 0) ZEF_CO_TRY(co_await sync_state(account_uid, report));  // for its balance
  ZEF_CO_TRY(co_await sync_history(account_uid, next, report));
  ZEF_CO_TRY(or_storage(co_await file_.save_sync_time(account_uid, began)));
  co_return report;
}

Task<Outcome<void>> Accounts::sync_operations(Uid account_uid, SyncReport& report) {
  ZEF_CO_TRY_ASSIGN(const SequenceNumber next, co_await sync_state(account_uid, report));
  co_return co_await sync_history(std::move(account_uid), next, report);
}

Task<Outcome<SequenceNumber>> Accounts::sync_state(Uid account_uid, SyncReport& report, SyncFor use) {
  ZEF_CO_TRY_ASSIGN(AccountDriver * driver, drivers_.driver_of(account_uid));
  auto summary = co_await driver->refresh();
  if (summary && has_votes(*summary) && (summary->pending || driver->is_member() || use == SyncFor::search)) {
    if (!driver->owned()) {
      ZEF_CO_TRY(co_await follow_owner(account_uid));  // the order may be that of a newer group
      ZEF_CO_TRY_SET(driver, drivers_.driver_of(account_uid));
    }
    const SequenceNumber before = driver->chain().next;
    using enum AccountDriver::Others;  // a search must not report a reference as unpaid while it is pending
    ZEF_CO_TRY(co_await driver->finish_others(use == SyncFor::search ? released : certifiable));
    if (driver->chain().next != before) summary = co_await driver->refresh();
  }
  if (!summary) co_return std::unexpected(summary.error());
  report.balance = summary->balance;
  const SequenceNumber next = driver->chain().next;
  if (summary->owner && !driver->owned()) {
    ZEF_CO_TRY_ASSIGN(const auto& mine, or_storage(keys_.recognise(*summary->owner)));
    if (mine) drivers_.forget_idle(account_uid);  // it lacks this key
  }
  co_return next;
}

// What the account executed while this wallet did not know: made by a copy of it, or before it was imported. Saved part
// by part, as a long history with its certificates may be larger than memory.
//
// Anyone can give the wallet an account, so only the requests that it executed as the wallet's add groups and accounts.
Task<Outcome<void>> Accounts::sync_history(Uid uid, SequenceNumber to, SyncReport& report) {
  std::optional<PublicKey> owner;  // before the request at hand, once that is known
  bool is_looked_up = false;
  ZEF_CO_TRY_ASSIGN(const std::uint64_t entered, or_storage(file_.read_number(setting::entered(uid))));
  ZEF_CO_TRY_ASSIGN(SequenceNumber from, or_storage(file_.first_missing(uid, to)));
  while (from < to) {
    ZEF_CO_TRY_ASSIGN(auto& proofs,
                      co_await fetch_history_page(drivers_.quorum(), uid, from, to, "; synchronise again later"));
    const auto last = form_of(proofs.back());
    ZEF_CHECK(last);  // verified by the driver
    const SequenceNumber next(std::min(to.value(), last->back().request->sequence_number.value() + 1));
    for (const Proof& proof : proofs) {  // first, as saved history is never read again
      const auto requests = form_of(proof);
      for (const auto& item : *requests) {
        const Request& request = *item.request;
        if (request.sequence_number < from) continue;
        const auto* commit = &item == &requests->back() ? std::get_if<Commit>(&proof.certificate.value.kind) : nullptr;
        ZEF_CO_TRY_ASSIGN(const bool is_named, or_storage(names_wallet(keys_, request)));
        if (is_named || commit != nullptr) {
          if (!std::exchange(is_looked_up, true) && !owner) ZEF_CO_TRY_SET(owner, co_await owner_before(uid, from));
          ZEF_CO_TRY_ASSIGN(
              const bool was_ours,
              or_storage(owner ? keys_.acts_for(*owner) : Result<bool>(request.sequence_number.value() >= entered)));
          if (was_ours) ZEF_CO_TRY(take_accounts(request, commit, report));
        }
        if (const auto* change = std::get_if<ChangeOwner>(&request.operation)) owner = change->new_owner;
      }
    }
    ZEF_CO_TRY(or_storage(co_await file_.save_history(std::move(proofs), from, next)));
    report.executed += next.value() - from.value();
    from = next;
  }
  co_return Outcome<void>{};
}

Task<Outcome<std::optional<PublicKey>>> Accounts::owner_before(Uid uid, SequenceNumber at) {
  ZEF_CO_TRY_ASSIGN(const auto& owner, or_storage(file_.last_new_owner(uid, at)));
  const auto parent = uid.parent();
  if (owner || !parent) co_return owner;
  const SequenceNumber number(uid.parts().back());
  auto proof = file_.find_proof(*parent, number);
  if (!proof)
    if (auto fetched = co_await drivers_.quorum().fetch_proof(*parent, number)) proof = std::move(*fetched);
  const Request* opening = proof ? vouched_request(*proof, number) : nullptr;
  if (const auto* open = opening != nullptr ? std::get_if<OpenAccount>(&opening->operation) : nullptr)
    co_return open->new_owner;
  co_return failed(
      FailureKind::unavailable,
      fmt::format("no reachable validator has the opening of account {}; synchronise again later", uid.text()));
}

Outcome<void> Accounts::take_accounts(const Request& executed, const Commit* commit, SyncReport& report) {
  for (const Group& group : described_groups(executed)) ZEF_TRY(or_storage(keys_.recognise_group(group)));
  // A confirmed swap names the new owners of all its accounts.
  for (const Request& request : commit != nullptr ? std::span(commit->requests) : std::span(&executed, 1)) {
    // Not synced: what it did since is still to be seen.
    ChainState chain{.head = hash_of(drivers_.network().id, request)};
    if (const auto* open = std::get_if<OpenAccount>(&request.operation)) {
      chain.account = open->new_id;
      chain.owner = open->new_owner;
    } else if (const auto* change = std::get_if<ChangeOwner>(&request.operation)) {
      chain.account = request.account;
      chain.owner = change->new_owner;
      chain.next = SequenceNumber(request.sequence_number.value() + 1);
    } else {
      continue;
    }
    ZEF_TRY_ASSIGN(const auto& known, or_storage(file_.account(chain.account)));
    if (known) continue;
    ZEF_TRY_ASSIGN(const auto& mine, or_storage(keys_.acts_for(chain.owner)));
    if (!mine) continue;
    ZEF_TRY(or_storage(file_.put_setting(setting::unconfirmed(chain.account), "")));
    ZEF_TRY(or_storage(file_.put_account(chain, "")));
    report.found.push_back(chain.account);
  }
  return {};
}

}  // namespace zef::wallet
