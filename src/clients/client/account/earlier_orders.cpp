// The part of an AccountDriver that completes what it has saved earlier: the pending order, and that order's sequel
// (account_driver.h).
#include <fmt/core.h>

#include "base/log.h"
#include "client/account/contest.h"
#include "client/account_driver.h"

namespace zef::client {

Task<Outcome<void>> AccountDriver::finish_pending() {
  const Turn turn = co_await take_turn();
  while (pending_ || sequel_) {
    ZEF_CO_TRY(co_await certify_earlier());
    if (pending_lock()) break;
    if (proof_) ZEF_CO_TRY(co_await execute_earlier());
  }
  co_return Outcome<void>{};
}

Task<Outcome<Completed>> AccountDriver::run_sequel() {
  const Turn turn = co_await take_turn();
  ZEF_CO_TRY(co_await certify_sequel());
  co_return co_await complete_pending();
}

Task<Outcome<void>> AccountDriver::finish_earlier() {
  // A sweep (E9) or another copy of the key may have ended a lock.
  const bool late_lock = pending_lock() && pending_->request.epoch < quorum_.network().epoch;
  if (late_lock) (void)co_await certify_pending();
  if (pending_lock()) (void)co_await adopt_network();
  if (const auto instance = locked_into())
    co_return failed(FailureKind::other_pending,
                     fmt::format("account {} is locked into instance {}: confirm or abort that first", uid().text(),
                                 instance->text()));
  while (pending_ || sequel_) {
    const auto certified = co_await certify_earlier();
    if (!certified)
      co_return failed(
          certified.error().kind,
          fmt::format("an earlier operation of account {} {}: {}", chain_.account.text(),
                      pending_ || sequel_ ? "is not finished" : "did not happen", certified.error().message),
          certified.error().refusal);
    if (proof_) ZEF_CO_TRY(co_await execute_earlier());
  }
  if (!chain_.synced) {
    ZEF_CO_TRY(co_await adopt_network());
    if (!chain_.synced)
      co_return failed(FailureKind::not_found, fmt::format("account {} has no owner yet: too few validators have "
                                                           "executed the operation that opens it; try again later",
                                                           uid().text()));
  }
  co_return Outcome<void>{};
}

Task<Outcome<void>> AccountDriver::certify_earlier() {
  if (!pending_) return certify_sequel();
  if (!proof_ && std::holds_alternative<CloseAccount>(pending_->request.operation)) return cancel_closing();
  return certify_pending();
}

// A certified request is final, so it is reported even if its execution fails.
Task<Outcome<void>> AccountDriver::execute_earlier() {
  if (!is_claimed()) note_finished(pending_->request);
  ZEF_CO_TRY(co_await execute_pending());
  co_return Outcome<void>{};
}

void AccountDriver::note_finished(const Request& request) const {
  if (policy_.on_finished) policy_.on_finished(request);
}

Task<Outcome<void>> AccountDriver::certify_sequel() {
  if (pending_ && sequel_) {
    ZEF_CO_TRY(co_await certify_pending());
    if (!sequel_) co_return Outcome<void>{};  // adopt_sequel()
    ZEF_CO_TRY(co_await execute_pending());
  }
  while (sequel_ && sequel_->request.previous == chain_.head) {
    ZEF_CO_TRY(check_signer(true));
    const Request request = make_request(sequel_->request.operation);
    if (auto allowed = policy_.check_fee(quorum_.network(), request); !allowed) {  // a new epoch may have raised it
      ZEF_CO_TRY(co_await adopt_network(Fresh::operations));
      if (proof_) co_return Outcome<void>{};
      if (sequel_) co_return allowed;  // it stays, for a higher limit or a skip
      break;
    }
    auto certified = co_await try_request(request, {.references = sequel_->references}, std::nullopt);
    if (proof_) co_return Outcome<void>{};
    if (certified || pending_) co_return certified;  // it is the pending order now
    const FailureKind why = certified.error().kind;
    if (why == FailureKind::out_of_date && quorum_.network().epoch != request.epoch) continue;
    if (why != FailureKind::unavailable && why != FailureKind::storage) ZEF_CO_TRY(co_await drop_sequel());
    co_return certified;
  }
  ZEF_CO_TRY(co_await drop_sequel());
  co_return failed(
      FailureKind::out_of_date,
      fmt::format("another request of account {} has taken the place of this one, which never happens", uid().text()));
}

Task<Outcome<void>> AccountDriver::drop_sequel() {
  if (sequel_ && storage_)
    if (const auto dropped = co_await storage_->drop_sequel(uid()); !dropped)
      co_return std::unexpected(as_failure(dropped.error()));
  sequel_.reset();
  co_return Outcome<void>{};
}

// Earlier releases closed accounts with CloseAccount, which destroys whatever has arrived since it was signed. A contest
// for a Skip completes the closing only if it may have been certified.
Task<Outcome<void>> AccountDriver::cancel_closing() {
  if (!can_sign()) {
    ZEF_CO_TRY_ASSIGN(const auto& found, co_await quorum_.query_account(uid()));
    if (found.next > chain_.next || found.pending == hash_of(quorum_.network().id, pending_->request))
      co_return co_await certify_pending();
    co_return failed(FailureKind::other_pending, fmt::format("the unfinished closing of account {} would destroy its "
                                                             "balance, and only a skip can cancel it",
                                                             uid().text()));
  }
  ZEF_CO_TRY_ASSIGN(auto& skip, co_await decide({.request = make_request(Skip{})}));
  if (!skip) co_return Outcome<void>{};
  log::warning("client", "cancelled the unfinished closing of account {}, which would destroy its balance",
               uid().text());
  ZEF_CO_TRY(co_await complete_unsaved(std::move(*skip)));
  co_return Outcome<void>{};
}

}  // namespace zef::client
