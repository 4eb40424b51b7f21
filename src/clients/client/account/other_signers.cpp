// The part of an AccountDriver that completes the orders of other copies of its key, and of other members
// (account_driver.h).
#include <fmt/core.h>

#include "base/log.h"
#include "base/mutant.h"
#include "client/account/contest.h"
#include "client/account/groups.h"
#include "client/account_driver.h"
#include "client/instance_driver.h"
#include "client/quorum/verdict.h"
#include "protocol/votes.h"

namespace zef::client {
namespace {

// The request of the highest lock, if it is a transfer.
std::optional<Request> highest_transfer(const std::vector<Commitment>& reports) {
  const Release* highest = nullptr;
  for (const Commitment& report : reports)
    if (report.lock && (highest == nullptr || report.lock->rank() > highest->rank())) highest = &*report.lock;
  if (highest == nullptr || !std::holds_alternative<Transfer>(highest->request().operation)) return std::nullopt;
  return highest->request();
}

}  // namespace

void AccountDriver::note_other_signer() {
  if (!std::exchange(has_other_signer_, true) && policy_.sole_signer)
    log::warning("client", "another wallet signs for account {}, so this one no longer acts as its sole signer",
                 uid().text());
}

// S4. Empty if no validator reports a vote, or the driver has no key with which to ask.
Task<std::vector<Commitment>> AccountDriver::read_commitments(AccountSummary found) {
  if (!has_votes(found) || !acts_for(found.owner)) co_return std::vector<Commitment>();
  const NetworkId& network = quorum_.network().id;
  const protocol::Asking asking{uid(), found.next};
  AskPending query = membership_ && found.owner == group_key_
                         ? ask_pending(network, membership_->group, asking, membership_->keys.front()).value()
                         : ask_pending(network, asking, *key_);
  co_return co_await quorum_.commitments(std::move(query), std::move(found));
}

Task<std::optional<SavedOrder>> AccountDriver::signed_elsewhere(AccountSummary found) {
  if (!found.pending) co_return std::nullopt;
  std::optional<SavedOrder> order;
  for (Commitment& report : co_await read_commitments(found)) {
    if (report.lock && report.lock->attempt().request == *found.pending &&
        (!order || !order->released || report.lock->rank() > order->released->certificate.vote.rank()))
      order = std::move(*report.lock);
    for (RequestOrder& fast : report.orders)
      if (!order && hash_of(quorum_.network().id, fast.request) == *found.pending) order = std::move(fast);
  }
  co_return order;
}

Task<Outcome<void>> AccountDriver::complete_others(Others which) {
  ZEF_CHECK(!pending_);
  ZEF_CO_TRY_ASSIGN(auto& found, co_await adopt_network());
  if (proof_) ZEF_CO_TRY(co_await execute_earlier());  // adopt_sequel()
  if (found.next != chain_.next) co_return Outcome<void>{};
  reports_ = co_await read_commitments(found);
  const auto is_committed = [](const Commitment& it) { return it.lock || !it.orders.empty(); };
  if (std::ranges::none_of(reports_, is_committed)) co_return Outcome<void>{};
  Contender contender{.reports = reports_};
  if (which == Others::released && can_sign()) contender.request = highest_transfer(reports_);
  auto decided = co_await decide(std::move(contender));
  if (decided && *decided) co_return co_await execute_other(std::move(**decided));
  const std::optional<Refusal> refusal = decided ? std::nullopt : decided.error().refusal;
  if (which == Others::released && refusal && std::holds_alternative<WrongEpoch>(*refusal))  // the number is still open
    co_return failed(FailureKind::unavailable, decided.error().message);
  if (decided || decided.error().kind == FailureKind::out_of_date) co_return Outcome<void>{};
  co_return std::unexpected(decided.error());
}

Task<Outcome<void>> AccountDriver::execute_other(Certificate certificate) {
  const Request request = *request_in(certificate.value);
  note_other_signer();
  if (std::holds_alternative<Lock>(certificate.value.kind)) {
    ZEF_CO_TRY(co_await skip_if_aborted(request, std::move(certificate)));
  } else {
    if (!std::holds_alternative<LockInto>(request.operation)) note_finished(request);
    ZEF_CO_TRY(co_await quorum_.execute(std::move(certificate)));
  }
  log::info("client", "finished an operation that another copy of this wallet started: account={} number={}",
            request.account.text(), request.sequence_number.value());
  ZEF_CO_TRY(co_await adopt_network());
  co_return Outcome<void>{};
}

// A LockInto becomes a Skip once its instance is aborted (L2). Until then, it is for its signer to confirm or abort.
// Without a Lock certificate, the abort lets the account leave its epoch, and the next committee certifies the Skip (E9).
Task<Outcome<void>> AccountDriver::skip_if_aborted(Request lock, std::optional<Certificate> certificate) {
  const Uid instance = std::get<LockInto>(lock.operation).instance;
  const bool is_late = lock.epoch < quorum_.network().epoch;
  const auto locked =
      failed(FailureKind::other_pending,
             fmt::format("account {} is locked into instance {}, by {}: confirm or abort that first{}", uid().text(),
                         instance.text(), is_member() ? "its members" : "another copy of this wallet",
                         is_late ? ", or wait for the sweep of the network's new epoch" : ""));
  if (mutant("restored_lock_stays")) co_return locked;
  InstanceDriver instances(quorum_);
  ZEF_CO_TRY_ASSIGN(auto& view, co_await instances.query(instance));
  const auto index = view.index_of(uid());
  if (!index || view.decision() != Decision(Aborted{})) co_return locked;
  if (!view.locks[*index]) view.locks[*index] = std::move(certificate);
  const auto skip = decided_proof(view, *index);
  if (is_late) {
    const auto migrated = co_await quorum_.migrate_to_newest(uid(), view.decided);
    if (migrated.value_or(0) > 0 && !skip) co_return Outcome<void>{};
  }
  if (!skip) co_return locked;
  ZEF_CO_TRY(co_await quorum_.execute(*skip));
  co_return Outcome<void>{};
}

// Members of the previous committee withhold their standings for a LockInto (E9), or for a vote from before store format 3,
// which lacks the owner's signature. A faulty member may invent either.
Task<Outcome<void>> AccountDriver::free_from_old_epoch(Failure why) {
  const auto is_at_next = [&](const Request& it) {
    return it.account == uid() && it.sequence_number == chain_.next && it.previous == chain_.head;
  };
  for (const Refusal& held : co_await quorum_.holds_on(uid())) {
    const auto* fast = std::get_if<AccountLocked>(&held);
    const auto* released = std::get_if<Contended>(&held);
    const auto* unsigned_vote = std::get_if<PreviousRequestPending>(&held);
    const Request& request = fast ? fast->order.request : released ? released->lock->request() : unsigned_vote->pending;
    if (!is_at_next(request)) continue;
    if (std::holds_alternative<LockInto>(request.operation) && unsigned_vote == nullptr) {
      auto skipped = co_await skip_if_aborted(request, std::nullopt);
      if (skipped) co_return skipped;
      why = std::move(skipped.error());
    } else if (unsigned_vote != nullptr && co_await complete_unsigned(request)) {
      co_return Outcome<void>{};
    }
  }
  co_return std::unexpected(std::move(why));
}

// More than f weight has voted for the request, so the owner has signed it. Signing it again commits the account to nothing.
Task<Outcome<void>> AccountDriver::complete_unsigned(Request request) {
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await quorum_.in(request.epoch).query_account(uid()));
  if (!owned() || found.pending != hash_of(quorum_.network().id, request))
    co_return failed(FailureKind::other_pending, "too few validators have voted for the request");
  BatchSignature signature = co_await quorum_.sign(*key_, request);
  RequestOrder order{request, key_->public_key(), std::move(signature), {}};
  if (const auto* lock = std::get_if<LockInto>(&request.operation)) {
    InstanceDriver instances(quorum_);
    ZEF_CO_TRY_SET(order.proof, co_await instances.start_proof(lock->instance));
  }
  ZEF_CO_TRY_ASSIGN(auto& certificate, co_await quorum_.submit(std::move(order)));
  if (std::holds_alternative<Lock>(certificate.value.kind))
    co_return co_await skip_if_aborted(request, std::move(certificate));
  note_finished(request);
  ZEF_CO_TRY(co_await quorum_.execute(std::move(certificate)));
  co_return Outcome<void>{};
}

}  // namespace zef::client
