#include "shop/requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <iomanip>
#include <sstream>

#include "base/result.h"
#include "base/text.h"
#include "client/tags.h"
#include "codec/json_parser.h"
#include "net/crowds.h"
#include "protocol/address.h"
#include "protocol/checked_key.h"
#include "wallet/recipients.h"

namespace zef::shop {

using codec::Json;
using protocol::Amount;
using protocol::Balance;
using protocol::Uid;
using rest::bad_request;
using rest::problem;

namespace {

// "1000" or 1000.
std::optional<Amount> amount_of(const Json& json) {
  if (json.is_number_unsigned()) return Amount(json.get<std::uint64_t>());
  if (!json.is_string()) return std::nullopt;
  const auto value = codec::parse_decimal(json.get_ref<const std::string&>());
  if (!value || *value < 0 || *value > static_cast<Balance>(Amount::max)) return std::nullopt;
  return Amount(static_cast<std::uint64_t>(*value));
}

// An object that has no other fields than these, without those that are null. A null amount, recipient or limit is refused:
// a failed calculation or lookup would otherwise refund everything, refund the wrong account, or pay any fee.
std::expected<Json, Problem> fields_of(const Json& json, std::initializer_list<std::string_view> names) {
  Json object = Json::object();
  for (const auto& [name, value] : json.items()) {
    if (!is_one_of(name, names)) return bad_request(fmt::format("there is no field '{}' here", name));
    if (value.is_null() && is_one_of(name, {"amount", "to", "max_fee"}))
      return bad_request(fmt::format("'{}' is null: give it a value, or omit it if it is optional", name));
    if (!value.is_null()) object[name] = value;
  }
  return object;
}

std::expected<Json, Problem> object_of(const net::HttpRequest& request, std::initializer_list<std::string_view> names) {
  if (request.body.empty()) return Json::object();
  ZEF_TRY(rest::check_json_size(request.body));
  auto json = codec::parse_json(request.body, codec::RepeatedNames::refuse_different);
  if (!json) return bad_request("the body: " + json.error());
  if (!json->is_object()) return bad_request("the body is not a JSON object");
  return fields_of(*json, names);
}

std::expected<std::string, Problem> text_in(const Json& json, const char* name) {
  const auto found = json.find(name);
  if (found == json.end() || !found->is_string())
    return bad_request(fmt::format("'{}' is missing or is not a string", name));
  return found->get<std::string>();
}
std::unexpected<Problem> address_problem(const char* name, const protocol::AddressError& error) {
  if (error.kind == protocol::AddressError::Kind::malformed)
    return bad_request(fmt::format("'{}' is not an account: {}", name, error.message));
  return bad_request(fmt::format("{}: {}", name, error.message));
}
std::expected<Uid, Problem> account_in(const Json& json, const char* name, const protocol::NetworkId& network) {
  ZEF_TRY_ASSIGN(const auto& text, text_in(json, name));
  auto account = protocol::parse_address(network, text);
  if (!account) return address_problem(name, account.error());
  return std::move(*account);
}
std::expected<protocol::Payee, Problem> payee_in(const Json& json, const protocol::NetworkId& network) {
  ZEF_TRY_ASSIGN(const auto& text, text_in(json, "to"));
  auto payee = protocol::parse_payee(network, text);
  if (!payee) return address_problem("to", payee.error());
  return std::move(*payee);
}
std::expected<Amount, Problem> units_in(const Json& json, const char* name, const protocol::Currency& currency) {
  const auto found = json.find(name);
  if (const auto units = found == json.end() ? std::nullopt : amount_of(*found)) return *units;
  if (!currency || found == json.end())
    return bad_request(fmt::format("'{}' is missing or is not a positive whole number of the smallest unit", name));
  const auto coins = currency.read(found->is_string() ? found->get<std::string>() : found->dump());
  if (!coins) return bad_request(fmt::format("'{}': {}", name, coins.error().message));
  return *coins;
}
std::expected<Amount, Problem> amount_in(const Json& json, const protocol::Currency& currency) {
  ZEF_TRY_ASSIGN(const Amount amount, units_in(json, "amount", currency));
  if (amount.value() == 0) return bad_request("'amount' is 0: give a positive whole number of the smallest unit");
  return amount;
}

std::expected<protocol::Payment, Problem> payment_in(const Json& json, const protocol::NetworkId& network,
                                                     const protocol::Currency& currency) {
  ZEF_TRY_ASSIGN(const auto& payee, payee_in(json, network));
  ZEF_TRY_ASSIGN(const Amount amount, amount_in(json, currency));
  std::string memo;
  if (json.contains("memo")) ZEF_TRY_SET(memo, text_in(json, "memo"));
  auto payment = protocol::payment_to(payee, amount, memo);
  if (!payment) return bad_request(payment.error().message);
  return std::move(*payment);
}

// The body's `payments`, or else the payment that its own fields describe.
std::expected<std::vector<protocol::Payment>, Problem> payment_list_in(const Json& json,
                                                                       const protocol::NetworkId& network,
                                                                       const protocol::Currency& currency) {
  std::vector<protocol::Payment> payments;
  const auto list = json.find("payments");
  if (list == json.end()) {
    ZEF_TRY_SET(payments.emplace_back(), payment_in(json, network, currency));
    return payments;
  }
  if (json.contains("to") || json.contains("amount") || json.contains("memo"))
    return bad_request("with 'payments', give 'to', 'amount' and 'memo' only in its entries");
  if (!list->is_array() || list->empty() || list->size() > client::tagged_payments_max ||
      !std::ranges::all_of(*list, &Json::is_object))
    return bad_request(fmt::format("'payments' must be a list of 1 to {} objects", client::tagged_payments_max));
  Balance sum = 0;
  for (const Json& entry : *list) {
    const auto fields = fields_of(entry, {"to", "amount", "memo"});
    auto payment = fields ? payment_in(*fields, network, currency) : std::unexpected(fields.error());
    if (!payment) return bad_request(fmt::format("payment {}: {}", payments.size() + 1, payment.error().detail));
    sum += payments.emplace_back(std::move(*payment)).amount.value();
  }
  if (sum > Amount::max) return bad_request("the amounts of 'payments' add up to more than any account can hold");
  return payments;
}

std::expected<std::optional<std::uint64_t>, Problem> whole_number_in(const Json& json, const char* name,
                                                                     std::uint64_t least, std::uint64_t most) {
  const auto found = json.find(name);
  if (found == json.end()) return std::nullopt;
  const auto number = amount_of(*found);
  if (number && number->value() >= least && number->value() <= most) return number->value();
  return bad_request(fmt::format("'{}' must be a whole number from {} to {}", name, least, most));
}

std::expected<std::string, Problem> key_in(const net::HttpRequest& request) {
  constexpr std::size_t key_length_max = 200;
  const std::string header = request.header("idempotency-key");
  if (header.contains('\n')) return bad_request("the header 'Idempotency-Key' has two different values: send one");
  std::string key = unquote_key(header);
  if (!key.empty() && key.size() <= key_length_max) return key;
  return bad_request(
      fmt::format("send the header 'Idempotency-Key' with a unique name for this payment, at most {} characters; "
                  "requests with the same key pay only once",
                  key_length_max));
}

std::expected<std::int64_t, Problem> expiry_in(const Json& json, WallTime now) {
  constexpr std::uint64_t lifetime_max = 10ULL * 366 * 24 * 3600;
  constexpr std::uint64_t time_min = 1'000'000'000;  // so that a duration is not mistaken for a time
  const auto seconds = static_cast<std::uint64_t>(unix_seconds(now));
  ZEF_TRY_ASSIGN(const auto& in, whole_number_in(json, "expires_in", 1, lifetime_max));
  ZEF_TRY_ASSIGN(const auto& at, whole_number_in(json, "expires_at", time_min, seconds + lifetime_max));
  if (in && at) return bad_request("give 'expires_in' (seconds from now) or 'expires_at' (Unix seconds), not both");
  return static_cast<std::int64_t>(in ? seconds + *in : at.value_or(0));
}

}  // namespace

std::string unquote_key(std::string_view text) {
  if (!text.starts_with('"')) return std::string(text);
  std::string key;
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') return i + 1 == text.size() || text[i + 1] == ';' ? key : std::string(text);  // ';': parameters
    if (text[i] == '\\' && i + 1 < text.size() && (text[i + 1] == '"' || text[i + 1] == '\\')) ++i;
    key += text[i];
  }
  return std::string(text);
}

std::string quote_key(std::string_view key) { return (std::ostringstream() << std::quoted(key)).str(); }

std::expected<PaymentOrder, Problem> terms_in(const net::HttpRequest& request, const protocol::NetworkId& network,
                                              const protocol::Currency& currency) {
  ZEF_TRY_ASSIGN(auto& json,
                 object_of(request, {"from", "to", "amount", "memo", "payments", "max_fee", "new_account", "wait"}));
  if (json.contains("new_account"))
    return bad_request("only open accounts are paid: remove 'new_account', and have the account opened first");
  PaymentOrder order;
  ZEF_TRY_SET(order.from, account_in(json, "from", network));
  order.everything = json.contains("amount") && json["amount"] == "everything";
  if (order.everything) json["amount"] = 1U;  // the wallet replaces it
  ZEF_TRY_SET(order.payments, payment_list_in(json, network, currency));
  if (json.contains("max_fee")) ZEF_TRY_SET(order.fee_max, units_in(json, "max_fee", currency));
  if (const auto wait = json.find("wait"); wait != json.end()) {
    order.early = *wait == "certificate";
    if (!order.early && *wait != "execution") return bad_request(R"('wait' must be "execution" or "certificate")");
  }
  return order;
}

std::expected<PaymentOrder, Problem> order_in(const net::HttpRequest& request, const protocol::NetworkId& network,
                                              const protocol::Currency& currency) {
  ZEF_TRY_ASSIGN(auto& key, key_in(request));
  ZEF_TRY_ASSIGN(auto& order, terms_in(request, network, currency));
  order.key = std::move(key);
  return std::move(order);
}

std::expected<PaymentOrder, Problem> opening_in(const net::HttpRequest& request, const protocol::Network& network,
                                                const protocol::Currency& currency) {
  ZEF_TRY_ASSIGN(auto& key, key_in(request));
  ZEF_TRY_ASSIGN(const auto& json, object_of(request, {"from", "amount"}));
  PaymentOrder order{.key = std::move(key), .is_least = !json.contains("amount"), .opens = true};
  ZEF_TRY_SET(order.from, account_in(json, "from", network.id));
  Amount amount = std::max(network.fees.min_credit, Amount(1));
  if (!order.is_least) ZEF_TRY_SET(amount, amount_in(json, currency));
  order.payments = {protocol::payment_to({order.from}, amount, opening_memo).value()};
  return order;
}

std::expected<RefundOrder, Problem> refund_in(const rest::Request& request, const protocol::NetworkId& network,
                                              const protocol::Currency& currency, bool is_return) {
  ZEF_TRY_ASSIGN(auto& key, key_in(request));
  ZEF_TRY_ASSIGN(const auto& json, is_return ? object_of(request, {"to"}) : object_of(request, {"amount", "to"}));
  RefundOrder order{.key = std::move(key), .subject = request.argument, .is_return = is_return};
  if (json.contains("amount")) ZEF_TRY_SET(order.amount, amount_in(json, currency));
  if (json.contains("to")) ZEF_TRY_SET(order.to, payee_in(json, network));
  return order;
}

std::expected<NewInvoice, Problem> invoice_in(const net::HttpRequest& request, const protocol::NetworkId& network,
                                              const protocol::Currency& currency, WallTime now) {
  ZEF_TRY_ASSIGN(const auto& json, object_of(request, {"reference", "account", "amount", "description", "expires_in",
                                                       "expires_at", "count_earlier", "return_url"}));
  Invoice invoice;
  ZEF_TRY_SET(invoice.reference, text_in(json, "reference"));
  if (invoice.reference.empty() || invoice.reference.size() > memo_bytes_max)
    return bad_request(
        fmt::format("'reference' is the memo that payments of the invoice carry: 1 to {} bytes", memo_bytes_max));
  ZEF_TRY_SET(invoice.account, account_in(json, "account", network));
  ZEF_TRY_SET(invoice.amount, amount_in(json, currency));
  ZEF_TRY_SET(invoice.expires_at, expiry_in(json, now));
  if (json.contains("expires_in")) invoice.created_at = unix_seconds(now);
  if (json.contains("description")) {
    ZEF_TRY_SET(invoice.description, text_in(json, "description"));
    if (invoice.description.size() > description_bytes_max)
      return bad_request(fmt::format("'description' has more than {} bytes: shorten it", description_bytes_max));
  }
  if (json.contains("return_url")) {
    ZEF_TRY_SET(invoice.return_url, text_in(json, "return_url"));
    const std::string& url = invoice.return_url;
    if ((!url.starts_with("https://") && !url.starts_with("http://")) || url.size() > return_url_bytes_max)
      return bad_request(fmt::format("'return_url' must be an HTTP URL of at most {} bytes", return_url_bytes_max));
  }
  const auto earlier = json.find("count_earlier");
  if (earlier != json.end() && !earlier->is_boolean()) return bad_request("'count_earlier' must be true or false");
  return NewInvoice{std::move(invoice), earlier != json.end() && earlier->get<bool>()};
}

std::expected<Assignment, Problem> assignment_in(const net::HttpRequest& request) {
  ZEF_TRY_ASSIGN(const auto& json, object_of(request, {"payment", "unrelated_refund"}));
  Assignment assignment;
  ZEF_TRY_SET(assignment.payment, text_in(json, "payment"));
  if (json.contains("unrelated_refund")) ZEF_TRY_SET(assignment.unrelated_refund, text_in(json, "unrelated_refund"));
  if (assignment.unrelated_refund.size() > memo_bytes_max)
    return bad_request("'unrelated_refund' is too long for a memo");
  return assignment;
}

std::expected<Replay, Problem> replay_in(const net::HttpRequest& request) {
  ZEF_TRY_ASSIGN(const auto& json, object_of(request, {"id", "after"}));
  Replay replay;
  ZEF_TRY_SET(replay.id, whole_number_in(json, "id", 1, Paging::start));
  ZEF_TRY_SET(replay.after, whole_number_in(json, "after", 0, Paging::start));
  if (replay.id && replay.after) return bad_request("give 'id' (one event) or 'after' (all later events), not both");
  return replay;
}

std::expected<GrantRequest, Problem> grant_request_in(const net::HttpRequest& request,
                                                      const protocol::NetworkId& network) {
  ZEF_TRY_ASSIGN(const auto& json, object_of(request, {"challenge", "solution", "account", "public_key"}));
  GrantRequest ask;
  ZEF_TRY_SET(ask.puzzle, text_in(json, "challenge"));
  ZEF_TRY_SET(ask.solution, text_in(json, "solution"));
  if (json.contains("account") == json.contains("public_key"))
    return bad_request("name the recipient: an 'account', or the 'public_key' of a new account");
  ZEF_TRY_SET(ask.written, text_in(json, json.contains("account") ? "account" : "public_key"));
  if (json.contains("account")) {
    ZEF_TRY_SET(ask.account, account_in(json, "account", network));
    return ask;
  }
  const auto key = protocol::read_key(ask.written);
  if (!key) return bad_request(fmt::format("'public_key': {}", describe(key.error())));
  ask.key = key->key;
  return ask;
}

std::string client_address_of(const net::HttpRequest& request, bool behind_proxy) {
  if (!behind_proxy) return net::crowd_of(request.peer);
  std::string address = request.header("x-forwarded-for");
  address.erase(0, address.find_last_of(", \n") + 1);  // the last one is the proxy's own word
  if (std::ranges::count(address, ':') > 1 && !address.starts_with('[')) address = "[" + address + "]";
  const std::size_t end = std::min(address.rfind(':'), address.rfind(']'));  // some add a port
  return net::crowd_of(!address.starts_with('[') && end != std::string::npos ? address : address + ":0");
}

std::unexpected<Problem> problem_of(const client::Failure& failure) {
  switch (failure.kind) {
    case client::FailureKind::unavailable:
      return problem(
          503, "NotConfirmedYet",
          failure.message +
              ". The payment may already be signed: retry with the same Idempotency-Key, which does not pay twice",
          2);
    case client::FailureKind::insufficient_funds: return problem(409, "InsufficientFunds", failure.message);
    case client::FailureKind::invalid: return problem(422, "Invalid", failure.message);
    case client::FailureKind::not_owner: return problem(403, "NotOwner", failure.message);
    case client::FailureKind::closed: return problem(410, "Closed", failure.message);
    case client::FailureKind::not_found: return problem(404, "NotFound", failure.message);
    case client::FailureKind::storage: return problem(500, "Storage", failure.message);
    default: return problem(409, "Conflict", failure.message);
  }
}
std::unexpected<Problem> problem_of(const Error& error) {
  if (error.kind == ErrorKind::not_found) return problem(404, "NotFound", error.message);
  if (error.kind == ErrorKind::unavailable) return problem(503, "Storage", error.message, 1);
  if (error.kind == ErrorKind::refused) return problem(409, "Conflict", error.message);
  return problem(500, "Storage", error.message);
}

std::unexpected<Problem> recipient_refused(const client::Failure& failure, const Uid& to) {
  if (failure.kind == client::FailureKind::closed) return problem(422, "Closed", failure.message);
  if (failure.kind != client::FailureKind::not_found) return problem(503, "NoAnswer", failure.message, 2);
  return problem(422, "NotOpen",
                 fmt::format("account {} is not open: check the address, or have the account opened first", to.text()));
}

Task<std::expected<void, Problem>> check_recipient(client::QuorumDriver& quorum, Uid to) {
  const auto checked = co_await wallet::check_recipient(quorum, to);
  co_return checked ? std::expected<void, Problem>() : recipient_refused(checked.error(), to);
}

}  // namespace zef::shop
