// SharedAccounts::review(): what a member verifies before approving an order. The file supplies only the request and two
// groups, each of which is compared with a key that validators or the request name. Everything else comes from a quorum.
// review_offline() has no quorum, and lists what it could not verify.
#include <fmt/core.h>

#include <algorithm>

#include "client/account/groups.h"
#include "client/quorum/proofs.h"
#include "client/quorum/verdict.h"
#include "client/tags.h"
#include "protocol/effects.h"
#include "protocol/instance_rules.h"
#include "protocol/signing.h"
#include "protocol/verification.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/openings.h"
#include "wallet/instances/delegates.h"
#include "wallet/recipients.h"
#include "wallet/shared/drafting.h"
#include "wallet/shared/shared_accounts.h"

namespace zef::wallet {
namespace {

Outcome<void> refuse_shared_swap(WalletFile& file, const Request& request) {
  const auto* start = std::get_if<StartInstance>(&request.operation);
  if (start == nullptr || !std::holds_alternative<AtomicSwap>(start->functionality)) return {};
  for (const Participant& one : start->accounts) {
    ZEF_TRY_ASSIGN(const auto& shared, or_storage(group_of(file, one.account)));
    if (shared || one.account == request.account) return no_swaps(one.account);
  }
  return {};
}

// A locked wallet knows only the keys that its file has used, which after a restore may be none.
std::unexpected<Failure> no_key_for(const DraftOrder& order, Keys& keys, WalletFile& file) {
  const std::string role = fmt::format("{}owns account {}", order.is_shared() ? "is a member of the group that " : "",
                                       order.request.account.text());
  if (!keys.is_unlocked() && file.phrase().value_or(std::nullopt))
    return failed(
        FailureKind::not_owner,
        fmt::format("a dry run does not unlock the wallet, so it cannot search the recovery phrase for a key "
                    "that {}. Without --dry-run and --yes, the command shows the order and asks before it signs",
                    role));
  return failed(
      FailureKind::not_owner,
      fmt::format("no key of this wallet {}; check that this is the right order file and the right wallet", role));
}

std::string single_key_warning(const DraftOrder& order) {
  const bool gives = std::holds_alternative<ChangeOwner>(order.request.operation);
  if (!order.is_shared())
    return gives ? "that key takes over the account and all its money"
                 : "that key owns the new account and its funding";
  return gives ? "a single key takes over the account and all its money; the group loses it"
               : "a single key, not the group, owns the new account and its funding";
}

Amount fee_of_lock(const Network& network, const StartInstance& terms, const Request& lock) {
  Balance fee = cost_of_lock(network, terms, lock, index_of_lock(terms, lock).value());
  for (const Leg& leg : std::get<AtomicPayments>(terms.functionality).legs)
    fee -= leg.from == lock.account ? leg.amount.value() : 0;
  return Amount(static_cast<std::uint64_t>(fee));
}

// An online machine could claim that a payment has failed, and present it again under the next number.
Outcome<void> check_own_history(WalletFile& file, const Request& request, std::vector<std::string>& warnings) {
  const std::uint64_t number = request.sequence_number.value();
  ZEF_TRY_ASSIGN(const auto& known, or_storage(file.request(request.account, request.sequence_number)));
  if (known && known->request != request)
    return failed(FailureKind::out_of_date,
                  fmt::format("this wallet has sent or seen another request as operation {} of account {}", number,
                              request.account.text()));
  constexpr std::uint64_t numbers_compared = 100;
  const auto is_equal = [&](const Request& it) { return without_tag(it.operation) == without_tag(request.operation); };
  for (std::uint64_t age = 1; age <= std::min(number, numbers_compared); ++age) {
    ZEF_TRY_ASSIGN(const auto& before, or_storage(file.approved(request.account, SequenceNumber(number - age))));
    if (std::ranges::none_of(before, is_equal)) continue;
    warnings.push_back(
        fmt::format("this wallet has signed the same as operation {}; both can be executed", number - age));
    break;
  }
  return {};
}

// The terms come from the file's certificate, which must be of the lock's own epoch.
Outcome<void> review_lock_offline(const Network& network, const DraftOrder& order, OrderReview& review) {
  const Request& request = order.request;
  const auto* lock = std::get_if<LockInto>(&request.operation);
  if (lock == nullptr) return {};
  const Request* start = order.start ? find_start(*order.start, lock->instance) : nullptr;
  if (start == nullptr || start->epoch != request.epoch || request.epoch != network.newest().epoch ||
      !verify_one_proof(network, *order.start) || !index_of_lock(started_by(*start), request))
    return failed(FailureKind::invalid,
                  "the settlement's terms cannot be verified; copy network.json.epochs from an online wallet, and pass "
                  "--network");
  const auto* terms = std::get_if<AtomicPayments>(&started_by(*start).functionality);
  if (terms == nullptr) return no_swaps(request.account);
  review.instance = InstanceReport{.instance = lock->instance,
                                   .creator = start->account,
                                   .swap = false,
                                   .legs = {terms->legs.begin(), terms->legs.end()}};
  review.fee = fee_of_lock(network, started_by(*start), request);
  Outcome<void> freeable = check_delegate(request.account, order.group, lock->delegate);
  if (!freeable)
    freeable.error().message +=
        ". If a validator already holds this lock, a member who is online can still approve it; failing that, ask the "
        "operators for a new epoch, whose sweep ends it";
  return freeable;
}

std::vector<std::string> unverified_offline(const DraftOrder& order, bool knows_fee) {
  const Operation& operation = order.request.operation;
  std::vector<std::string> all{"the account's owner and balance",
                               "that this operation is next, and that no other order exists for it"};
  if (!knows_fee) all.push_back(fmt::format("the fee, because epoch {} is unknown here", order.request.epoch.value()));
  if (std::holds_alternative<Transfer>(operation) || order.start)
    all.emplace_back("that the recipients are open, which the wallet that submits the order checks");
  if (order.start) all.emplace_back("that the validators who certified the settlement are still in the committee");
  if (order.new_group) all.emplace_back("that the new group is recorded on the ledger");
  return all;
}

}  // namespace

Task<Outcome<std::vector<std::string>>> SharedAccounts::proposal_warnings(Uid account) {
  std::vector<std::string> warnings;
  if (const auto view = accounts_.view(account); view && view->watched) {
    ZEF_CO_TRY_ASSIGN(const auto& found, co_await drivers_.quorum().query_account(account));
    ZEF_CO_TRY_ASSIGN(const auto& drafts, or_storage(file_.approved(account, found.next)));
    if (!drafts.empty())
      warnings.push_back(
          fmt::format("this wallet has already written an order for operation {}, and only one can be executed; submit "
                      "each order before writing the next",
                      found.next.value()));
    co_return warnings;
  }
  co_return warnings;
}

Task<Outcome<OrderReview>> SharedAccounts::review(DraftOrder order) {
  QuorumDriver& quorum = drivers_.quorum();
  const Request& request = order.request;
  const std::string account = request.account.text();
  OrderReview review;
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await quorum.read_account(request.account, Fresh::operations));
  if (found.next > request.sequence_number) {
    ZEF_CO_TRY_SET(review.executed, co_await find_executed(quorum, request));
    co_return review;
  }
  const ChainState chain{request.account, order.owner(), found.next, found.head, found.proven_balance, found.closed};
  ZEF_CO_TRY(check_continues(quorum.network(), chain, request));
  if (found.owner != chain.owner)
    co_return failed(FailureKind::not_owner, fmt::format("the {} in the order does not own account {}",
                                                         order.is_shared() ? "group" : "key", account));
  // A request that few validators hold may still be the highest lock, which must be completed first.
  const Hash hash = hash_of(drivers_.network().id, request);
  review.is_begun = std::ranges::any_of(found.answers, [&](const auto& one) { return one.second.pending == hash; });
  if (found.pending && !review.is_begun) {
    const std::string rival = fmt::format("validators have voted for another request as operation {} of account {}",
                                          found.next.value(), account);
    // Only an attempt shows that request to a wallet without a key. A fast order could split the votes.
    if (!std::holds_alternative<Skip>(request.operation) || (!order.attempt && order.is_complete()))
      co_return failed(FailureKind::other_pending,
                       rival +
                           ". Complete that one first: run 'zef wallet approve' with its file. If the file is "
                           "lost, have an order from 'zef wallet skip' approved, which recovers it");
    review.warnings.push_back(rival + ", which may have to be completed in place of this order");
  }
  review.balance = found.proven_balance;
  review.fee = fee_with_tag(fee_of(quorum.network(), request), request.operation);
  ZEF_CO_TRY(review_record(order, review));
  const auto view = accounts_.view(request.account);
  if (review.members.empty() && !order.is_complete() && (!view || !view->watched))
    co_return no_key_for(order, keys_, file_);
  if (!view && !review.members.empty())
    review.warnings.push_back(fmt::format("account {} is new to this wallet; approving adds it", account));
  if (order.is_shared()) ZEF_CO_TRY(refuse_shared_swap(file_, request));
  ZEF_CO_TRY(co_await review_lock(order, review));
  ZEF_CO_TRY(co_await review_epoch(request, review));
  ZEF_CO_TRY_ASSIGN(const auto& start, co_await start_for(request.operation));
  if (const auto checked = check_rules(quorum.network(), chain, request, start); !checked)
    co_return failed(kind_of(checked.error()), "validators would refuse the order: " + describe(checked.error()));
  if (const auto* lock = std::get_if<LockInto>(&request.operation))
    review.fee = fee_of_lock(quorum.network(), started_by(*find_start(*start, lock->instance)), request);
  ZEF_CO_TRY(co_await review_new_owner(order, review));
  ZEF_CO_TRY(co_await review_recipients(request, review));
  co_return review;
}

Outcome<OrderReview> SharedAccounts::review_offline(const DraftOrder& order) {
  const Request& request = order.request;
  OrderReview review;
  ZEF_TRY(review_record(order, review));
  if (review.members.empty()) return no_key_for(order, keys_, file_);
  ZEF_TRY(check_own_history(file_, request, review.warnings));
  if (order.is_shared()) ZEF_TRY(refuse_shared_swap(file_, request));
  review.knows_fee = drivers_.network().find(request.epoch) != nullptr;
  review.fee = fee_with_tag(fee_of(drivers_.network(), request), request.operation);
  review.new_group = order.new_group;
  ZEF_TRY(review_lock_offline(drivers_.network(), order, review));
  if (const PublicKey* owner = new_owner_of(request.operation); owner != nullptr && !order.new_group) {
    ZEF_TRY_ASSIGN(const bool is_own, or_storage(keys_.recognise(*owner)));
    review.warnings.push_back(single_key_warning(order) +
                              (is_own ? "; this wallet has the key" : "; this wallet lacks the key"));
  }
  review.unverified = unverified_offline(order, review.knows_fee);
  return review;
}

// What the wallet's own file has on the group, the account and this number.
Outcome<void> SharedAccounts::review_record(const DraftOrder& order, OrderReview& review) {
  const Request& request = order.request;
  if (std::holds_alternative<CloseAccount>(request.operation))
    return failed(
        FailureKind::invalid,
        fmt::format("the order would destroy the balance of account {0} and all later payments to it; write a "
                    "new one with 'zef wallet close {0}', which moves the balance",
                    request.account.text()));
  ZEF_TRY(refuse_network_id(drivers_.network().id, request.operation, order.new_group));
  for (std::size_t member = 0; member < order.group.keys.size(); ++member) {
    ZEF_TRY_ASSIGN(const bool mine, or_storage(keys_.recognise(order.group.keys[member])));
    if (mine) review.members.push_back(static_cast<std::uint8_t>(member));
  }
  if (review.members.empty()) return {};
  ZEF_TRY_ASSIGN(const auto& approved, or_storage(file_.approved(request.account, request.sequence_number)));
  const auto competes = [&](const Request& other) { return other.previous == request.previous && other != request; };
  if (const auto rival = std::ranges::find_if(approved, competes); rival != approved.end()) review.rival = *rival;
  if (!order.attempt && !order.is_complete() && !order.approvals.empty())
    review.warnings.emplace_back(
        "an earlier release wrote this file, so the members who have approved it must do so again");
  return {};
}

// E6: a request of an earlier epoch gets votes only at the first two numbers after the account's move. No honest member
// drafts one after a request of a later epoch.
Task<Outcome<void>> SharedAccounts::review_epoch(const Request& request, OrderReview& review) {
  const Epoch newest = drivers_.quorum().network().epoch;
  if (request.epoch == newest) co_return Outcome<void>{};
  const bool first = request.sequence_number == SequenceNumber(0);
  if (const auto account = first ? request.account.parent() : request.account) {
    const SequenceNumber at(first ? request.account.parts().back() : request.sequence_number.value() - 1);
    const auto proof = co_await drivers_.quorum().fetch_proof(*account, at);
    if (!proof) co_return failed(FailureKind::unavailable, proof.error().message);
    // Not vouched_request(), which omits the Skip of an aborted lock.
    const auto earlier = requests_of(drivers_.quorum().network(), *proof);
    ZEF_CHECK(earlier);  // fetch_proof verified it
    if (std::ranges::any_of(*earlier, [&](const auto& item) {
          return item.request->sequence_number == at && item.request->epoch > request.epoch;
        }))
      co_return failed(FailureKind::out_of_date,
                       fmt::format("the order is for epoch {}, which account {} has left; write a new order",
                                   request.epoch.value(), request.account.text()));
  }
  review.warnings.push_back(
      fmt::format("the order was written in epoch {} and pays that epoch's fee; the network is "
                  "in epoch {}",
                  request.epoch.value(), newest.value()));
  co_return Outcome<void>{};
}

Task<Outcome<void>> SharedAccounts::review_new_owner(const DraftOrder& order, OrderReview& review) {
  const Request& request = order.request;
  const PublicKey* owner = new_owner_of(request.operation);
  if (owner == nullptr) co_return Outcome<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& known, or_storage(file_.group(*owner)));
  const bool is_group = order.new_group || known || (order.is_shared() && *owner == order.owner());
  ZEF_CO_TRY_SET(review.new_group,
                 co_await find_description(drivers_.quorum(), request.account, request.sequence_number, *owner,
                                           is_group ? std::numeric_limits<std::size_t>::max() : recent_pages));
  if (review.new_group) co_return Outcome<void>{};
  if (is_group)
    co_return failed(FailureKind::invalid,
                     fmt::format("the order gives an account to a group whose description is not in the history of "
                                 "account {}, so it could not be restored; write the order with 'zef wallet share' or "
                                 "'zef wallet open --member'",
                                 request.account.text()));
  review.warnings.push_back(single_key_warning(order));
  co_return Outcome<void>{};
}

Task<Outcome<void>> SharedAccounts::review_lock(const DraftOrder& order, OrderReview& review) {
  const auto* lock = std::get_if<LockInto>(&order.request.operation);
  if (lock == nullptr) co_return Outcome<void>{};
  const Uid& account = order.request.account;
  ZEF_CO_TRY_ASSIGN(auto& report, co_await instances_.inspect(lock->instance));
  if (report.swap) co_return no_swaps(account);
  const auto party = std::ranges::find(report.parties, account, &InstanceParty::account);
  review.locked = party != report.parties.end() && party->locked;
  const Outcome<void> freeable = check_delegate(account, order.group, lock->delegate);
  if (!review.locked && !review.is_begun) {
    ZEF_CO_TRY(freeable);
    ZEF_CO_TRY(instances_.check_ready(report, account));
  }
  // A begun order blocks the account already, and its delegate can free the account only once it is complete.
  if (!freeable)
    review.warnings.push_back(
        fmt::format("a validator already holds this lock, which only key {} can then end", lock->delegate.hex()));
  review.instance = std::move(report);
  co_return Outcome<void>{};
}

// An order that was released is completed without another check.
Task<Outcome<void>> SharedAccounts::review_recipients(const Request& request, const OrderReview& review) {
  const auto view = accounts_.view(request.account);
  if (review.is_begun || review.locked || (view && view->pending == request)) co_return Outcome<void>{};
  std::vector<Uid> recipients;
  if (const auto* transfer = std::get_if<Transfer>(&request.operation))
    for (const Payment& payment : transfer->payments)
      if (const auto* account = std::get_if<Account>(&payment.recipient)) recipients.push_back(account->uid);
  std::span<const Leg> legs;
  if (review.instance) legs = review.instance->legs;
  if (const auto* start = std::get_if<StartInstance>(&request.operation))
    if (const auto* payments = std::get_if<AtomicPayments>(&start->functionality)) legs = payments->legs;
  for (const Leg& leg : legs) recipients.push_back(leg.recipient);
  co_return co_await check_recipients(drivers_.quorum(), std::move(recipients));
}

}  // namespace zef::wallet
