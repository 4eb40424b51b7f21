// The part of an AccountDriver that acts for a member of a shared account (account_driver.h). Members race for a sequence
// number as copies of a key do (copies.cpp), but a member cannot sign another's request again: it fetches the complete
// order from the validators (S4).
#include <fmt/core.h>

#include "client/groups.h"
#include "client/tags.h"
#include "protocol/signing.h"

namespace zef::client {

Task<Result<void>> AccountStorage::drop_order(Request /*refused*/) { co_return Result<void>{}; }

void AccountDriver::join(Membership membership) {
  ZEF_CHECK(!membership.keys.empty());
  group_key_ = group_key(membership.group);
  membership_ = std::move(membership);
  share();
}

// ---- what callers run

Task<Outcome<Request>> AccountDriver::draft(Operation operation, std::optional<Proof> start) {
  const Turn turn = co_await take_turn();
  ZEF_CO_TRY(co_await prepare_member());
  ZEF_CO_TRY(co_await learn_opening_epoch());
  ZEF_CO_TRY(tag(operation));
  ZEF_CO_TRY_ASSIGN(auto& request, next_request(quorum_.network(), chain_, std::move(operation)));
  ZEF_CO_TRY(co_await check_against_rules(request, start));
  co_return std::move(request);
}

Task<Outcome<std::optional<Completed>>> AccountDriver::examine(Request request, std::optional<Proof> start) {
  const Turn turn = co_await take_turn();
  co_return co_await check_drafted(std::move(request), std::move(start));
}

Task<Outcome<Completed>> AccountDriver::submit(RequestOrder order) {
  ZEF_CHECK(!std::holds_alternative<LockInto>(order.request.operation));
  const Turn turn = co_await take_turn();
  if (pending_ && pending_->request == order.request) ZEF_CO_TRY(co_await check_pending_loss());
  ZEF_CO_TRY_ASSIGN(auto& executed, co_await take_order(std::move(order)));
  if (executed) co_return std::move(*executed);
  co_return co_await complete_pending();
}

Task<Outcome<Certificate>> AccountDriver::submit_lock(RequestOrder order) {
  const Uid instance = std::get<LockInto>(order.request.operation).instance;
  const Turn turn = co_await take_turn();
  ZEF_CO_TRY(co_await take_order(std::move(order)));
  co_return co_await certify_lock(instance);
}

// ---- steps

// A pending order that has lost its number is no reason to refuse the next one.
Task<Outcome<void>> AccountDriver::prepare_member() {
  auto prepared = co_await prepare();
  if (!prepared && prepared.error().kind == FailureKind::out_of_date && !pending_) prepared = co_await prepare();
  co_return prepared;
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
  ZEF_CO_TRY(co_await check_against_rules(std::move(request), start));
  co_return std::nullopt;
}

// Makes the order the pending one, unless it was executed already.
Task<Outcome<std::optional<Completed>>> AccountDriver::take_order(RequestOrder order) {
  crypto::RootCache roots(1);
  if (!is_authorised(quorum_.network().id, roots, order))
    co_return failed(FailureKind::invalid, "the order lacks the approvals that its group requires");
  auto executed = co_await check_drafted(order.request, order.proof);
  if (!executed || *executed || pending_) co_return executed;
  if (!acts_for(order.owner))
    co_return failed(FailureKind::not_owner,
                     fmt::format("the group that approved the order does not own account {}", uid().text()));
  ZEF_CO_TRY(co_await make_pending(std::move(order)));
  co_return std::nullopt;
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
  return failed(FailureKind::not_owner,
                fmt::format("account {} now belongs to another key; this wallet cannot sign for it", uid().text()));
}

// Two members' equal payments must stay two. Two equal descriptions of a group are better one.
Outcome<void> AccountDriver::tag(Operation& operation) const {
  const bool tagged = is_member() ? tag_of(operation) == nullptr && !described_by(operation) : tagged_;
  return tagged ? add_tag(operation, quorum_.rng()) : Outcome<void>{};
}

RequestOrder AccountDriver::approve_alone(Request request, std::optional<Proof> start) const {
  const NetworkId& network = quorum_.network().id;
  std::vector<MemberApproval> approvals;
  for (const crypto::SigningKey& key : membership_->keys)
    approvals.push_back(approve(network, membership_->group, hash_of(network, request), key).value());
  return group_order(network, std::move(request), membership_->group, std::move(approvals), std::move(start)).value();
}

// An order that validators refuse blocks nothing there, so it must not keep this member from approving another one. The
// approval stays on record (S6). A member that signs alone has no other record than the order, and keeps it.
Task<void> AccountDriver::drop_refused() {
  if (is_member() && !membership_->suffices() &&
      (storage_ == nullptr || co_await storage_->drop_order(pending_->request)))
    forget_pending();
}

}  // namespace zef::client
