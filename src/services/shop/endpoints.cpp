#include "shop/endpoints.h"

#include "shop/schema.h"

namespace zef::shop {
namespace {

using rest::ApiOperation;
using rest::Parameter;
using schema::Schema;

rest::SchemaOf fixed_schema(const Schema& given) {
  return given.is_null() ? rest::SchemaOf() : [given](codec::Schemas& /*schemas*/) { return given; };
}

// A null schema means that the body is absent, or is not JSON.
ApiOperation get_endpoint(std::string_view path, std::string_view id, std::string_view summary, const Schema& response,
                          std::vector<Parameter> parameters = {}) {
  ApiOperation endpoint{
      .method = "GET", .path = path, .summary = summary, .response = fixed_schema(response), .id = id};
  endpoint.parameters = std::move(parameters);
  return endpoint;
}

ApiOperation post_endpoint(std::string_view path, std::string_view id, std::string_view summary, const Schema& body,
                           const Schema& response, std::vector<Parameter> parameters = {}) {
  ApiOperation endpoint = get_endpoint(path, id, summary, response, std::move(parameters));
  endpoint.method = "POST";
  endpoint.body = fixed_schema(body);
  return endpoint;
}

ApiOperation list_endpoint(std::string_view path, std::string_view id, std::string_view summary, const Schema& response,
                           std::vector<Parameter> filters = {}) {
  filters.push_back({"cursor", "The `next` of the previous page, with the same other parameters", schema::integer()});
  filters.push_back({"limit", "Items per page, from 1 to 1,000. Default: 100", schema::integer()});
  return get_endpoint(path, id, summary, response, std::move(filters));
}

Schema list_schema(std::string_view title, std::string_view name, Schema item) {
  return schema::object(title, {{name, schema::list(std::move(item)), "Newest first"}, schema::next_page()});
}

Parameter from_parameter() {
  return {"from", "Only items from this time on: an RFC 3339 time, a date (its midnight in UTC) or Unix seconds",
          schema::text("2026-01-31")};
}
Parameter to_parameter() {
  return {"to", "Only items before this time: an RFC 3339 time, a date (its midnight in UTC) or Unix seconds",
          schema::text("2026-02-01")};
}
Parameter key_parameter() {
  return {"Idempotency-Key", "Identifies the payment; a repeated request with this key does not pay again",
          schema::text("withdrawal-7"), "header", true};
}
Parameter reference_parameter() { return {"reference", "The invoice's reference", schema::text("order-7"), "path"}; }

void add_payment_endpoints(ShopEndpoints& all) {
  all.pay = post_endpoint("/v1/payments", "createPayment", "Pays, and responds once a quorum has executed the payment",
                          schema::new_payment(), schema::payment(), {key_parameter()});
  all.quote = post_endpoint("/v1/quotes", "quotePayment", "What a payment would cost now; it signs nothing",
                            schema::new_payment(), schema::quote());
  all.payment =
      get_endpoint("/v1/payments/{key}", "getPayment", "The payment or refund that was made with a key",
                   schema::payment(), {{"key", "The payment's Idempotency-Key", schema::text("withdrawal-7"), "path"}});
  all.refund = post_endpoint("/v1/invoices/{reference}/refunds", "refundInvoice",
                             "Pays back all or part of what the invoice has received, and cancels it if it is open",
                             schema::new_refund(), schema::payment(), {reference_parameter(), key_parameter()});
  all.return_payment = post_endpoint(
      "/v1/unmatched-payments/{id}/return", "returnPayment",
      "Pays an unmatched payment back, after which no invoice can count it", schema::new_return(), schema::payment(),
      {{"id", "The payment's `payment_id` or `id`", schema::text("pay_2_7_0"), "path"}, key_parameter()});
  all.refund.optional_body = all.return_payment.optional_body = true;
}

void add_account_endpoints(ShopEndpoints& all) {
  all.accounts = get_endpoint("/v1/accounts", "listAccounts", "The shop's accounts, with their status and balance",
                              schema::accounts());
  all.open_account = post_endpoint("/v1/accounts", "openAccount",
                                   "Opens a child account with its parent's key, and pays into it, once per key",
                                   schema::new_account(), schema::opened_account(), {key_parameter()});
  all.deposit_address = get_endpoint(
      "/v1/deposit-address", "getDepositAddress",
      "The address at which a customer pays into an account. It costs nothing, and the server stores nothing",
      schema::deposit_address(),
      {{"account", "One of the server's accounts", schema::account("1"), "query", true},
       {"customer", "Your number for the customer, from 0 to 2^64 - 1", schema::decimal("42"), "query", true}});
  all.transactions =
      list_endpoint("/v1/transactions", "listTransactions", "Money in and out, with running balances, newest first",
                    list_schema("TransactionList", "transactions", schema::transaction()),
                    {{"account", "Only this account's transactions", schema::account("1")},
                     {"customer", "Only this customer's deposits", schema::decimal("42")},
                     from_parameter(),
                     to_parameter()});
  all.transaction =
      get_endpoint("/v1/transactions/{id}", "getTransaction", "The transaction of one payment", schema::transaction(),
                   {{"id", "The payment's ID", schema::payment_id(), "path"},
                    {"direction", "Which side of a payment between the server's accounts. Default: the receiving one",
                     schema::one_of({"in", "out"})}});
}

void add_invoice_endpoints(ShopEndpoints& all) {
  const Parameter reference = reference_parameter();
  const Schema invoice = schema::invoice();
  all.receipt = post_endpoint("/v1/receipts", "submitReceipt",
                              "Verifies a customer's receipt, has it executed, and counts its payments to the shop",
                              schema::receipt(), schema::counted_transfer());
  all.add_invoice = post_endpoint("/v1/invoices", "createInvoice",
                                  "Creates an invoice, which payments with its reference as memo settle",
                                  schema::new_invoice(), invoice);
  all.invoices = list_endpoint(
      "/v1/invoices", "listInvoices", "Invoices, newest first; `from` and `to` select by their creation",
      list_schema("InvoiceList", "invoices", invoice),
      {{"status", "Only invoices with this status", schema::invoice_status()}, from_parameter(), to_parameter()});
  all.invoice = get_endpoint("/v1/invoices/{reference}", "getInvoice", "An invoice, with its payments and refunds",
                             invoice, {reference});
  all.qr_code = get_endpoint("/v1/invoices/{reference}/qr.svg", "getInvoiceQrCode",
                             "The payment link of an open invoice, as a QR code", nullptr, {reference});
  all.qr_code.media = "image/svg+xml";
  all.cancel =
      post_endpoint("/v1/invoices/{reference}/cancel", "cancelInvoice",
                    "Cancels an invoice that is not settled; later payments go back", nullptr, invoice, {reference});
  all.accept = post_endpoint("/v1/invoices/{reference}/accept", "acceptInvoice",
                             "Settles an invoice that was paid late or in part", nullptr, invoice, {reference});
  all.assign =
      post_endpoint("/v1/invoices/{reference}/assign", "assignPayment",
                    "Counts an unmatched payment towards the invoice", schema::assignment(), invoice, {reference});
  all.unmatched = list_endpoint("/v1/unmatched-payments", "listUnmatchedPayments",
                                "Incoming payments that are no deposits and belong to no invoice, newest first",
                                list_schema("UnmatchedList", "payments", schema::incoming_payment()));
}

void add_event_endpoints(ShopEndpoints& all) {
  all.events = get_endpoint(
      "/v1/events", "listEvents", "Events, oldest first: one page, or a stream with Accept: text/event-stream",
      schema::object("EventList", {{"events", schema::list(schema::event()), "Up to 100, oldest first"},
                                   {"next", schema::integer(17), "The `after` of the next request"}}),
      rest::cursor_parameters());
  all.events.event = fixed_schema(schema::event());
  all.deliveries = list_endpoint(
      "/v1/webhooks", "listWebhooks", "Webhook deliveries, newest first; by default, those that are not delivered",
      schema::deliveries(), {{"status", "Only deliveries with this status", schema::delivery_status()}});
  all.replay = post_endpoint(
      "/v1/webhooks/replay", "replayWebhooks",
      "Enables the receiver and sends events again; by default, the retrying and failed ones", schema::replay(),
      schema::object("Replayed", {{"replayed", schema::integer(1), "How many events will be sent again"}}));
  all.replay.optional_body = true;
}

}  // namespace

ShopEndpoints shop_endpoints() {
  ShopEndpoints all;
  add_payment_endpoints(all);
  add_account_endpoints(all);
  add_invoice_endpoints(all);
  add_event_endpoints(all);
  return all;
}

rest::Service shop_service(std::string version) {
  const ApiOperation webhook = post_endpoint(
      "event", "receiveEvent", "The server posts each event to the URL of --webhook, signed as in Standard Webhooks",
      schema::event(), nullptr,
      {{"webhook-id", "The event's key", schema::text("evt_5c0e2b7d41a98f36c2d7e0b19a4f8c53"), "header", true},
       {"webhook-timestamp", "The time of this attempt, in Unix seconds", schema::decimal("1769860800"), "header",
        true},
       {"webhook-signature",
        "For each secret, 'v1,' and the Base64 of the HMAC-SHA256 of id.timestamp.body; separated by spaces",
        schema::text(), "header", true}});
  return {.title = "Zefchain merchant API",
          .version = std::move(version),
          .description =
              "Payments, deposits, statements, invoices and events of one wallet. Amounts in responses are decimal "
              "strings.",
          .webhooks = {webhook}};
}

FaucetEndpoints faucet_endpoints() {
  const schema::Member challenge{"challenge", schema::text("1769860800.8f3a"), "The text that a solution belongs to"};
  const Schema request = schema::object(
      "GrantRequest", {challenge,
                       {"solution", schema::text("51234"), "The proof of work"},
                       {"account?", schema::account("1"), "The open account to pay: a UID or a checked address"},
                       {"public_key?", schema::text_like("^[0-9a-f]{64}(-[0-9a-z]{4})?$"),
                        "In place of `account`, the owner of an account that the faucet opens"}});
  const Schema grant =
      schema::object("Grant", {{"account", schema::uid("1"), "The account that was paid"},
                               {"address", schema::address(), "The account's checked address"},
                               {"amount", schema::decimal("1000000"), "In base units"},
                               {"sequence_number", schema::decimal("7"), "The number of the faucet's operation"},
                               {"repeated", schema::boolean(false), "Whether an earlier request has made this grant"}});
  return {.challenge = get_endpoint(
              "/v1/challenge", "getChallenge", "A proof-of-work challenge, valid for ten minutes",
              schema::object("Challenge",
                             {challenge,
                              {"bits", schema::integer(18), "How many zero bits a solution's hash starts with"},
                              {"gives", schema::decimal("1000000"), "The amount of a grant, in base units"}})),
          .grant = post_endpoint("/v1/grants", "createGrant",
                                 "Pays an account, or opens one for a public key, once in 24 hours", request, grant)};
}

rest::Service faucet_service(std::string version) {
  return {.title = "Zefchain faucet",
          .version = std::move(version),
          .description = "Gives out money on a test network, in exchange for a small proof of work.",
          .any_origin = true};
}

}  // namespace zef::shop
