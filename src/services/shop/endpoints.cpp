#include "shop/endpoints.h"

#include <initializer_list>

namespace zef::shop {
namespace {

using Schema = codec::Json;

Schema of_type(std::string_view type) { return {{"type", type}}; }
Schema text_like(std::string_view pattern) { return {{"type", "string"}, {"pattern", pattern}}; }
Schema uid_schema() { return text_like("^[0-9]+(/[0-9]+){0,31}$"); }
Schema decimal_schema() { return text_like("^-?[0-9]+$"); }
Schema either(Schema one, Schema other) { return {{"oneOf", Schema::array({std::move(one), std::move(other)})}}; }
Schema amount_schema() { return either(decimal_schema(), of_type("integer")); }
Schema list_schema(Schema items) { return {{"type", "array"}, {"items", std::move(items)}}; }

Schema nullable(Schema schema) { return either(std::move(schema), of_type("null")); }
Schema one_of_texts(std::initializer_list<std::string_view> texts) {
  Schema schema = of_type("string");
  for (const std::string_view text : texts) schema["enum"].push_back(text);
  return schema;
}
Schema described(Schema schema, std::string_view text) {
  schema["description"] = text;
  return schema;
}
Schema address_schema() {
  return described(text_like("^[0-9]+(/[0-9]+){0,31}-[0-9a-hjkmnp-tv-z]{4}$"), "The account's checked address");
}
Schema account_schema() {
  return described(text_like("^[0-9]+(/[0-9]+){0,31}(-[0-9A-TV-Za-tv-z]{4})?$"), "A UID or a checked address");
}
Schema time_schema() { return described(of_type("integer"), "Unix time in seconds"); }
Schema next_schema() { return described(nullable(of_type("integer")), "The cursor of the next page; null: none"); }
Schema invoice_status_schema() { return one_of_texts({"open", "settled", "expired", "cancelled"}); }
Schema delivery_status_schema() { return one_of_texts({"pending", "delivered", "retrying", "failed"}); }

// The title names the type in generated clients. A member's name that ends in '?' is optional.
Schema object_schema(std::string_view title, std::initializer_list<std::pair<std::string_view, Schema>> members) {
  Schema schema{{"title", title}, {"type", "object"}, {"additionalProperties", false}};
  for (const auto& [name, member] : members) {
    schema["properties"][std::string(name.substr(0, name.find('?')))] = member;
    if (!name.ends_with('?')) schema["required"].push_back(name);
  }
  return schema;
}

Schema order_schema(codec::Schemas& /*schemas*/) {
  return object_schema("NewPayment",
                       {{"from", account_schema()},
                        {"to", account_schema()},
                        {"amount", amount_schema()},
                        {"memo?", of_type("string")},
                        {"new_account?", of_type("boolean")},
                        {"wait?", described(one_of_texts({"execution", "certificate"}),
                                            "certificate: respond once the payment is final, with a receipt")}});
}

Schema payment_schema(codec::Schemas& /*schemas*/) {
  return object_schema("Payment", {{"key", of_type("string")},
                                   {"status", one_of_texts({"done", "pending", "final"})},
                                   {"receipt?", of_type("string")},
                                   {"from", uid_schema()},
                                   {"sequence_number", decimal_schema()},
                                   {"to?", uid_schema()},
                                   {"amount?", decimal_schema()},
                                   {"fee", decimal_schema()}});
}

Schema receipt_schema(codec::Schemas& /*schemas*/) {
  return object_schema("Receipt", {{"format", of_type("string")},
                                   {"network", of_type("string")},
                                   {"sequence_number", of_type("integer")},
                                   {"proof", of_type("string")},
                                   {"epochs?", of_type("string")}});
}

Schema counted_schema(codec::Schemas& /*schemas*/) {
  return object_schema("CountedTransfer", {{"from", uid_schema()}, {"sequence_number", decimal_schema()}});
}

Schema new_refund_schema(codec::Schemas& /*schemas*/) {
  return object_schema(
      "NewRefund",
      {{"amount?", described(amount_schema(), "Default: all that is not refunded yet")},
       {"to?", described(account_schema(), "A UID or a checked address. Default: the account that paid")}});
}

Schema new_return_schema(codec::Schemas& /*schemas*/) {
  return object_schema("NewReturn", {{"to?", described(account_schema(), "Default: the account that paid")}});
}

Schema accounts_schema(codec::Schemas& /*schemas*/) {
  const Schema account = object_schema(
      "Account",
      {{"account", uid_schema()},
       {"address", address_schema()},
       {"name", of_type("string")},
       {"status", one_of_texts({"owned", "shared", "taken", "closed"})},
       {"balance", described(nullable(decimal_schema()), "null: unknown, or the account is taken or closed")}});
  return object_schema("AccountList", {{"accounts", list_schema(account)}});
}

Schema new_invoice_schema(codec::Schemas& /*schemas*/) {
  return object_schema(
      "NewInvoice",
      {{"reference", described(of_type("string"), "The memo that pays the invoice, 1 to 64 bytes")},
       {"account", account_schema()},
       {"amount", amount_schema()},
       {"description?", described(of_type("string"), "Shown to the customer; at most 200 bytes")},
       {"return_url?", described(of_type("string"), "The page to which the checkout leads back; at most 500 bytes")},
       {"expires_in?", described(of_type("integer"), "Seconds until the invoice expires")},
       {"expires_at?", time_schema()},
       {"count_earlier?", described(of_type("boolean"), "Assigns the unmatched payments that have this memo")}});
}

Schema incoming_schema() {
  return object_schema("IncomingPayment", {{"id", of_type("string")},
                                           {"account", uid_schema()},
                                           {"from", uid_schema()},
                                           {"sequence_number", decimal_schema()},
                                           {"amount", decimal_schema()},
                                           {"memo", of_type("string")},
                                           {"received_at", time_schema()},
                                           {"similar_invoice?", nullable(of_type("string"))}});
}

Schema invoice_schema(codec::Schemas& /*schemas*/) {
  const Schema refund = object_schema(
      "Refund", {{"sequence_number", decimal_schema()}, {"to", uid_schema()}, {"amount", decimal_schema()}});
  return object_schema(
      "Invoice",
      {{"reference", of_type("string")},
       {"account", uid_schema()},
       {"address", address_schema()},
       {"amount", decimal_schema()},
       {"paid", decimal_schema()},
       {"settled", of_type("boolean")},
       {"status", invoice_status_schema()},
       {"due", decimal_schema()},
       {"overpaid", decimal_schema()},
       {"refunded", decimal_schema()},
       {"paid_late", of_type("boolean")},
       {"description", of_type("string")},
       {"created_at", nullable(time_schema())},
       {"expires_at", nullable(time_schema())},
       {"link", described(nullable(of_type("string")), "The payment link; null unless the invoice can be paid")},
       {"payments?", described(list_schema(incoming_schema()), "The newest 100; absent in lists")},
       {"refunds?", described(list_schema(refund), "The newest 100; absent in lists")}});
}

Schema invoices_schema(codec::Schemas& schemas) {
  return object_schema("InvoiceList", {{"invoices", list_schema(invoice_schema(schemas))}, {"next", next_schema()}});
}

Schema assignment_schema(codec::Schemas& /*schemas*/) {
  return object_schema("Assignment",
                       {{"payment", described(of_type("string"), "The id of an unmatched payment")},
                        {"unrelated_refund?",
                         described(of_type("string"), "A memo that starts with 'Refund: ' but refunded no invoice")}});
}

Schema unmatched_schema(codec::Schemas& /*schemas*/) {
  return object_schema("UnmatchedList", {{"payments", list_schema(incoming_schema())}, {"next", next_schema()}});
}

Schema event_schema(codec::Schemas& /*schemas*/) {
  const Schema invoice = object_schema("EventInvoice", {{"reference", of_type("string")},
                                                        {"amount", decimal_schema()},
                                                        {"paid", decimal_schema()},
                                                        {"settled", of_type("boolean")},
                                                        {"settled_now", of_type("boolean")},
                                                        {"status?", invoice_status_schema()}});
  const Schema payment = object_schema(
      "EventPayment",
      {{"id?", of_type("string")}, {"amount", decimal_schema()}, {"memo", of_type("string")}, {"invoice?", invoice}});
  const Schema withheld = object_schema("WithheldTransfer", {{"from", uid_schema()},
                                                             {"sequence_number", decimal_schema()},
                                                             {"amount", decimal_schema()},
                                                             {"payments", list_schema(payment)}});
  const Schema data = object_schema("EventData", {{"account", uid_schema()},
                                                  {"from?", uid_schema()},
                                                  {"sequence_number?", decimal_schema()},
                                                  {"amount?", decimal_schema()},
                                                  {"payments", list_schema(payment)},
                                                  {"invoice?", invoice},
                                                  {"withheld?", withheld}});
  return object_schema(
      "Event", {{"id", described(of_type("integer"), "The cursor: ascending, with gaps, and below 2^53")},
                {"key", described(of_type("string"), "The event's identity, which survives a restore")},
                {"type", one_of_texts({"payment.received", "payment.assigned", "payment.accepted", "payment.withheld",
                                       "invoice.expired"})},
                {"timestamp", of_type("string")},
                {"data", data}});
}

Schema events_schema(codec::Schemas& schemas) {
  return object_schema("EventList", {{"events", list_schema(event_schema(schemas))}, {"next", of_type("integer")}});
}

Schema deliveries_schema(codec::Schemas& /*schemas*/) {
  const Schema delivery = object_schema("Delivery", {{"id", of_type("integer")},
                                                     {"key", of_type("string")},
                                                     {"status", delivery_status_schema()},
                                                     {"attempts", of_type("integer")},
                                                     {"error", of_type("string")},
                                                     {"next_attempt_at", nullable(time_schema())}});
  return object_schema("DeliveryList", {{"deliveries", list_schema(delivery)},
                                        {"next", next_schema()},
                                        {"receiver", one_of_texts({"active", "paused", "disabled"})}});
}

Schema replay_schema(codec::Schemas& /*schemas*/) {
  return object_schema("Replay", {{"id?", described(of_type("integer"), "Only this event")},
                                  {"after?", described(of_type("integer"), "All events after this id")}});
}

Schema replayed_schema(codec::Schemas& /*schemas*/) {
  return object_schema("Replayed", {{"replayed", of_type("integer")}});
}

Schema challenge_schema(codec::Schemas& /*schemas*/) {
  return object_schema("Challenge",
                       {{"challenge", of_type("string")}, {"bits", of_type("integer")}, {"gives", decimal_schema()}});
}

Schema grant_request_schema(codec::Schemas& /*schemas*/) {
  return object_schema("GrantRequest", {{"challenge", of_type("string")},
                                        {"solution", of_type("string")},
                                        {"account?", account_schema()},
                                        {"public_key?", text_like("^[0-9a-f]{64}$")}});
}

Schema grant_schema(codec::Schemas& /*schemas*/) {
  return object_schema("Grant", {{"account", uid_schema()},
                                 {"address", address_schema()},
                                 {"amount", decimal_schema()},
                                 {"sequence_number", decimal_schema()},
                                 {"repeated", of_type("boolean")}});
}

rest::Parameter key_parameter() {
  return {"Idempotency-Key", "Identifies the payment; a repeated request with this key does not pay again",
          of_type("string"), "header", true};
}

rest::Endpoint invoice_endpoint(std::string_view method, std::string_view path, std::string_view id,
                                std::string_view summary, rest::SchemaOf body = nullptr) {
  return {.method = method,
          .path = path,
          .summary = summary,
          .parameters = {{"reference", "The invoice's reference", of_type("string"), "path"}},
          .body = body,
          .response = invoice_schema,
          .id = id};
}

rest::Endpoint list_endpoint(std::string_view path, std::string_view id, std::string_view summary,
                             rest::SchemaOf response, Schema status = {}) {
  rest::Endpoint endpoint{
      .method = "GET",
      .path = path,
      .summary = summary,
      .parameters = {{"cursor", "The `next` of the previous page", of_type("integer")},
                     {"limit", "Items per page, from 1 to 1,000. Default: 100", of_type("integer")}},
      .response = response,
      .strict = true,
      .id = id};
  if (!status.is_null()) endpoint.parameters.push_back({"status", "Only items with this status", std::move(status)});
  return endpoint;
}

}  // namespace

ShopEndpoints shop_endpoints() {
  ShopEndpoints all{
      .pay = {.method = "POST",
              .path = "/v1/payments",
              .summary = "Pays, and responds once a quorum has executed the payment",
              .parameters = {key_parameter()},
              .body = order_schema,
              .response = payment_schema,
              .id = "createPayment"},
      .payment = {.method = "GET",
                  .path = "/v1/payments/{key}",
                  .summary = "The payment or refund that was made with a key",
                  .parameters = {{"key", "The payment's Idempotency-Key", of_type("string"), "path"}},
                  .response = payment_schema,
                  .id = "getPayment"},
      .refund = invoice_endpoint("POST", "/v1/invoices/{reference}/refunds", "refundInvoice",
                                 "Pays back all or part of what the invoice has received", new_refund_schema),
      .accounts = {.method = "GET",
                   .path = "/v1/accounts",
                   .summary = "The shop's accounts, with their status and balance",
                   .response = accounts_schema,
                   .id = "listAccounts"},
      .receipt = {.method = "POST",
                  .path = "/v1/receipts",
                  .summary = "Verifies a customer's receipt, has it executed, and counts its payments to the shop",
                  .body = receipt_schema,
                  .response = counted_schema,
                  .id = "submitReceipt"},
      .add_invoice = {.method = "POST",
                      .path = "/v1/invoices",
                      .summary = "Creates an invoice, which payments with its reference as memo settle",
                      .body = new_invoice_schema,
                      .response = invoice_schema,
                      .id = "createInvoice"},
      .invoices = list_endpoint("/v1/invoices", "listInvoices", "Invoices, newest first", invoices_schema,
                                invoice_status_schema()),
      .invoice = invoice_endpoint("GET", "/v1/invoices/{reference}", "getInvoice",
                                  "An invoice, with its payments and refunds"),
      .qr_code = invoice_endpoint("GET", "/v1/invoices/{reference}/qr.svg", "getInvoiceQrCode",
                                  "The payment link of an open invoice, as a QR code"),
      .cancel = invoice_endpoint("POST", "/v1/invoices/{reference}/cancel", "cancelInvoice",
                                 "Cancels an invoice that is not settled"),
      .accept = invoice_endpoint("POST", "/v1/invoices/{reference}/accept", "acceptInvoice",
                                 "Settles an invoice that was paid late or in part"),
      .assign = invoice_endpoint("POST", "/v1/invoices/{reference}/assign", "assignPayment",
                                 "Counts an unmatched payment towards the invoice", assignment_schema),
      .unmatched = list_endpoint("/v1/unmatched-payments", "listUnmatchedPayments",
                                 "Incoming payments that belong to no invoice, newest first", unmatched_schema),
      .return_payment = {.method = "POST",
                         .path = "/v1/unmatched-payments/{id}/return",
                         .summary = "Pays an unmatched payment back, after which no invoice can count it",
                         .parameters = {{"id", "The payment's id", of_type("string"), "path"}, key_parameter()},
                         .body = new_return_schema,
                         .response = payment_schema,
                         .optional_body = true,
                         .id = "returnPayment"},
      .events = {.method = "GET",
                 .path = "/v1/events",
                 .summary = "Events, oldest first: one page, or a stream with Accept: text/event-stream",
                 .parameters = rest::cursor_parameters(),
                 .response = events_schema,
                 .event = event_schema,
                 .id = "listEvents"},
      .deliveries = list_endpoint("/v1/webhooks", "listWebhooks",
                                  "Webhook deliveries, newest first; by default, those that are not delivered",
                                  deliveries_schema, delivery_status_schema()),
      .replay = {.method = "POST",
                 .path = "/v1/webhooks/replay",
                 .summary = "Enables the receiver and sends events again; by default, the retrying and failed ones",
                 .body = replay_schema,
                 .response = replayed_schema,
                 .optional_body = true,
                 .id = "replayWebhooks"}};
  all.refund.parameters.push_back(key_parameter());
  all.refund.response = payment_schema;
  all.refund.optional_body = true;
  all.qr_code.response = nullptr;
  all.qr_code.media = "image/svg+xml";
  return all;
}

rest::Service shop_service(std::string version) {
  return {.title = "Zefchain merchant API",
          .version = std::move(version),
          .description = "Payments, invoices and events of one wallet. Amounts in responses are decimal strings."};
}

FaucetEndpoints faucet_endpoints() {
  return {.challenge = {.method = "GET",
                        .path = "/v1/challenge",
                        .summary = "A proof-of-work challenge, valid for ten minutes",
                        .response = challenge_schema,
                        .id = "getChallenge"},
          .grant = {.method = "POST",
                    .path = "/v1/grants",
                    .summary = "Pays an account, or opens one for a public key, once in 24 hours",
                    .body = grant_request_schema,
                    .response = grant_schema,
                    .id = "createGrant"}};
}

rest::Service faucet_service(std::string version) {
  return {.title = "Zefchain faucet",
          .version = std::move(version),
          .description = "Gives out money on a test network, in exchange for a small proof of work.",
          .any_origin = true};
}

}  // namespace zef::shop
