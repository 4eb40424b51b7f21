// The part of an AccountDriver that acts for a member of a shared account, and submits order files (account_driver.h).
#include <fmt/core.h>

#include "client/account/contest.h"
#include "client/account/groups.h"
#include "protocol/verification.h"

namespace zef::client {

void AccountDriver::join(Membership membership) {
  ZEF_CHECK(!membership.keys.empty());
  group_key_ = group_key(membership.group);
  membership_ = std::move(membership);
}

// ---- what callers run

Task<Outcome<Request>> AccountDriver::draft(Operation operation, std::optional<Proof> start) {
  const Turn turn = co_await take_turn();
  ZEF_CO_TRY(co_await prepare_member());
  // Before a sweep, only replaced validators may know that the number is used.
  if (quorum_.network().epoch > first_epoch && !pending_) ZEF_CO_TRY(co_await adopt_network(Fresh::operations));
  ZEF_CO_TRY(check_signer(false));
  ZEF_CO_TRY_ASSIGN(auto& request, next_request(quorum_.network(), chain_, std::move(operation)));
  ZEF_CO_TRY(co_await check_against_rules(request, start));
  co_return std::move(request);
}

Task<Outcome<std::optional<Completed>>> AccountDriver::examine(Request request, std::optional<Proof> start) {
  const Turn turn = co_await take_turn();
  co_return co_await check_drafted(std::move(request), std::move(start));
}

Task<Outcome<Completed>> AccountDriver::submit(ApprovedOrder order) {
  const Request request = order_in(order).request;
  ZEF_CHECK(!std::holds_alternative<LockInto>(request.operation));
  const Turn turn = co_await take_turn();
  ZEF_CO_TRY_ASSIGN(auto& executed, co_await check_drafted(request, std::nullopt));
  if (executed) co_return std::move(*executed);
  auto unsaved = co_await certify_approved(std::move(order));
  if (!unsaved && unsaved.error().kind == FailureKind::out_of_date && chain_.next > request.sequence_number)
    co_return co_await find_executed(quorum_, request);  // another holder of the file may have been faster
  ZEF_CO_TRY(unsaved);
  if (*unsaved) co_return co_await complete_unsaved(std::move(**unsaved));
  if (pending_->request == request) co_return co_await complete_pending();
  ZEF_CO_TRY(co_await execute_earlier());
  co_return co_await find_executed(quorum_, request);
}

Task<Outcome<Certificate>> AccountDriver::submit_lock(ApprovedOrder order) {
  const Request request = order_in(order).request;
  const Uid instance = std::get<LockInto>(request.operation).instance;
  const Turn turn = co_await take_turn();
  ZEF_CO_TRY(co_await check_drafted(request, order_in(order).proof));
  ZEF_CO_TRY_ASSIGN(auto& unsaved, co_await certify_approved(std::move(order)));
  if (unsaved && std::holds_alternative<Lock>(unsaved->value.kind)) co_return std::move(*unsaved);
  if (!unsaved && locked_into() == instance) co_return co_await certify_lock(instance);
  co_return failed(FailureKind::out_of_date,
                   fmt::format("account {} can no longer be locked into instance {}", uid().text(), instance.text()));
}

// ---- steps

// An order that has lost its number is no reason to refuse the next one. Nor is one whose round was spoilt, because only
// new approvals can get that number decided.
// An order without a certificate that this wallet cannot or must not complete may be replaced likewise.
Task<Outcome<void>> AccountDriver::prepare_member() {
  const bool is_closing = pending_ && std::holds_alternative<CloseAccount>(pending_->request.operation);
  if ((is_closing || pending_lock()) && !proof_ && !lock_) {
    const auto certified = co_await certify_earlier();
    if (!certified &&
        (is_closing ? certified.error().kind == FailureKind::other_pending : is_contended(certified.error())))
      co_return Outcome<void>{};
  }
  auto prepared = co_await finish_earlier();
  if (!prepared && prepared.error().kind == FailureKind::out_of_date && !pending_) prepared = co_await finish_earlier();
  if (prepared) prepared = co_await complete_others();
  co_return !prepared && is_contended(prepared.error()) ? Outcome<void>{} : prepared;
}

Task<Outcome<std::optional<Completed>>> AccountDriver::check_drafted(Request request, std::optional<Proof> start) {
  if (pending_ && pending_->request == request) co_return std::nullopt;
  const auto prepared = co_await prepare_member();
  if (!prepared && !pending_ && std::holds_alternative<LockInto>(request.operation)) {
    // What holds the account may be this very lock, which another member has begun.
    const auto found = co_await quorum_.query_account(uid());
    if (found && found->pending == hash_of(quorum_.network().id, request)) co_return std::nullopt;
  }
  ZEF_CO_TRY(prepared);
  if (request.account == uid() && request.sequence_number < chain_.next) {
    ZEF_CO_TRY_ASSIGN(auto& executed, co_await find_executed(quorum_, std::move(request)));
    co_return std::move(executed);
  }
  ZEF_CO_TRY(check_continues(quorum_.network(), chain_, request));
  if (key_ || membership_) ZEF_CO_TRY(check_signer(false));
  ZEF_CO_TRY(co_await check_against_rules(std::move(request), start));
  co_return std::nullopt;
}

Task<Outcome<std::optional<Certificate>>> AccountDriver::certify_approved(ApprovedOrder approved) {
  const RequestOrder order = order_in(approved);
  if (proof_ || lock_) co_return std::nullopt;
  if (order.owner != chain_.owner)
    co_return failed(FailureKind::not_owner,
                     fmt::format("the group that approved the order does not own account {}", uid().text()));
  Contender contender{.request = order.request, .start = order.proof};
  if (auto* attempt = std::get_if<ApprovedAttempt>(&approved)) {
    contender.approved = std::move(*attempt);
    // A lock of this request must be resent or carried, because the attempt could use up its round.
    contender.reports = std::exchange(reports_, {});
  } else if (!pending_) {
    crypto::RootCache roots(1);
    if (!std::get<SavedOrder>(approved).released && !is_authorised(quorum_.network().id, roots, order))
      co_return failed(FailureKind::invalid, "the order lacks the approvals that its group requires");
    ZEF_CO_TRY(co_await make_pending(std::get<SavedOrder>(std::move(approved))));
  }
  co_return co_await decide(std::move(contender));
}

Outcome<void> AccountDriver::check_signer(bool alone) const {
  if (chain_.closed) return failed(FailureKind::closed, fmt::format("account {} is closed", uid().text()));
  if (is_member() && alone && !membership_->suffices())
    return failed(FailureKind::not_owner,
                  fmt::format("account {} is shared, and each operation needs the approval of {} of its {} members",
                              uid().text(), membership_->group.threshold, membership_->group.keys.size()));
  if (is_member() || owned()) return {};
  if (!key_ && !membership_)
    return failed(FailureKind::invalid, fmt::format("this wallet has no key for account {}", uid().text()));
  return failed(FailureKind::not_owner, fmt::format("account {} now belongs to another key; if another copy of this "
                                                    "wallet has rotated it, synchronise and try again",
                                                    uid().text()));
}

}  // namespace zef::client
