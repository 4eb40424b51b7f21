#include "shop/payer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/concurrent.h"
#include "base/log_digest.h"
#include "client/receipt.h"
#include "client/tags.h"
#include "protocol/effects.h"
#include "wallet/spending.h"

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

std::unexpected<Problem> key_unchecked(const client::Failure& failure) {
  return problem(
      503, "NoAnswer",
      fmt::format("cannot check whether this key has paid already: {}. Retry with the same key", failure.message), 2);
}

std::unexpected<Problem> owner_unchecked(const client::Failure& failure) {
  return problem(
      503, "NoAnswer",
      fmt::format("cannot check who owns the account that paid: {}. Retry with the same key", failure.message), 2);
}

std::unexpected<Problem> owner_may_differ(const Uid& payer, std::string_view why) {
  return problem(409, "OwnerChanged",
                 fmt::format("account {} {}: ask the customer, and name the recipient in 'to'", payer.text(), why));
}

std::unexpected<Problem> payment_refused(client::Failure failure, const protocol::Currency& currency) {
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

}  // namespace

Result<void> Payer::start() {
  for (const Token& token : rights_.tokens()) ZEF_TRY(file_.add_spender(token.name));
  ZEF_TRY_ASSIGN(const auto& spenders, file_.spenders());
  token_names_.insert(spenders.begin(), spenders.end());
  scope_.spawn(finish_pending());
  return {};
}

Task<> Payer::finish_pending() {
  log::Digest digest(session_.loop, "shop");
  while (true) {
    for (const Token& token : rights_.tokens())
      for (const Uid& account : token.pay_from)
        if (const auto view = session_.wallet->account(account); view && view->pending) undecided_.try_emplace(account);
    const auto done = co_await session_.wallet->finish_pending();
    if (!done) digest.warning("a signed operation is not finished yet", {{"why", done.error().message}});
    std::vector<Uid> accounts;
    for (const auto& [account, references] : undecided_) accounts.push_back(account);
    for (const Uid& account : accounts) co_await reconcile(account);
    co_await sleep_for(session_.loop, finish_interval);
  }
}

// Records a pending refund that was made, and undoes what was set aside for a payment that has lost its sequence number.
Task<> Payer::reconcile(Uid account) {
  const auto lock = co_await refunding_.try_emplace(account, session_.loop, 1).first->second.enter(false);
  const auto is_idle = [&] {
    const auto view = session_.wallet->account(account);
    return view && !view->pending;
  };
  if (!is_idle() || !co_await refunds_.update(account) || !is_idle() || !file_.clear_returning(account)) co_return;
  for (const std::string& reference : std::exchange(undecided_[account], {})) {
    const auto found = session_.wallet->find_reference(account, reference);
    if (found && !*found) static_cast<void>(file_.release(reference));
  }
  undecided_.erase(account);
}

// ---- which payment a key names

std::vector<Uid> Payer::accounts_of(const std::string& name) const {
  const bool removed = std::ranges::count(rights_.tokens(), name, &Token::name) == 0;
  std::set<Uid> accounts;
  for (const Token& token : rights_.tokens())
    if (removed || token.name == name) accounts.insert(token.pay_from.begin(), token.pay_from.end());
  return {accounts.begin(), accounts.end()};
}

Payer::Uses Payer::uses_in_wallet(const std::string& key) {
  std::vector<KeyUse> uses;
  for (const std::string& name : token_names_)
    for (const std::string& reference : {name + "/" + key, name + "/" + quote_key(key)}) {
      ZEF_TRY_ASSIGN(auto& found, or_problem(session_.wallet->find_reference(reference)));
      if (found) uses.push_back({reference, std::move(*found), name});
    }
  ZEF_TRY_ASSIGN(auto& shared, or_problem(session_.wallet->find_reference("/" + key)));
  if (!shared && !key.starts_with('/')) ZEF_TRY_SET(shared, or_problem(session_.wallet->find_reference(key)));
  if (!shared) return uses;
  ZEF_TRY_ASSIGN(auto& spender, or_problem(file_.spender_of("/" + key)));
  uses.push_back({"/" + key, std::move(*shared), std::move(spender)});
  return uses;
}

Task<std::expected<void, Problem>> Payer::recall(std::vector<Uid> accounts, std::vector<std::string> references) {
  for (const Uid& account : accounts) {
    if (const auto view = session_.wallet->account(account); !view || !view->announced) continue;
    if (const auto current = co_await session_.wallet->catch_up(account); !current)
      co_return key_unchecked(current.error());
    for (const std::string& reference : references) {
      ZEF_CO_TRY_ASSIGN(const auto& recalled, or_problem(session_.wallet->find_reference(account, reference)));
      if (recalled) static_cast<void>(co_await refunds_.update(account));  // it may have been completed just now
    }
  }
  co_return std::expected<void, Problem>();
}

// Each account is read only once, which covers what a backup lacks. An account that is stuck must not stop the others.
Task<std::expected<void, Problem>> Payer::recall_elsewhere(const Token& token, const std::vector<Uid>& recalled,
                                                           const std::string& reference) {
  if (!session_.wallet->is_copy()) co_return std::expected<void, Problem>();
  std::vector<Uid> others = token.pay_from;
  std::erase_if(others, [&](const Uid& account) { return std::ranges::count(recalled, account) > 0; });
  const std::size_t count = std::min(others.size(), wallet::searched_accounts_max);
  if (count < others.size() && warned_.insert(token.name).second)
    wallet::warn_of_unsearched_accounts(others.size() - count);
  for (const Uid& account : std::span(others).first(count)) {
    if (const auto view = session_.wallet->account(account); !view || !view->announced) continue;
    if (!caught_up_.contains(account)) static_cast<void>(co_await session_.wallet->catch_up(account));
    caught_up_.insert(account);
    ZEF_CO_TRY(or_problem(session_.wallet->find_reference(account, reference)));
  }
  co_return std::expected<void, Problem>();
}

Task<Payer::Uses> Payer::uses_on_ledger(const std::string& key, const Token& token, std::vector<Uid> accounts) {
  const std::string shared = "/" + key;
  const std::vector<std::string> references{shared, token.name + shared};
  ZEF_CO_TRY(co_await recall(accounts, references));
  ZEF_CO_TRY(co_await recall_elsewhere(token, accounts, shared));
  ZEF_CO_TRY_ASSIGN(const auto& first, or_problem(session_.wallet->find_reference(shared)));
  if (!first) co_return uses_in_wallet(key);
  for (const std::string& name : token_names_)
    if (name != token.name) ZEF_CO_TRY(co_await recall(accounts_of(name), {name + shared}));
  // After a restore, two tokens may have used the shared reference for different accounts. The wallet records only one.
  std::vector<KeyUse> twins;
  for (const Uid& account : accounts) {
    if (account == first->request.account) continue;
    auto twin = co_await session_.wallet->peek_reference(account, shared);
    if (!twin) co_return key_unchecked(twin.error());
    if (*twin) twins.push_back({shared, std::move(**twin), std::nullopt});
  }
  ZEF_CO_TRY_ASSIGN(auto& uses, uses_in_wallet(key));
  uses.insert(uses.end(), twins.begin(), twins.end());
  co_return std::move(uses);
}

Task<std::expected<Payer::Lookup, Problem>> Payer::look_up(const std::string& key, const Token& token,
                                                           std::vector<Uid> accounts, const PaymentMatcher& matches) {
  ZEF_CO_TRY_ASSIGN(auto& uses, uses_in_wallet(key));
  const KeyUse* use = use_to_repeat(uses, rights_, token, matches);
  // If the order has lost its sequence number, a payment in its place must pass every check again.
  if (use != nullptr && matches(use->payment.request) && !wallet::is_final(*session_.wallet, use->payment)) {
    const auto finished = co_await session_.wallet->finish_own(use->payment.request.account);
    ZEF_CO_TRY_SET(uses, uses_in_wallet(key));
    use = use_to_repeat(uses, rights_, token, matches);
    if (!finished && use != nullptr && !wallet::is_final(*session_.wallet, use->payment))
      co_return problem_of(client::Failure{client::FailureKind::unavailable, finished.error().message, std::nullopt});
  }
  if (use == nullptr || !matches(use->payment.request)) {  // the wallet may be a restored backup
    ZEF_CO_TRY_SET(uses, co_await uses_on_ledger(key, token, std::move(accounts)));
    use = use_to_repeat(uses, rights_, token, matches);
  }
  const auto shared = std::ranges::find_if(uses, &KeyUse::is_shared);  // the first is the one that the wallet records
  if (use == nullptr) co_return Lookup{shared == uses.end() ? "/" + key : token.name + "/" + key};
  if (!use->spender && use == &*shared && matches(use->payment.request))
    ZEF_CO_TRY(or_problem(file_.attribute(use->reference, token.name)));
  co_return Lookup{use->reference, use->payment};
}

void Payer::find(const rest::Request& request, const Token& token, rest::Reply reply) {
  if (reports_ >= payer_tasks_max) return reply.send(payer_overloaded());
  scope_.spawn(report(unquote_key(request.argument), token, std::move(reply)));
}

Task<> Payer::report(std::string key, const Token& token, rest::Reply reply) {
  Uses uses = uses_in_wallet(key);
  const auto is_own = [&](const KeyUse& use) { return use.spender == token.name; };
  if (uses && std::ranges::none_of(*uses, is_own)) {
    if (in_flight_.contains(key)) co_return reply.send(key_in_flight());
    ++reports_;
    uses = co_await uses_on_ledger(key, token, accounts_of(token.name));
    --reports_;
  }
  if (!uses) co_return reply.send(std::unexpected(uses.error()));
  const auto [use, certain] = use_to_report(*uses, rights_, token);
  // A command's payment under an equal reference may be unrelated, until a request with the key has repeated it.
  const bool is_by_command =
      use != nullptr && !use->spender && !session_.wallet->find_reference(use->reference).value_or(std::nullopt);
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

Task<> Payer::respond(std::string key, Task<Paid> work, rest::Reply reply, bool early) {
  in_flight_.emplace(key, Call{std::move(reply), early});
  const Paid paid = co_await std::move(work);
  auto call = in_flight_.extract(key);
  if (auto& unsent = call.mapped().reply)
    unsent->send(paid ? rest::Response(rest::json_page(*paid)) : std::unexpected(paid.error()));
}

void Payer::respond_early(const client::Completed& certified) {
  for (auto& [key, call] : in_flight_) {
    if (!call.early || !call.reply || call.reference.empty()) continue;
    const auto found = session_.wallet->find_reference(call.reference).value_or(std::nullopt);
    if (!found || (found->batch ? *found->batch : found->request) != certified.request) continue;
    if (!session_.wallet->mark_reported(certified.request)) return;
    call.reply->send(rest::json_page(result_of(key, *found)));
    call.reply.reset();
  }
}

// Of a payment that is certified, for the call in flight.
Json Payer::result_of(const std::string& key, const wallet::ReferencedPayment& payment) {
  Json json = payment_json(key, payment, session_.network, file_.currency());
  if (!in_flight_.at(key).early) return json;
  if (!payment.done) json["status"] = "final";
  const protocol::Request& request = payment.request;
  auto proof = session_.wallet->find_proof(request.account, request.sequence_number);
  if (proof && client::can_write_receipt(session_.network, *proof))
    json["receipt"] = client::write_receipt(session_.network, std::move(*proof), request.sequence_number);
  return json;
}

void Payer::pay(const rest::Request& request, const Token& token, rest::Reply reply) {
  const auto order = order_in(request, session_.network.id, file_.currency());
  if (!order) return reply.send(std::unexpected(order.error()));
  if (const auto admitted = admit(order->key, order->from, token); !admitted)
    return reply.send(std::unexpected(admitted.error()));
  scope_.spawn(respond(order->key, pay_once(*order, token), std::move(reply), order->early));
}

Task<Payer::Paid> Payer::pay_once(PaymentOrder order, const Token& token) {
  const PaymentMatcher matches = [&](const protocol::Request& request) {
    return request.account == order.from && single_payment(request) == order.payment;
  };
  Concurrent recipient(session_.loop,
                       check_recipient(*session_.quorum, recipient_of(order.payment), order.new_account));
  ZEF_CO_TRY_ASSIGN(const auto& earlier, co_await look_up(order.key, token, std::vector{order.from}, matches));
  if (earlier.payment) co_return co_await repeat(order.key, earlier, matches);
  ZEF_CO_TRY(co_await recipient.result());
  if (const auto memo = as_text(order.payment.memo); memo.starts_with(refund_memo_prefix))
    ZEF_CO_TRY(or_problem(file_.mark_unrelated(memo)));
  co_return co_await pay_new(order, earlier.reference, token);
}

Task<Payer::Paid> Payer::repeat(const std::string& key, const Lookup& earlier, const PaymentMatcher& matches) {
  const protocol::Request& request = earlier.payment->request;
  if (!matches(request))
    co_return problem(422, "Invalid",
                      fmt::format("this Idempotency-Key belongs to another payment, operation {} of account {}; use a "
                                  "new key for a new payment",
                                  request.sequence_number.value(), request.account.text()));
  if (earlier.payment->done) co_return result_of(key, *earlier.payment);
  co_return co_await transfer(key, request.account, single_payment(request).value(), earlier.reference);
}

Task<Payer::Paid> Payer::pay_new(const PaymentOrder& order, const std::string& reference, const Token& token,
                                 wallet::Wallet::HistoryCheck check) {
  if (session_.wallet->account(order.from).value_or(wallet::AccountView{}).watched)
    co_return problem(
        422, "Invalid",
        fmt::format("account {} is watch-only, so the shop cannot sign for it; pay with 'zef wallet transfer --out'",
                    order.from.text()));
  const auto day = std::chrono::floor<std::chrono::days>(session_.loop.wall_now()).time_since_epoch().count();
  ZEF_CO_TRY_ASSIGN(const bool allowed,
                    or_problem(file_.reserve(reference, token.name, day, order.payment.amount, token.a_day)));
  if (!allowed)
    co_return problem(
        403, "LimitReached",
        fmt::format("the payment would exceed this token's limit of {} per day", file_.currency().format(token.a_day)));
  co_return co_await transfer(order.key, order.from, order.payment, reference, std::move(check));
}

Task<Payer::Paid> Payer::transfer(const std::string& key, Uid from, protocol::Payment payment, std::string reference,
                                  wallet::Wallet::HistoryCheck check) {
  in_flight_.at(key).reference = reference;
  if (const auto earlier = undecided_.find(from); earlier != undecided_.end()) earlier->second.erase(reference);
  const bool is_refund = is_refund_memo(as_text(payment.memo));
  client::Outcome<void> done;
  // A key always names a payment of its own, also beside an equal one that a command has left unfinished.
  if (!wallet::refuse_unreferenced_twin(*session_.wallet, from, protocol::Transfer{{payment}}))
    done = co_await session_.wallet->finish_own(from);
  if (done && batches_ && !is_refund) {
    done = co_await payouts_.try_emplace(from, *session_.wallet, from).first->second.pay({payment, reference});
  } else if (done) {
    auto paid = co_await session_.wallet->transfer_once(from, {payment}, reference, std::move(check));
    if (!paid) done = std::unexpected(std::move(paid.error()));
  }
  if (done && is_refund) static_cast<void>(co_await refunds_.update(from));
  const auto now = session_.wallet->find_reference(from, reference);
  if (done && now && *now) co_return result_of(key, **now);
  if (done)
    co_return problem(503, "NoAnswer", "the payment was made, but the wallet cannot be read: retry with the same key",
                      2);
  if (now && !*now) {
    static_cast<void>(file_.release(reference));
    co_return payment_refused(done.error(), file_.currency());
  }
  undecided_[from].insert(reference);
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
  ZEF_CO_TRY_ASSIGN(const auto& earlier, co_await look_up(order.key, token, token.pay_from, matches));
  if (!earlier.payment || !is_refund_for(order, earlier.payment->request, false))
    co_return std::unexpected(std::move(otherwise));
  co_return co_await repeat(order.key, earlier, matches);
}

Task<Payer::Paid> Payer::refund_once(RefundOrder order, Uid account, const Token& token) {
  const auto lock = co_await refunding_.try_emplace(account, session_.loop, 1).first->second.enter(false);
  const PaymentMatcher matches = [&](const protocol::Request& request) {
    return request.account == account && is_refund_for(order, request, true);
  };
  ZEF_CO_TRY_ASSIGN(const auto& earlier, co_await look_up(order.key, token, std::vector{account}, matches));
  if (earlier.payment) co_return co_await repeat(order.key, earlier, matches);
  // look_up() has fetched the account's history, so the total includes refunds that a backup lacks.
  ZEF_CO_TRY(or_problem(co_await refunds_.update(account)));
  ZEF_CO_TRY_ASSIGN(const auto& view, or_problem(session_.wallet->account(account)));
  if (view.pending && is_refund_for(order, *view.pending, false))
    co_return problem(503, "UnderWay", "another refund of this invoice or payment is in progress: retry shortly", 2);
  ZEF_CO_TRY_ASSIGN(const auto& payment, plan_refund(order));
  order.amount = payment.payment.amount;
  ZEF_CO_TRY(co_await check_recipient(*session_.quorum, recipient_of(payment.payment), payment.new_account));
  if (!order.to) ZEF_CO_TRY(co_await check_same_owner(order, recipient_of(payment.payment)));
  if (order.is_return) ZEF_CO_TRY(or_problem(file_.set_returning(order.subject, true)));
  std::optional<Problem> obstacle;
  Paid paid =
      co_await pay_new(payment, earlier.reference, token, [&] { return recheck_refund(order, account, obstacle); });
  if (const auto saved = session_.wallet->find_reference(earlier.reference); order.is_return && saved && !*saved)
    static_cast<void>(file_.set_returning(order.subject, false));
  co_return obstacle ? std::unexpected(std::move(*obstacle)) : std::move(paid);
}

// The payer may have given its account away or swapped it. The ledger does not tell that from a rotation of its key.
Task<std::expected<void, Problem>> Payer::check_same_owner(const RefundOrder& order, Uid payer) {
  constexpr std::uint64_t operations_max = 10'000;
  ZEF_CO_TRY_ASSIGN(const auto& paid,
                    or_problem(order.is_return ? file_.payment(order.subject) : file_.oldest_payment(order.subject)));
  // A cancelled cheque is a child account that has paid its writer without a memo.
  if (order.is_return && paid.memo.empty() && payer.parent() == Uid::parse(paid.account))
    co_return owner_may_differ(payer, "may be a cancelled cheque, which anyone with its link controls");
  const auto state = co_await session_.quorum->read_account(payer, client::Fresh::operations);
  if (!state) co_return owner_unchecked(state.error());
  protocol::SequenceNumber next(static_cast<std::uint64_t>(codec::parse_decimal(paid.sequence_number).value_or(0)) + 1);
  if (state->next.value() > next.value() + operations_max)
    co_return owner_may_differ(payer, "has made too many operations since its payment to check its owner");
  while (next < state->next) {
    const auto page = co_await wallet::fetch_operations(*session_.quorum, payer, next, state->next);
    if (!page) co_return owner_unchecked(page.error());
    for (const protocol::Request& request : *page)
      if (std::holds_alternative<protocol::ChangeOwner>(request.operation))
        co_return owner_may_differ(payer, "has changed its key or its owner since its payment");
    next = protocol::SequenceNumber(next.value() + page->size());
  }
  co_return std::expected<void, Problem>();
}

// Just before it signs, the wallet may complete a refund that another copy abandoned.
Task<client::Outcome<void>> Payer::recheck_refund(const RefundOrder& order, Uid account,
                                                  std::optional<Problem>& obstacle) {
  const auto updated = or_problem(co_await refunds_.update(account));
  const auto planned = updated ? plan_refund(order) : std::unexpected(updated.error());
  if (planned) co_return client::Outcome<void>{};
  obstacle = planned.error();
  co_return client::failed(client::FailureKind::invalid, "the invoice's refunds have changed");
}

std::expected<PaymentOrder, Problem> Payer::plan_return(const RefundOrder& order) {
  ZEF_TRY_ASSIGN(const auto& payment, or_problem(file_.payment(order.subject)));
  ZEF_TRY(or_problem(file_.check_returnable(payment)));
  ZEF_TRY_ASSIGN(const auto& account, or_problem(account_of(order)));
  return refund_payment(order, account, order.to.value_or(Uid::parse(payment.sender).value_or(Uid())), payment.amount);
}

std::expected<PaymentOrder, Problem> Payer::plan_refund(const RefundOrder& order) {
  if (order.is_return) return plan_return(order);
  ZEF_TRY_ASSIGN(const auto& invoice, or_problem(file_.invoice(order.subject)));
  const protocol::Balance left = invoice.net();
  const protocol::Amount amount = order.amount.value_or(
      protocol::Amount(static_cast<std::uint64_t>(std::clamp<protocol::Balance>(left, 1, protocol::Amount::max))));
  if (amount.value() > left)
    return problem(409, "RefundTooLarge",
                   fmt::format("invoice '{}' has received {}, of which {} is refunded already", invoice.reference,
                               file_.currency().format(invoice.paid), file_.currency().format(invoice.refunded)));
  ZEF_TRY_ASSIGN(const auto& payers, or_problem(file_.payers_of(invoice)));
  std::optional<Uid> to = order.to;
  if (!to && payers.size() == 1) to = Uid::parse(payers.front());
  if (!to)
    return problem(422, "SeveralPayers",
                   fmt::format("several accounts paid invoice '{}': name the recipient in 'to'", invoice.reference));
  return refund_payment(order, invoice.account, *to, amount);
}

}  // namespace zef::shop
