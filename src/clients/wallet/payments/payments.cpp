// A payment, from its request to its execution. pay_in_turn() shows the steps in order.
//
// Invariant: a payment with a reference is released at sequence number n only if the file has all of the account's
// requests below n, and none of them has the reference's tag (References::may_sign). At most one request is certified per
// number (I1), so at most one certified request has the tag. If another request takes n, the payment starts over.
//
// Invariant: a payment without a reference is never signed after a Skip that the wallet did not know when the call began.
// So a Skip from any copy cancels every such call that has begun, whichever numbers it has tried or lost.
#include "wallet/payments.h"

#include <fmt/core.h>

#include "base/at_exit.h"
#include "base/concurrent.h"
#include "base/mutant.h"
#include "base/overload.h"
#include "client/account/groups.h"
#include "client/tags.h"
#include "protocol/effects.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/history_pages.h"
#include "wallet/payments/payment_draft.h"
#include "wallet/payments/reference_spellings.h"
#include "wallet/payments/repetitions.h"
#include "wallet/recipients.h"

namespace zef::wallet {
namespace {

constexpr int numbers_max = 256;  // that other signers may take first

std::vector<Uid> recipients_of(const PaymentRequest& request) {
  std::vector<Uid> recipients;
  for (const Payment& payment : request.payments)
    if (const auto* to = std::get_if<Account>(&payment.recipient); to != nullptr && !request.key)
      recipients.push_back(to->uid);
  return recipients;
}

// The first number at which a Skip is another copy's. The driver itself completes its Skip, or turns its closing into one.
SequenceNumber first_unknown(const AccountDriver& driver) {
  const auto& own = driver.pending();
  const bool ends_as_skip = own && (std::holds_alternative<Skip>(own->request.operation) ||
                                    std::holds_alternative<CloseAccount>(own->request.operation));
  return ends_as_skip ? SequenceNumber(own->request.sequence_number.value() + 1) : driver.chain().next;
}

// Fails if the account's owner has skipped a number from `next` on and before `end`.
Task<Outcome<void>> refuse_skipped(QuorumDriver& quorum, Uid account, SequenceNumber next, SequenceNumber end) {
  while (next < end) {
    ZEF_CO_TRY_ASSIGN(const auto& page, co_await fetch_operations(quorum, account, next, end));
    next = SequenceNumber(page.back().sequence_number.value() + 1);
    for (const Request& request : page) {
      if (!std::holds_alternative<Skip>(request.operation)) continue;
      const auto skip = co_await find_skip(quorum, account, request.sequence_number);
      if (!skip && skip.error().kind == FailureKind::out_of_date) continue;  // it stands for an aborted lock
      ZEF_CO_TRY(skip);
      co_return failed(FailureKind::out_of_date,
                       fmt::format("the payment was not made: a skip has cancelled it, as operation {} of account {}",
                                   request.sequence_number.value(), account.text()));
    }
  }
  co_return Outcome<void>{};
}

}  // namespace

// What one call of pay() keeps while it starts over. It holds no driver, because synchronising may replace that.
struct Payments::Call {
  PaymentRequest request;
  Concurrent<Outcome<void>> recipients;  // their check shares the first round trip
  SequenceNumber unsearched;             // no Skip before this number cancels the payment
  Balance balance = 0;                   // read only for a payment of everything
  std::optional<Uid> opened{};           // the account that this call has opened for the key
  Balance spent = 0;                     // the fee of that opening
};

Task<Outcome<PaymentResult>> Payments::pay(PaymentRequest request) {
  const Until until = request.until;
  auto result = co_await pay_in_turn(std::move(request));
  auto* paid = result ? std::get_if<Paid>(&*result) : nullptr;
  if (paid != nullptr && until == Until::executed) co_return co_await deliver(std::move(*paid));
  co_return result;
}

Task<PaymentResult> Payments::deliver(Paid paid, bool is_followed) {
  if (paid.is_executed) co_return paid;
  Request request = paid.completed.request;
  const auto driver = drivers_.driver_of(request.account);
  if (!driver) co_return Pending{std::move(request), driver.error()};
  is_followed |= drivers_.turns_of(request.account).is_full();
  auto executed = co_await (*driver)->deliver(std::move(paid.completed), is_followed);
  if (!executed) co_return Pending{std::move(request), std::move(executed.error())};
  paid.completed = std::move(*executed);
  paid.is_executed = true;
  co_return paid;
}

// Returns at the certificate if another payment is waiting.
Task<Outcome<PaymentResult>> Payments::pay_in_turn(PaymentRequest request) {
  ZEF_CO_TRY(drivers_.signer_of(request.from));
  ZEF_CO_TRY(check_form(request));
  if (request.key) ZEF_CO_TRY(accounts_.refuse_group_key(*request.key));
  const PrioritySemaphore::Pass turn = co_await drivers_.turn_to_pay(request.from);
  for (const std::string& reference : request.references)
    if (references_in_flight_.contains(plain_spelling(reference)))
      co_return failed(FailureKind::unavailable, fmt::format("another account is paying '{}' now", reference));
  for (const std::string& reference : request.references) references_in_flight_.insert(plain_spelling(reference));
  const AtExit in_flight([&] {
    for (const std::string& reference : request.references) references_in_flight_.erase(plain_spelling(reference));
  });

  ZEF_CO_TRY_ASSIGN(const AccountDriver* driver, drivers_.signer_of(request.from));
  Call call{request,
            {drivers_.executor(), check_recipients(drivers_.quorum(), recipients_of(request))},
            first_unknown(*driver)};
  Repetitions repetitions(file_, drivers_, accounts_, references_);
  for (int attempt = 0; attempt < numbers_max; ++attempt) {
    ZEF_CO_TRY_ASSIGN(auto& earlier, co_await repetitions.resume(request));
    if (earlier) co_return std::move(*earlier);

    ZEF_CO_TRY_ASSIGN(const SequenceNumber number, co_await next_number(call));
    const Epoch epoch = drivers_.quorum().network().epoch;
    if (!request.references.empty() || request.check) {
      ZEF_CO_TRY_ASSIGN(const bool is_unpaid,
                        or_storage(references_.may_sign(request.from, request.references, number)));
      if (!is_unpaid) ZEF_CO_TRY(co_await accounts_.catch_up(request.from));
      if (!is_unpaid) continue;
    }

    auto result = co_await sign(call, number);
    if (result || result.error().kind == FailureKind::unavailable || result.error().kind == FailureKind::storage)
      co_return result;
    // The payment itself, made by another copy, may be why the account lacks funds or has another owner.
    if (!request.references.empty()) ZEF_CO_TRY(co_await accounts_.catch_up(request.from));
    ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(accounts_.view(request.from)));
    const bool has_moved = view.chain.next != number || drivers_.quorum().network().epoch != epoch;
    if (has_moved && (!request.references.empty() || result.error().kind == FailureKind::out_of_date)) continue;
    ZEF_CO_TRY(co_await call.recipients.result());
    co_return result;
  }
  co_return failed(FailureKind::unavailable,
                   fmt::format("other wallets keep using account {}; try again", request.from.text()));
}

// Completes what the account has begun, unless the attempt can take it along. Returns the number that the payment is to use.
Task<Outcome<SequenceNumber>> Payments::next_number(Call& call) {
  const PaymentRequest& request = call.request;
  ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(accounts_.view(request.from)));
  ZEF_CO_TRY_ASSIGN(AccountDriver * driver, drivers_.signer_of(request.from));
  if (driver->can_carry() && !request.everything && !request.check && !view.pays_by_order())
    co_return driver->chain().next;
  if (const auto ready = co_await driver->get_ready(); !ready) {
    // A new order file may replace an order that cannot be completed, and a reference survives a lost order.
    const FailureKind why = ready.error().kind;
    const bool may_continue = view.pays_by_order()
                                  ? why == FailureKind::other_pending || why == FailureKind::out_of_date
                                  : why == FailureKind::out_of_date && !request.references.empty();
    if (!may_continue) co_return std::unexpected(ready.error());
  }
  // No validator would tell an order file that its number is used.
  if (view.pays_by_order() && !request.references.empty()) ZEF_CO_TRY(co_await accounts_.catch_up(request.from));
  if (request.everything) {
    co_await drivers_.quorum().learn_epochs();  // their fees may differ
    SyncReport state;
    ZEF_CO_TRY(co_await accounts_.sync_state(request.from, state, Accounts::SyncFor::search));
    call.balance = state.balance;
  }
  ZEF_CO_TRY_SET(driver, drivers_.signer_of(request.from));
  co_return driver->chain().next;
}

// Signs the payment as operation `number` and at no other.
Task<Outcome<PaymentResult>> Payments::sign(Call& call, SequenceNumber number) {
  const PaymentRequest& request = call.request;
  if (request.check) ZEF_CO_TRY(co_await request.check());
  ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(accounts_.view(request.from)));
  ZEF_CO_TRY_ASSIGN(const auto& draft, draft_payment(drivers_.quorum(), request,
                                                     {number, call.balance, view.pays_by_order(), call.opened}));
  if (!view.pays_by_order() || !view.approved)  // an order that is written again keeps its fee
    ZEF_CO_TRY(SigningPolicy{request.fee_max}.check_fee(call.spent + draft.fee));
  if (view.pays_by_order()) {
    ZEF_CO_TRY(co_await call.recipients.result());
    const bool is_bound = !request.references.empty() || request.check;
    co_return NeedsApprovals{draft.operation, is_bound ? std::optional(number) : std::nullopt};
  }

  if (request.references.empty())
    ZEF_CO_TRY(co_await refuse_skipped(drivers_.quorum(), request.from, call.unsearched, number));
  call.unsearched = number;
  RunOptions options{.at = number, .until = request.until, .references = request.references};
  if (!mutant("recipient_unchecked")) options.check = [&call] { return call.recipients.result(); };
  if (draft.opening) options.sequel = draft.operation;
  options.is_followed = [&] { return drivers_.turns_of(request.from).has_waiters(); };
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(request.from));
  auto done = co_await driver->run(draft.opening.value_or(draft.operation), std::move(options));
  if (done) {
    Paid paid{std::move(*done), Amount(static_cast<std::uint64_t>(call.spent + draft.fee))};
    paid.is_executed = !driver->pending() || driver->pending()->request != paid.completed.request;
    // Once the caller knows of the payment, an equal one is no repetition of it, even after a crash.
    if (paid.is_executed || request.until == Until::executed || file_.mark_reported(paid.completed.request))
      co_return paid;
    done = failed(FailureKind::storage, "the payment is final, but the wallet's file cannot be written");
  }
  if (const auto& sequel = driver->sequel(); sequel && sequel->request.operation == draft.operation)
    co_return Pending{sequel->request, std::move(done.error())};
  if (const auto& pending = driver->pending(); pending && pending->request.operation == draft.operation)
    co_return Pending{pending->request, std::move(done.error())};
  if (draft.opening) {
    ZEF_CO_TRY_ASSIGN(const auto& first, or_storage(file_.request(request.from, number)));
    if (first && first->order && first->state == RequestState::executed && first->request.operation == *draft.opening) {
      call.opened = request.from.child(number);
      call.spent = fee_of(drivers_.network(), first->request).value();
    }
  }
  co_return std::unexpected(std::move(done.error()));
}

Task<Outcome<Quote>> Payments::quote(PaymentRequest request) {
  if (!drivers_.is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  QuorumDriver& quorum = drivers_.quorum();
  ZEF_CO_TRY(check_form(request));
  if (request.key) ZEF_CO_TRY(accounts_.refuse_group_key(*request.key));
  Concurrent recipients(drivers_.executor(), check_recipients(quorum, recipients_of(request)));
  Concurrent epochs(drivers_.executor(), quorum.learn_epochs(quorum.options().query_time_max));
  Repetitions repetitions(file_, drivers_, accounts_, references_);
  ZEF_CO_TRY_ASSIGN(auto& earlier, co_await repetitions.peek(request));
  if (earlier) co_return Quote{.earlier = std::move(earlier)};
  ZEF_CO_TRY_ASSIGN(const auto& state, co_await quorum.read_account(request.from, Fresh::operations));
  ZEF_CO_TRY(co_await recipients.result());
  static_cast<void>(co_await epochs.result());
  const bool by_order = accounts_.view(request.from).value_or(AccountView{}).pays_by_order();
  ZEF_CO_TRY_ASSIGN(auto& draft, draft_payment(quorum, request, {state.next, state.balance, by_order}));
  Quote quote{state.balance, draft.fee, draft.fee, std::move(draft.payments)};
  for (const Payment& payment : quote.payments) quote.total += payment.amount.value();
  co_return quote;
}

Outcome<Completed> completed(Outcome<PaymentResult> result) {
  ZEF_TRY(result);
  return std::visit<Outcome<Completed>>(
      Overload{[](Pending& pending) { return std::unexpected(std::move(pending.why)); },
               [](NeedsApprovals&) {
                 return failed(FailureKind::not_owner,
                               "the account is shared or watch-only, so each payment needs the approval of other keys");
               },
               [](auto& made) { return std::move(made.completed); }},
      *result);
}

Task<Outcome<Completed>> completed(Task<Outcome<PaymentResult>> payment) {
  co_return completed(co_await std::move(payment));
}

}  // namespace zef::wallet
