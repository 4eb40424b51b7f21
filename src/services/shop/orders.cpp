#include "shop/orders.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/tags.h"
#include "wallet/accounts/fees.h"
#include "wallet/accounts/openings.h"
#include "wallet/payouts/payouts.h"

namespace zef::shop {

using codec::Json;
using protocol::Payment;

namespace {

Json recipient_json(const Payment& payment) {
  Json json{{"to", recipient_of(payment).text()}};
  if (const auto customer = protocol::customer_of(payment)) json["to_customer"] = std::to_string(*customer);
  json["amount"] = std::to_string(payment.amount.value());
  return json;
}

}  // namespace

std::vector<Payment> payments_in(const protocol::Request& request) {
  const protocol::Operation operation = client::without_tag(request.operation);
  const auto* transfer = std::get_if<protocol::Transfer>(&operation);
  const auto pays_account = [](const Payment& it) { return std::holds_alternative<protocol::Account>(it.recipient); };
  if (transfer == nullptr || !std::ranges::all_of(transfer->payments, pays_account)) return {};
  return {transfer->payments.begin(), transfer->payments.end()};
}

const protocol::Uid& recipient_of(const Payment& payment) { return std::get<protocol::Account>(payment.recipient).uid; }

std::string_view memo_text(const Payment& payment) { return as_text(protocol::memo_of(payment)); }

bool has_refund_memo(const PaymentOrder& order) {
  return std::ranges::any_of(order.payments, is_refund_memo, memo_text);
}

bool fulfils(const protocol::NetworkId& network, const protocol::Request& request, const PaymentOrder& order,
             const std::string& token_name) {
  const std::vector<Payment> paid = payments_in(request);
  if (request.account != order.from || paid.size() != order.payments.size()) return false;
  std::vector<Payment> wanted = order.payments;
  if (order.everything) {
    const auto is_its_reference = [&](const std::string& prefix) {
      return wallet::is_tagged_as_everything(network, request, prefix + order.key);
    };
    if (!is_its_reference("/") && !is_its_reference("") && !is_its_reference(token_name + "/")) return false;
  }
  if (order.everything || order.is_least) wanted.front().amount = paid.front().amount;
  if (order.opens) {
    if (recipient_of(paid.front()).parent() != order.from) return false;
    wanted.front().recipient = paid.front().recipient;
  }
  return paid == wanted;
}

protocol::Balance cost_of(const protocol::Network& network, PaymentOrder order) {
  protocol::Balance cost = 0;
  if (const auto child = wallet::sample_child(order.from); child && order.opens) {
    order.payments.front().recipient = protocol::Account{*child};
    cost = wallet::opening_fee(network, *child);
  }
  for (const Payment& payment : order.payments) cost += payment.amount.value();
  return cost + wallet::transfer_fee(network, order.from, order.payments).value();
}

wallet::PaymentRequest request_for(const PaymentOrder& order) {
  return {.from = order.from,
          .payments = order.payments,
          .everything = order.everything,
          .fee_max = order.fee_max,
          .until = order.early ? client::Until::certified : client::Until::executed};
}

Json payment_json(std::string_view key, const wallet::ReferencedPayment& paid, const protocol::Network& network,
                  const protocol::Currency& currency) {
  const protocol::Request& request = paid.request;
  protocol::PaymentId id = paid.id();
  Json json{{"id", id.text()},
            {"key", key},
            {"status", paid.done ? "done" : "pending"},
            {"from", request.account.text()},
            {"sequence_number", std::to_string(request.sequence_number.value())}};
  const std::vector<Payment> payments = payments_in(request);
  if (payments.size() == 1) json.update(recipient_json(payments.front()));
  json["fee"] = std::to_string(wallet::fee_share(network, paid).value());
  json["payments"] = Json::array();
  for (const Payment& payment : payments) {
    json["payments"].emplace_back(Json{{"id", id.text()}}).update(recipient_json(payment));
    ++id.index;
  }
  currency.add_displays(json);
  return json;
}

Json quote_json(const wallet::Quote& quote, const protocol::Currency& currency) {
  Json json{{"amount", codec::to_decimal(quote.total - quote.fee)},
            {"fee", codec::to_decimal(quote.fee)},
            {"total", codec::to_decimal(quote.total)},
            {"balance", codec::to_decimal(quote.balance)}};
  currency.add_displays(json);
  return json;
}

std::unexpected<Problem> payment_refused(client::Failure failure, const PaymentOrder& order,
                                         const protocol::Currency& currency) {
  const auto* inactive = failure.refusal ? std::get_if<protocol::InactiveAccount>(&*failure.refusal) : nullptr;
  if (inactive != nullptr && !order.opens && std::ranges::count(order.payments, inactive->account, recipient_of) > 0)
    return recipient_refused(failure, inactive->account);
  // With another kind of failure, the refusal concerns an earlier order of the account.
  const bool is_own = failure.kind == client::FailureKind::insufficient_funds && failure.refusal;
  if (const auto* lack = is_own ? std::get_if<protocol::InsufficientFunds>(&*failure.refusal) : nullptr)
    failure.message =
        fmt::format("the account holds {}, but the payment needs {} including its fee: fund the account first",
                    currency.format(lack->balance), currency.format(lack->needed));
  return problem_of(failure);
}

}  // namespace zef::shop
