// The part of Payer that refunds invoices and returns unmatched payments.
#include <fmt/format.h>

#include <algorithm>

#include "shop/payer.h"
#include "shop/same_owner.h"

namespace zef::shop {

using protocol::Uid;
using rest::problem;

namespace {

// Whether the request refunds the order's invoice; with `exactly`, also as the order specifies.
bool is_refund_for(const RefundOrder& order, const protocol::Request& request, bool exactly) {
  const auto payments = payments_in(request);
  if (payments.size() != 1 || memo_text(payments.front()) != order.memo()) return false;
  return !exactly || ((!order.amount || order.amount == payments.front().amount) &&
                      (!order.to || order.to == protocol::payee_of(payments.front())));
}

std::expected<PaymentOrder, Problem> refund_payment(const RefundOrder& order, const Uid& from,
                                                    const protocol::Payee& to, protocol::Amount amount) {
  auto payment = protocol::payment_to(to, amount, order.memo());
  if (payment) return PaymentOrder{.key = order.key, .from = from, .payments = {std::move(*payment)}};
  return problem(422, "Invalid",
                 fmt::format("the memo '{}' is too long for a deposit address: refund with the shop's own account in "
                             "'to', which records the refund, and then pay the deposit address with POST /v1/payments",
                             order.memo()));
}

// The wallet knows no Problem, so `result` keeps it.
Task<client::Outcome<void>> as_check(Task<std::expected<std::uint64_t, Problem>> recheck,
                                     std::expected<std::uint64_t, Problem>& result) {
  result = co_await std::move(recheck);
  co_return result ? client::Outcome<void>() : client::failed(client::FailureKind::invalid, "the refunds changed");
}

}  // namespace

Result<Uid> Payer::account_of(const RefundOrder& order) {
  if (order.is_return) {
    ZEF_TRY_ASSIGN(const auto& payment, file_.payment(order.subject));
    return Uid::parse(payment.account).value_or(Uid());
  }
  ZEF_TRY_ASSIGN(const auto& invoice, file_.invoice(order.subject));
  return invoice.account;
}

void Payer::refund(const rest::Request& request, const Token& token, rest::Reply reply, bool is_return) {
  auto order = refund_in(request, session_.network.id, file_.currency(), is_return);
  if (!order) return reply.send(std::unexpected(order.error()));
  if (is_return)  // its memo must be the same under either name of the payment
    if (const auto payment = file_.payment(order->subject)) order->subject = payment->id;
  const auto account = account_of(*order);
  if (!account && account.error().kind != ErrorKind::not_found) return reply.send(problem_of(account.error()));
  if (const auto admitted = admit(order->key, account ? std::optional(*account) : std::nullopt, token); !admitted)
    return reply.send(std::unexpected(admitted.error()));
  auto work = account ? refund_once(*order, *account, token)
                      : repeat_refund(*order, token, problem_of(account.error()).error());
  scope_.spawn(respond(order->key, std::move(work), std::move(reply)));
}

Task<Payer::Paid> Payer::repeat_refund(RefundOrder order, Token token, Problem otherwise) {
  const PaymentMatcher matches = [&](const protocol::Request& request) {
    return token.may_pay_from(request.account) && is_refund_for(order, request, true);
  };
  ZEF_CO_TRY_ASSIGN(const auto& earlier,
                    co_await keys_.look_up(order.key, token, keys_.accounts_of(token.name), matches));
  if (!earlier.payment || !is_refund_for(order, earlier.payment->request, false))
    co_return std::unexpected(std::move(otherwise));
  co_return co_await repeat(order.key, earlier, matches);
}

Task<Payer::Paid> Payer::refund_once(RefundOrder order, Uid account, Token token) {
  std::optional<client::PrioritySemaphore::Pass> lock(co_await refunds_.lock(account));
  const PaymentMatcher matches = [&](const protocol::Request& request) {
    return request.account == account && is_refund_for(order, request, true);
  };
  ZEF_CO_TRY_ASSIGN(const auto& earlier, co_await keys_.look_up(order.key, token, std::vector{account}, matches));
  if (earlier.payment) co_return co_await repeat(order.key, earlier, matches);
  // look_up() has fetched the account's history, so the total includes refunds that a backup lacks.
  ZEF_CO_TRY(or_problem(co_await refunds_.update(account)));
  ZEF_CO_TRY_ASSIGN(const auto& view, or_problem(session_.wallet->accounts().view(account)));
  if (view.pending && is_refund_for(order, *view.pending, false))
    co_return problem(503, "UnderWay", "another refund of this invoice or payment is in progress: retry shortly", 2);
  // A refund pays back excess first, so it would take the place of what another payer is owed.
  if (!order.is_return) {
    ZEF_CO_TRY_ASSIGN(const auto& owed, or_problem(file_.next_excess(order.subject)));
    if (owed) {
      lock.reset();  // the account's other refunds must not wait for all those transfers
      ZEF_CO_TRY(co_await returns_.send_all(order.subject));
      co_return co_await refund_once(std::move(order), account, std::move(token));
    }
  }
  ZEF_CO_TRY_ASSIGN(const auto& plan, plan_refund(order));
  order.amount = plan.payment.payments.front().amount;
  // pay() checks the recipient only after recheck_refund() has cancelled the invoice.
  ZEF_CO_TRY(co_await check_recipient(*session_.quorum, recipient_of(plan.payment.payments.front())));
  if (!order.to) ZEF_CO_TRY(co_await check_same_owner(*session_.quorum, plan.first_payment));
  if (order.is_return) ZEF_CO_TRY(or_problem(file_.set_returning(order.subject, true)));
  std::expected<std::uint64_t, Problem> newest = 0;
  Paid paid = co_await pay_new(plan.payment, earlier.reference, token,
                               [&] { return as_check(recheck_refund(order, account), newest); });
  if (!newest) paid = std::unexpected(newest.error());
  ZEF_CO_TRY_ASSIGN(const auto& saved, or_problem(session_.wallet->references().find(earlier.reference)));
  if (order.is_return && !saved) static_cast<void>(file_.set_returning(order.subject, false));
  if (!order.is_return && saved && newest.value_or(0) > 0)
    ZEF_CO_TRY(or_problem(file_.limit_refund(order.subject, saved->request.sequence_number.value(), *newest)));
  co_return paid;
}

// Just before it signs, the wallet may complete a refund that another copy abandoned, and a payment may have arrived.
Task<std::expected<std::uint64_t, Problem>> Payer::recheck_refund(const RefundOrder& order, Uid account) {
  ZEF_CO_TRY(or_problem(co_await refunds_.update(account)));
  ZEF_CO_TRY(plan_refund(order));
  if (order.is_return) co_return 0;
  ZEF_CO_TRY_ASSIGN(const auto& invoice, or_problem(file_.invoice(order.subject)));
  if (!invoice.excess.owed.empty())
    co_return problem(503, "UnderWay", "the shop is sending back excess of this invoice: retry with the same key", 1);
  // Cancelled first, or a payment could settle the invoice with money that is on its way back.
  if (invoice.status == InvoiceStatus::open) ZEF_CO_TRY(or_problem(file_.cancel(order.subject)));
  ZEF_CO_TRY_ASSIGN(const auto& newest, or_problem(file_.payments_of(invoice, {.limit = 1})));
  co_return newest.empty() ? 0 : newest.front().number;
}

std::expected<Payer::RefundPlan, Problem> Payer::plan_return(const RefundOrder& order) {
  ZEF_TRY_ASSIGN(const auto& payment, or_problem(file_.payment(order.subject)));
  ZEF_TRY(or_problem(file_.check_returnable(payment)));
  ZEF_TRY_ASSIGN(const auto& account, or_problem(account_of(order)));
  const auto to = order.to.value_or(protocol::Payee{Uid::parse(payment.sender).value_or(Uid())});
  ZEF_TRY_ASSIGN(auto& back, refund_payment(order, account, to, payment.remaining()));
  return RefundPlan{std::move(back), payment};
}

std::expected<Payer::RefundPlan, Problem> Payer::plan_refund(const RefundOrder& order) {
  if (order.is_return) return plan_return(order);
  ZEF_TRY_ASSIGN(const auto& invoice, or_problem(file_.invoice(order.subject)));
  const protocol::Balance left = invoice.net();
  const protocol::Amount amount = order.amount.value_or(
      protocol::Amount(static_cast<std::uint64_t>(std::clamp<protocol::Balance>(left, 1, protocol::Amount::max))));
  if (amount.value() > left)
    return problem(409, "RefundTooLarge",
                   fmt::format("invoice '{}' has received {}, of which {} is refunded already", invoice.reference,
                               file_.currency().format(invoice.paid), file_.currency().format(invoice.paid - left)));
  ZEF_TRY_ASSIGN(const auto& payers, or_problem(file_.payers_of(invoice)));
  std::optional<protocol::Payee> to = order.to;
  if (!to && payers.size() == 1) to = protocol::Payee::parse(payers.front().sender);
  if (!to)
    return problem(422, "SeveralPayers",
                   fmt::format("several accounts paid invoice '{}': name the recipient in 'to'", invoice.reference));
  ZEF_TRY_ASSIGN(auto& back, refund_payment(order, invoice.account, *to, amount));
  return RefundPlan{std::move(back), payers.empty() ? IncomingPayment() : payers.front()};
}

}  // namespace zef::shop
