// The schemas of events and of their deliveries as webhooks.
#include "shop/schema.h"

namespace zef::shop::schema {
namespace {

Member event_key() {
  return {"key", text("evt_5c0e2b7d41a98f36c2d7e0b19a4f8c53"),
          "The event's identity, which survives a restore. Handle each key once"};
}

Schema event_invoice() {
  return object("EventInvoice", {{"reference", text("order-7"), "The memo that pays the invoice"},
                                 {"amount", decimal("1000"), "The price, in base units"},
                                 {"paid", decimal("1000"), "The sum of its payments so far"},
                                 {"settled", boolean(true), "Whether the invoice is settled after the event"},
                                 {"settled_now", boolean(true), "Whether the event's cause has settled it"},
                                 {"status?", invoice_status(), "The invoice's status after the event"}});
}

Schema event_data() {
  const Schema part =
      object("EventPayment",
             {{"id?", text("1:2:7:0"), "The server's own name for the payment, which the memo of its return has"},
              {"payment_id?", payment_id(), "The payment's ID, which its transaction and the payer also have"},
              {"customer?", decimal("42"), "The customer whose deposit address was paid"},
              {"amount", decimal("5000"), "In base units"},
              {"memo", text("rent"), "The payer's text"},
              {"invoice?", event_invoice(), "The invoice that counts the payment; never for a deposit"}});
  const Schema withheld =
      object("WithheldTransfer", {{"from", uid("2"), "The paying account"},
                                  {"sequence_number", decimal("7"), "The number of the payer's operation"},
                                  {"amount", decimal("5000"), "The sum of the payments, in base units"},
                                  {"payments", list(part), "The payments, which do not count"}});
  return object("EventData",
                {{"account", uid("1"), "The server's account that the event concerns"},
                 {"from?", uid("2"), "The paying account"},
                 {"sequence_number?", decimal("7"), "The number of the payer's operation"},
                 {"amount?", decimal("5000"), "The sum of `payments`, or the funding that has opened the account"},
                 {"payments", list(part), "The incoming payments that the event reports; empty if it reports none"},
                 {"invoice?", event_invoice(), "For `invoice.settled` and `invoice.expired`"},
                 {"transaction?", transaction(), "For `payment.sent`"},
                 {"withheld?", withheld, "For `payment.withheld`: a transfer to an account that is taken or closed"}});
}

}  // namespace

Schema event() {
  return object("Event", {{"id", integer(17), "The cursor: ascending, with gaps, and below 2^53"},
                          event_key(),
                          {"type",
                           one_of({"payment.received", "payment.sent", "payment.assigned", "payment.accepted",
                                   "payment.withheld", "invoice.settled", "invoice.expired"}),
                           "Only `payment.received` reports new money. Ship on `invoice.settled`"},
                          {"timestamp", date_time(), "When the server recorded the event"},
                          {"data", event_data(), "What has happened"}});
}

Schema delivery_status() { return one_of({"pending", "delivered", "retrying", "failed"}); }

Schema deliveries() {
  const Schema delivery =
      object("Delivery",
             {{"id", integer(17), "The event's id"},
              event_key(),
              {"status", delivery_status(), "A `failed` event has used up its attempts, and needs a replay"},
              {"attempts", integer(1), "How many attempts have reached the receiver"},
              {"error", text("status 503"), "Why the last attempt failed; empty if it did not"},
              {"next_attempt_at", nullable(unix_time()), "In Unix seconds; null unless the status is `retrying`"}});
  return object("DeliveryList", {{"deliveries", list(delivery), "Newest first"},
                                 next_page(),
                                 {"receiver", one_of({"active", "paused", "disabled"}),
                                  "Retry-After pauses the receiver, and status 410 disables it"}});
}

Schema replay() {
  return object("Replay", {{"id?", integer(17), "Only this event"}, {"after?", integer(), "All events after this id"}});
}

}  // namespace zef::shop::schema
