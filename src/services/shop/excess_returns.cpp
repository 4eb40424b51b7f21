#include "shop/excess_returns.h"

#include <fmt/format.h>

#include "base/log.h"
#include "base/parallel.h"
#include "shop/same_owner.h"
#include "wallet/file/storage_failure.h"
#include "wallet/payments/payment_draft.h"

namespace zef::shop {

using client::FailureKind;
using protocol::Amount;
using protocol::Uid;

namespace {

constexpr std::size_t excess_invoices_at_once = 16;

protocol::Payment excess_payment(const IncomingPayment& payment, Amount amount) {
  protocol::Payment back{protocol::Account{Uid::parse(payment.sender).value_or(Uid())}, amount, {}};
  for (const char c : excess_memo(payment.id)) back.memo.push_back(static_cast<std::uint8_t>(c));
  return back;
}

// The fee depends on the size of the request, and not on its amount.
Amount excess_fee(wallet::Session& session, const IncomingPayment& payment) {
  const protocol::Payment back = excess_payment(payment, payment.amount);
  return wallet::transfer_fee(session.quorum->network(), Uid::parse(payment.account).value_or(Uid()), {&back, 1});
}

bool can_sign_for(wallet::Session& session, const Uid& account) {
  const auto view = session.wallet->accounts().view(account);
  return view && view->held() && !view->pays_by_order();
}

std::unexpected<Problem> excess_delayed(const client::Failure& failure) {
  return rest::problem(
      503, "NoAnswer",
      fmt::format("the invoice's excess has not gone back yet: {}. Retry with the same key", failure.message), 2);
}

}  // namespace

std::optional<Amount> smallest_return(wallet::Session& session, const IncomingPayment& payment) {
  if (!can_sign_for(session, Uid::parse(payment.account).value_or(Uid()))) return std::nullopt;
  const Amount credit = std::max(session.quorum->network().newest().fees.min_credit, Amount(1));
  return excess_fee(session, payment).checked_add(credit);
}

void ExcessReturns::wake() {
  if (!std::exchange(sending_, true)) scope_.spawn(send_owed());
}

Task<> ExcessReturns::send_owed() {
  if (const auto references = file_.invoices_owing_excess()) {
    const ItemFlow flow = [&](std::size_t i) { return send_for((*references)[i]); };
    co_await in_parallel(session_.loop, references->size(), excess_invoices_at_once, flow);
  }
  sending_ = false;
}

Task<> ExcessReturns::send_for(std::string reference) {
  if (const auto sent = co_await send_all(reference); !sent)
    digest_.warning("excess will go back later", {{"invoice", reference}, {"why", sent.error().detail}});
}

Task<std::expected<void, Problem>> ExcessReturns::send_all(std::string reference) {
  ZEF_CO_TRY_ASSIGN(const auto& invoice, or_problem(file_.invoice(reference)));
  std::map<std::string, Problem> changed_owners;  // by payer, because finding that out can take seconds
  // The first look spares the network. Each later one follows the index, and each send() removes one transfer or fails.
  for (bool first = true;; first = false) {
    const auto lock = co_await refunds_.lock(invoice.account);
    ZEF_CO_TRY_ASSIGN(const auto& owed, or_problem(file_.next_excess(reference)));
    if (!owed) co_return std::expected<void, Problem>();
    if (!first || !can_sign_for(session_, invoice.account)) {
      const auto sent = co_await send(invoice, *owed, changed_owners);
      if (!sent && sent.error().status >= 500) co_return sent;
      if (!sent) {
        ZEF_CO_TRY(or_problem(file_.keep_excess(owed->payment)));
        log::warning("shop", "the excess of payment {} stays in the invoice's 'overpaid', so refund it: {}",
                     owed->payment, sent.error().detail);
      }
    }
    if (const auto updated = co_await index_history(invoice.account); !updated)
      co_return excess_delayed(updated.error());
  }
}

// Completes a transfer that was signed before a crash or a restore, so that it counts.
Task<client::Outcome<void>> ExcessReturns::index_history(Uid account) {
  ZEF_CO_TRY_ASSIGN(const auto& view, wallet::or_storage(session_.wallet->accounts().view(account)));
  if (view.pending) ZEF_CO_TRY(co_await session_.wallet->accounts().finish_own(account));
  ZEF_CO_TRY(co_await session_.wallet->accounts().catch_up(account));
  co_return co_await refunds_.update(account);
}

// A status below 500 means that nothing is signed, and that a retry would not help.
Task<std::expected<void, Problem>> ExcessReturns::send(const Invoice& invoice, OwedExcess owed,
                                                       std::map<std::string, Problem>& changed_owners) {
  ZEF_CO_TRY_ASSIGN(const auto& payment, or_problem(file_.payment(owed.payment)));
  const auto smallest = smallest_return(session_, payment);
  if (!smallest) co_return rest::problem(403, "NotOwner", "the shop cannot sign for its account");
  if (owed.amount < *smallest) co_return rest::problem(422, "Invalid", "it does not cover the fee");
  if (changed_owners.contains(payment.sender)) co_return std::unexpected(changed_owners.at(payment.sender));
  if (auto same = co_await check_same_owner(*session_.quorum, payment); !same) {
    changed_owners.emplace(payment.sender, same.error());
    co_return same;
  }
  const Amount fee = excess_fee(session_, payment);
  const auto result = co_await session_.wallet->payments().pay(
      {.from = invoice.account,
       .payments = {excess_payment(payment, Amount(owed.amount.value() - std::min(fee, owed.amount).value()))},
       .references = {excess_memo(payment.id)},
       .check = [&] { return recheck(invoice, payment, owed, fee); }});
  const auto done = wallet::completed(result);
  if (done) co_return std::expected<void, Problem>();
  const FailureKind kind = done.error().kind;
  const bool is_signed = result && std::holds_alternative<wallet::Pending>(*result);
  if (is_signed || kind == FailureKind::unavailable || kind == FailureKind::other_pending ||
      kind == FailureKind::out_of_date || kind == FailureKind::storage)
    co_return excess_delayed(done.error());
  co_return problem_of(done.error());
}

Task<client::Outcome<void>> ExcessReturns::recheck(const Invoice& invoice, const IncomingPayment& payment,
                                                   const OwedExcess& owed, Amount fee) {
  ZEF_CO_TRY(co_await refunds_.update(invoice.account));
  ZEF_CO_TRY_ASSIGN(const auto& now, wallet::or_storage(file_.next_excess(invoice.reference)));
  if (now == owed && excess_fee(session_, payment) == fee) co_return client::Outcome<void>();
  co_return client::failed(FailureKind::unavailable, "the invoice's refunds or the fee have changed");
}

}  // namespace zef::shop
