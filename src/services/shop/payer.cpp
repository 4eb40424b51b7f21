#include "shop/payer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/log_digest.h"
#include "client/receipt.h"
#include "protocol/address.h"
#include "wallet/file/storage_failure.h"

namespace zef::shop {

using codec::Json;
using protocol::Uid;
using rest::problem;

namespace {

constexpr std::size_t payer_tasks_max = 1024;  // of payments, and of lookups
constexpr Duration finish_interval = std::chrono::seconds(5);

std::unexpected<Problem> key_in_flight() {
  return problem(503, "UnderWay", "a payment with this key is in progress: retry shortly", 1);
}

std::unexpected<Problem> payer_overloaded() {
  return problem(503, "Overloaded", "too many payments are in progress: retry shortly", 2);
}

std::unexpected<Problem> may_not_pay_from(const Uid& account) {
  return problem(403, "Forbidden", fmt::format("this token may not pay from account {}", account.text()));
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
      for (const Uid& account : keys_.accounts_of(token.name))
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

Task<> Payer::report(std::string key, Token token, rest::Reply reply) {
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

// ---- quotes

void Payer::quote(const rest::Request& request, const Token& token, rest::Reply reply) {
  const auto order = terms_in(request, session_.network.id, file_.currency());
  if (!order) return reply.send(std::unexpected(order.error()));
  if (!token.may_pay_from(order->from)) return reply.send(may_not_pay_from(order->from));
  if (reports_ >= payer_tasks_max) return reply.send(payer_overloaded());
  scope_.spawn(send_quote(*order, std::move(reply)));
}

Task<> Payer::send_quote(PaymentOrder order, rest::Reply reply) {
  ++reports_;
  const auto quoted = co_await session_.wallet->payments().quote(request_for(order));
  --reports_;
  if (quoted) co_return reply.send(rest::json_page(quote_json(*quoted, file_.currency())));
  const bool may_pass = quoted.error().kind == client::FailureKind::unavailable;
  reply.send(may_pass ? problem(503, "NoAnswer", quoted.error().message, 2)
                      : payment_refused(quoted.error(), order, file_.currency()));
}

// ---- payments

std::expected<void, Problem> Payer::admit(const std::string& key, const std::optional<Uid>& from, const Token& token) {
  if (from && !token.may_pay_from(*from)) return may_not_pay_from(*from);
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

void Payer::open_account(const rest::Request& request, const Token& token, rest::Reply reply) {
  const auto order = opening_in(request, session_.quorum->network(), file_.currency());
  if (!order) return reply.send(std::unexpected(order.error()));
  if (const auto admitted = admit(order->key, order->from, token); !admitted)
    return reply.send(std::unexpected(admitted.error()));
  scope_.spawn(respond(order->key, open_once(*order, token), std::move(reply)));
}

// An opening has no tag, so the payment that follows it shows on the ledger which account the key has opened.
Task<Payer::Paid> Payer::open_once(PaymentOrder order, Token token) {
  ZEF_CO_TRY_ASSIGN(const Json& payment, co_await pay_once(std::move(order), std::move(token)));
  const Uid account = Uid::parse(payment.at("to").get<std::string>()).value();
  static_cast<void>(accounts_.add_found());  // Incoming retries a failure
  co_return Json{{"account", account.text()},
                 {"address", protocol::format_address(session_.network.id, account)},
                 {"payment", payment}};
}

Task<Payer::Paid> Payer::pay_once(PaymentOrder order, Token token) {
  const PaymentMatcher matches = [&](const protocol::Request& request) {
    return fulfils(session_.network.id, request, order, token.name);
  };
  ZEF_CO_TRY_ASSIGN(const auto& earlier, co_await keys_.look_up(order.key, token, std::vector{order.from}, matches));
  // An equal request may be another program's payment, or a retry with a new token. So it is neither made nor refused.
  if (earlier.is_of_other_token) {
    const std::string why = fmt::format(
        "a token of another name has made payment {} with this Idempotency-Key; use a new key only if yours is another "
        "payment",
        earlier.payment->id().text());
    co_return matches(earlier.payment->request) ? problem(503, "AmbiguousKey", why) : problem(422, "Invalid", why);
  }
  if (earlier.payment) co_return co_await repeat(order.key, earlier, matches, order.early);
  for (const protocol::Payment& payment : order.payments)
    if (const auto memo = memo_text(payment); memo.starts_with(refund_memo_prefix))
      ZEF_CO_TRY(or_problem(file_.mark_unrelated(memo)));
  if (!order.everything) co_return co_await pay_new(order, earlier.reference, token);
  std::expected<void, Problem> allowed;
  Paid paid = co_await pay_new(order, earlier.reference, token,
                               [&] { return reserve_balance(order, earlier.reference, token, allowed); });
  if (!allowed) paid = std::unexpected(allowed.error());
  co_return paid;
}

std::expected<void, Problem> Payer::reserve(const std::string& reference, const Token& token, protocol::Balance sum) {
  const auto day = std::chrono::floor<std::chrono::days>(session_.loop.wall_now()).time_since_epoch().count();
  const protocol::Amount amount(
      static_cast<std::uint64_t>(std::clamp<protocol::Balance>(sum, 0, protocol::Amount::max)));
  ZEF_TRY_ASSIGN(const bool allowed, or_problem(file_.reserve(reference, token.name, day, amount, token.a_day)));
  if (allowed) return {};
  return problem(403, "LimitReached",
                 fmt::format("the payment and its fee would exceed this token's limit of {} per day",
                             file_.currency().format(token.a_day)));
}

// Runs when the wallet has just read the balance that it is about to send. The wallet knows no Problem, so `result` keeps it.
Task<client::Outcome<void>> Payer::reserve_balance(const PaymentOrder& order, const std::string& reference,
                                                   const Token& token, std::expected<void, Problem>& result) {
  ZEF_CO_TRY_ASSIGN(const auto& view, wallet::or_storage(session_.wallet->accounts().view(order.from)));
  result = reserve(reference, token, view.chain.balance);
  co_return result ? client::Outcome<void>() : client::failed(client::FailureKind::invalid, "the limit is reached");
}

Task<Payer::Paid> Payer::repeat(const std::string& key, const KeyLookup::Found& earlier, const PaymentMatcher& matches,
                                bool early) {
  const protocol::Request& request = earlier.payment->request;
  if (!matches(request))
    co_return problem(422, "Invalid",
                      fmt::format("this Idempotency-Key belongs to another payment, operation {} of account {}; use a "
                                  "new key for a new payment",
                                  request.sequence_number.value(), request.account.text()));
  PaymentOrder order{key, request.account, payments_in(request), early};
  if (earlier.payment->done) co_return result_of(order, *earlier.payment);
  co_return co_await transfer(std::move(order), earlier.reference);
}

Task<Payer::Paid> Payer::pay_new(const PaymentOrder& order, const std::string& reference, const Token& token,
                                 HistoryCheck check) {
  if (const auto view = session_.wallet->accounts().view(order.from); view && view->pays_by_order())
    co_return cannot_sign_alone(*view);
  ZEF_CO_TRY(reserve(reference, token, cost_of(session_.quorum->network(), order)));
  co_return co_await transfer(order, reference, std::move(check));
}

Task<client::Outcome<wallet::PaymentResult>> Payer::submit(const PaymentOrder& order, const std::string& reference,
                                                           HistoryCheck check) {
  wallet::PaymentRequest request = request_for(order);
  request.references = {reference};
  request.check = std::move(check);
  // The parent's own key: a new one for each request that fails would outrun the search of a recovery.
  if (order.opens) {
    ZEF_CO_TRY_ASSIGN(const auto& parent, wallet::or_storage(session_.wallet->accounts().view(order.from)));
    request.key = parent.chain.owner;
  }
  const wallet::Payout payout{order.payments.front(), reference};
  const bool is_plain = order.payments.size() == 1 && !order.everything && !order.opens;
  wallet::Payouts& payouts = payouts_.try_emplace(order.from, *session_.wallet, order.from).first->second;
  // A key always names a payment of its own, also beside an equal one that a command has left unfinished.
  ZEF_CO_TRY_ASSIGN(const auto& unfinished, session_.wallet->accounts().unfinished(order.from));
  if (is_plain ? !co_await payouts.refuse_twin({&payout, 1}) : unfinished && !unfinished->has_reference)
    ZEF_CO_TRY(co_await session_.wallet->accounts().finish_own(order.from));
  if (batches_ && is_plain && !order.fee_max && !has_refund_memo(order))
    co_return co_await payouts.pay(payout, request.until);
  auto result = co_await session_.wallet->payments().pay(std::move(request));
  if (const auto* paid = result ? std::get_if<wallet::Paid>(&*result) : nullptr; paid != nullptr && !paid->is_executed)
    scope_.spawn(deliver(*paid));
  co_return result;
}

// finish_pending() retries a failure.
Task<> Payer::deliver(wallet::Paid paid) {
  static_cast<void>(co_await session_.wallet->payments().deliver(std::move(paid)));
}

Task<Payer::Paid> Payer::transfer(PaymentOrder order, std::string reference, HistoryCheck check) {
  if (const auto earlier = undecided_.find(order.from); earlier != undecided_.end()) earlier->second.erase(reference);
  const auto done = wallet::completed(co_await submit(order, reference, std::move(check)));
  if (done && has_refund_memo(order)) static_cast<void>(co_await refunds_.update(order.from));
  if (done) co_await statements_.update(order.from);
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

}  // namespace zef::shop
