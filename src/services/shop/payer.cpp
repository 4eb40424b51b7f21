#include "shop/payer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/log_digest.h"
#include "client/receipt.h"
#include "client/tags.h"
#include "protocol/effects.h"
#include "shop/same_owner.h"

namespace zef::shop {

using codec::Json;
using protocol::Uid;
using rest::problem;

namespace {

constexpr std::size_t payer_tasks_max = 1024;  // of payments, and of lookups
constexpr Duration finish_interval = std::chrono::seconds(5);

// Empty if the request is no transfer of one payment to an account.
std::optional<protocol::Payment> single_payment(const protocol::Request& request) {
  const protocol::Operation operation = client::without_tag(request.operation);
  const auto* transfer = std::get_if<protocol::Transfer>(&operation);
  if (transfer == nullptr || transfer->payments.size() != 1) return std::nullopt;
  if (!std::holds_alternative<protocol::Account>(transfer->payments.front().recipient)) return std::nullopt;
  return transfer->payments.front();
}

const Uid& recipient_of(const protocol::Payment& payment) { return std::get<protocol::Account>(payment.recipient).uid; }

Json payment_json(std::string_view key, const wallet::ReferencedPayment& paid, const protocol::Network& network,
                  const protocol::Currency& currency) {
  const protocol::Request& request = paid.request;
  Json json{{"key", key},
            {"status", paid.done ? "done" : "pending"},
            {"from", request.account.text()},
            {"sequence_number", std::to_string(request.sequence_number.value())}};
  if (const auto payment = single_payment(request)) {
    json["to"] = recipient_of(*payment).text();
    json["amount"] = std::to_string(payment->amount.value());
  }
  json["fee"] = std::to_string(wallet::fee_share(network, paid).value());
  currency.add_displays(json);
  return json;
}

std::unexpected<Problem> key_in_flight() {
  return problem(503, "UnderWay", "a payment with this key is in progress: retry shortly", 1);
}

std::unexpected<Problem> payer_overloaded() {
  return problem(503, "Overloaded", "too many payments are in progress: retry shortly", 2);
}

std::unexpected<Problem> cannot_sign_alone(const wallet::AccountView& view) {
  if (view.watched)
    return problem(
        422, "Invalid",
        fmt::format("account {} is watch-only, so the shop cannot sign for it; pay with 'zef wallet transfer --out'",
                    view.uid.text()));
  return problem(
      403, "NotOwner",
      fmt::format("account {} needs the approval of {} of its {} members, so the shop cannot sign alone; pay "
                  "with 'zef wallet transfer --out'",
                  view.uid.text(), view.group.value().threshold, view.group.value().keys.size()));
}

std::unexpected<Problem> payment_refused(client::Failure failure, const PaymentOrder& order,
                                         const protocol::Currency& currency) {
  const auto* inactive = failure.refusal ? std::get_if<protocol::InactiveAccount>(&*failure.refusal) : nullptr;
  if (inactive != nullptr && inactive->account == recipient_of(order.payment))
    return recipient_refused(failure, inactive->account);
  // With another kind of failure, the refusal concerns an earlier order of the account.
  const bool is_own = failure.kind == client::FailureKind::insufficient_funds && failure.refusal;
  if (const auto* lack = is_own ? std::get_if<protocol::InsufficientFunds>(&*failure.refusal) : nullptr)
    failure.message =
        fmt::format("the account holds {}, but the payment needs {} including its fee: fund the account first",
                    currency.format(lack->balance), currency.format(lack->needed));
  return problem_of(failure);
}

// Whether the request refunds the order's invoice; with `exactly`, also as the order specifies.
bool is_refund_for(const RefundOrder& order, const protocol::Request& request, bool exactly) {
  const auto payment = single_payment(request);
  if (!payment || as_text(payment->memo) != order.memo()) return false;
  return !exactly ||
         ((!order.amount || order.amount == payment->amount) && (!order.to || order.to == recipient_of(*payment)));
}

PaymentOrder refund_payment(const RefundOrder& order, const Uid& from, const Uid& to, protocol::Amount amount) {
  PaymentOrder refund{.key = order.key, .from = from, .payment = {protocol::Account{to}, amount, {}}};
  for (const char c : order.memo()) refund.payment.memo.push_back(static_cast<std::uint8_t>(c));
  return refund;
}

// The wallet knows no Problem, so `result` keeps it.
Task<client::Outcome<void>> as_check(Task<std::expected<std::uint64_t, Problem>> recheck,
                                     std::expected<std::uint64_t, Problem>& result) {
  result = co_await std::move(recheck);
  co_return result ? client::Outcome<void>() : client::failed(client::FailureKind::invalid, "the refunds changed");
}

}  // namespace

Result<void> Payer::start() {
  ZEF_TRY(keys_.start());
  scope_.spawn(finish_pending());
  return {};
}

Task<> Payer::finish_pending() {
  log::Digest digest(session_.loop, "shop");
  while (true) {
    for (const Token& token : rights_.tokens())
      for (const Uid& account : token.pay_from)
        if (const auto view = session_.wallet->accounts().view(account); view && view->pending)
          undecided_.try_emplace(account);
    const auto done = co_await session_.wallet->accounts().finish_pending();
    if (!done) digest.warning("a signed operation is not finished yet", {{"why", done.error().message}});
    std::vector<Uid> accounts;
    for (const auto& [account, references] : undecided_) accounts.push_back(account);
    for (const Uid& account : accounts) co_await reconcile(account);
    co_await sleep_for(session_.loop, finish_interval);
  }
}

// Records a pending refund that was made, and undoes what was set aside for a payment that has lost its sequence number.
Task<> Payer::reconcile(Uid account) {
  const auto lock = co_await refunds_.lock(account);
  const auto is_idle = [&] {
    const auto view = session_.wallet->accounts().view(account);
    return view && !view->pending;
  };
  if (!is_idle() || !co_await refunds_.update(account) || !is_idle() || !file_.clear_returning(account)) co_return;
  for (const std::string& reference : std::exchange(undecided_[account], {})) {
    const auto found = session_.wallet->references().find(account, reference);
    if (found && !*found) static_cast<void>(file_.release(reference));
  }
  undecided_.erase(account);
}

// ---- reports

void Payer::find(const rest::Request& request, const Token& token, rest::Reply reply) {
  if (reports_ >= payer_tasks_max) return reply.send(payer_overloaded());
  scope_.spawn(report(unquote_key(request.argument), token, std::move(reply)));
}

Task<> Payer::report(std::string key, const Token& token, rest::Reply reply) {
  auto uses = keys_.uses_in_wallet(key);
  const auto is_own = [&](const KeyUse& use) { return use.spender == token.name; };
  if (uses && std::ranges::none_of(*uses, is_own)) {
    if (in_flight_.contains(key)) co_return reply.send(key_in_flight());
    ++reports_;
    uses = co_await keys_.uses_on_ledger(key, token, keys_.accounts_of(token.name));
    --reports_;
  }
  if (!uses) co_return reply.send(std::unexpected(uses.error()));
  const auto [use, certain] = use_to_report(*uses, rights_, token);
  // A command's payment under an equal reference may be unrelated, until a request with the key has repeated it.
  const bool is_by_command =
      use != nullptr && !use->spender && !session_.wallet->references().find(use->reference).value_or(std::nullopt);
  if (use != nullptr && certain && !is_by_command)
    co_return reply.send(rest::json_page(payment_json(key, use->payment, session_.network, file_.currency())));
  if (in_flight_.contains(key)) co_return reply.send(key_in_flight());
  if (use != nullptr)
    co_return reply.send(problem(409, "AmbiguousKey",
                                 "a payment has this key, but the state file does not record which token made it. "
                                 "Repeat the request with the same key and body, which does not pay twice"));
  reply.send(problem(404, "NotFound", fmt::format("token '{}' has made no payment with this key", token.name)));
}

// ---- payments

std::expected<void, Problem> Payer::admit(const std::string& key, const std::optional<Uid>& from, const Token& token) {
  if (from && !token.may_pay_from(*from))
    return problem(403, "Forbidden", fmt::format("this token may not pay from account {}", from->text()));
  if (in_flight_.size() >= payer_tasks_max) return payer_overloaded();
  if (in_flight_.contains(key)) return key_in_flight();
  return {};
}

Task<> Payer::respond(std::string key, Task<Paid> work, rest::Reply reply) {
  in_flight_.insert(key);
  const Paid paid = co_await std::move(work);
  in_flight_.erase(key);
  reply.send(paid ? rest::Response(rest::json_page(*paid)) : std::unexpected(paid.error()));
}

// Of a payment that is certified.
Json Payer::result_of(const PaymentOrder& order, const wallet::ReferencedPayment& payment) {
  Json json = payment_json(order.key, payment, session_.network, file_.currency());
  if (!order.early) return json;
  if (!payment.done) json["status"] = "final";
  const protocol::Request& request = payment.request;
  auto proof = session_.wallet->accounts().find_proof(request.account, request.sequence_number);
  if (proof && client::can_write_receipt(session_.network, *proof))
    json["receipt"] = client::write_receipt(session_.network, std::move(*proof), request.sequence_number);
  return json;
}

void Payer::pay(const rest::Request& request, const Token& token, rest::Reply reply) {
  const auto order = order_in(request, session_.network.id, file_.currency());
  if (!order) return reply.send(std::unexpected(order.error()));
  if (const auto admitted = admit(order->key, order->from, token); !admitted)
    return reply.send(std::unexpected(admitted.error()));
  scope_.spawn(respond(order->key, pay_once(*order, token), std::move(reply)));
}

Task<Payer::Paid> Payer::pay_once(PaymentOrder order, const Token& token) {
  const PaymentMatcher matches = [&](const protocol::Request& request) {
    return request.account == order.from && single_payment(request) == order.payment;
  };
  ZEF_CO_TRY_ASSIGN(const auto& earlier, co_await keys_.look_up(order.key, token, std::vector{order.from}, matches));
  if (earlier.payment) co_return co_await repeat(order.key, earlier, matches, order.early);
  if (const auto memo = as_text(order.payment.memo); memo.starts_with(refund_memo_prefix))
    ZEF_CO_TRY(or_problem(file_.mark_unrelated(memo)));
  co_return co_await pay_new(order, earlier.reference, token);
}

Task<Payer::Paid> Payer::repeat(const std::string& key, const KeyLookup::Found& earlier, const PaymentMatcher& matches,
                                bool early) {
  const protocol::Request& request = earlier.payment->request;
  if (!matches(request))
    co_return problem(422, "Invalid",
                      fmt::format("this Idempotency-Key belongs to another payment, operation {} of account {}; use a "
                                  "new key for a new payment",
                                  request.sequence_number.value(), request.account.text()));
  PaymentOrder order{key, request.account, single_payment(request).value(), early};
  if (earlier.payment->done) co_return result_of(order, *earlier.payment);
  co_return co_await transfer(std::move(order), earlier.reference);
}

Task<Payer::Paid> Payer::pay_new(const PaymentOrder& order, const std::string& reference, const Token& token,
                                 HistoryCheck check) {
  if (const auto view = session_.wallet->accounts().view(order.from); view && view->pays_by_order())
    co_return cannot_sign_alone(*view);
  const auto day = std::chrono::floor<std::chrono::days>(session_.loop.wall_now()).time_since_epoch().count();
  ZEF_CO_TRY_ASSIGN(const bool allowed,
                    or_problem(file_.reserve(reference, token.name, day, order.payment.amount, token.a_day)));
  if (!allowed)
    co_return problem(
        403, "LimitReached",
        fmt::format("the payment would exceed this token's limit of {} per day", file_.currency().format(token.a_day)));
  co_return co_await transfer(order, reference, std::move(check));
}

Task<client::Outcome<wallet::PaymentResult>> Payer::submit(const PaymentOrder& order, const std::string& reference,
                                                           HistoryCheck check) {
  const wallet::Payout payout{order.payment, reference};
  const client::Until until = order.early ? client::Until::certified : client::Until::executed;
  wallet::Payouts& payouts = payouts_.try_emplace(order.from, *session_.wallet, order.from).first->second;
  // A key always names a payment of its own, also beside an equal one that a command has left unfinished.
  if (!co_await payouts.refuse_twin({&payout, 1}))
    ZEF_CO_TRY(co_await session_.wallet->accounts().finish_own(order.from));
  if (batches_ && !is_refund_memo(as_text(order.payment.memo))) co_return co_await payouts.pay(payout, until);
  auto result = co_await session_.wallet->payments().pay({.from = order.from,
                                                          .payments = {order.payment},
                                                          .references = {reference},
                                                          .until = until,
                                                          .check = std::move(check)});
  if (const auto* paid = result ? std::get_if<wallet::Paid>(&*result) : nullptr; paid != nullptr && !paid->is_executed)
    scope_.spawn(deliver(order.from));
  co_return result;
}

// finish_pending() retries a failure.
Task<> Payer::deliver(Uid account) { static_cast<void>(co_await session_.wallet->accounts().finish_own(account)); }

Task<Payer::Paid> Payer::transfer(PaymentOrder order, std::string reference, HistoryCheck check) {
  if (const auto earlier = undecided_.find(order.from); earlier != undecided_.end()) earlier->second.erase(reference);
  const auto done = wallet::completed(co_await submit(order, reference, std::move(check)));
  if (done && is_refund_memo(as_text(order.payment.memo))) static_cast<void>(co_await refunds_.update(order.from));
  const auto now = session_.wallet->references().find(order.from, reference);
  if (done && now && *now) co_return result_of(order, **now);
  if (done)
    co_return problem(503, "NoAnswer", "the payment was made, but the wallet cannot be read: retry with the same key",
                      2);
  if (now && !*now) {
    static_cast<void>(file_.release(reference));
    co_return payment_refused(done.error(), order, file_.currency());
  }
  undecided_[order.from].insert(reference);
  // Whatever validators report now, a signed request may still be certified: no status may suggest that nothing was paid.
  co_return problem_of(client::Failure{client::FailureKind::unavailable, done.error().message, std::nullopt});
}

// ---- refunds

Result<Uid> Payer::account_of(const RefundOrder& order) {
  if (order.is_return) {
    ZEF_TRY_ASSIGN(const auto& payment, file_.payment(order.subject));
    return Uid::parse(payment.account).value_or(Uid());
  }
  ZEF_TRY_ASSIGN(const auto& invoice, file_.invoice(order.subject));
  return invoice.account;
}

void Payer::refund(const rest::Request& request, const Token& token, rest::Reply reply, bool is_return) {
  const auto order = refund_in(request, session_.network.id, file_.currency(), is_return);
  if (!order) return reply.send(std::unexpected(order.error()));
  const auto account = account_of(*order);
  if (!account && account.error().kind != ErrorKind::not_found) return reply.send(problem_of(account.error()));
  if (const auto admitted = admit(order->key, account ? std::optional(*account) : std::nullopt, token); !admitted)
    return reply.send(std::unexpected(admitted.error()));
  auto work = account ? refund_once(*order, *account, token)
                      : repeat_refund(*order, token, problem_of(account.error()).error());
  scope_.spawn(respond(order->key, std::move(work), std::move(reply)));
}

Task<Payer::Paid> Payer::repeat_refund(RefundOrder order, const Token& token, Problem otherwise) {
  const PaymentMatcher matches = [&](const protocol::Request& request) {
    return token.may_pay_from(request.account) && is_refund_for(order, request, true);
  };
  ZEF_CO_TRY_ASSIGN(const auto& earlier, co_await keys_.look_up(order.key, token, token.pay_from, matches));
  if (!earlier.payment || !is_refund_for(order, earlier.payment->request, false))
    co_return std::unexpected(std::move(otherwise));
  co_return co_await repeat(order.key, earlier, matches);
}

Task<Payer::Paid> Payer::refund_once(RefundOrder order, Uid account, const Token& token) {
  const auto lock = co_await refunds_.lock(account);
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
  if (!order.is_return) ZEF_CO_TRY(co_await returns_.send_all(order.subject));
  ZEF_CO_TRY_ASSIGN(const auto& plan, plan_refund(order));
  order.amount = plan.payment.payment.amount;
  // pay() checks the recipient only after recheck_refund() has cancelled the invoice.
  ZEF_CO_TRY(co_await check_recipient(*session_.quorum, recipient_of(plan.payment.payment)));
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
  const Uid to = order.to.value_or(Uid::parse(payment.sender).value_or(Uid()));
  return RefundPlan{refund_payment(order, account, to, payment.remaining()), payment};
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
  std::optional<Uid> to = order.to;
  if (!to && payers.size() == 1) to = Uid::parse(payers.front().sender);
  if (!to)
    return problem(422, "SeveralPayers",
                   fmt::format("several accounts paid invoice '{}': name the recipient in 'to'", invoice.reference));
  return RefundPlan{refund_payment(order, invoice.account, *to, amount),
                    payers.empty() ? IncomingPayment() : payers.front()};
}

}  // namespace zef::shop
