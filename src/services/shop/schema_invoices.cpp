// The schemas of invoices and of the payments that they may count.
#include "shop/schema.h"

namespace zef::shop::schema {

Schema invoice_status() { return one_of({"open", "settled", "expired", "cancelled"}); }

Schema new_invoice() {
  return object("NewInvoice", {{"reference", text("order-7"), "The memo that pays the invoice, 1 to 64 bytes"},
                               {"account", account("1"), "The server's account that is to be paid"},
                               {"amount", amount("1000"), "Base units, or a string such as \"4.50 EUR\""},
                               {"description?", text("Tea"), "Shown to the customer; at most 200 bytes"},
                               {"return_url?", text(), "The page to which the checkout leads back; at most 500 bytes"},
                               {"expires_in?", integer(3600), "Seconds until the invoice expires"},
                               {"expires_at?", integer(), "The deadline in Unix seconds, in place of `expires_in`"},
                               {"count_earlier?", boolean(), "Assigns the unmatched payments that have this memo"}});
}

Schema incoming_payment() {
  return object("IncomingPayment",
                {{"id", text("1:2:7:0"), "The server's own name for the payment, which the memo of its return has"},
                 {"payment_id?", payment_id(), "The payment's ID, which its transaction and the payer also have"},
                 {"account", uid("1"), "The receiving account"},
                 {"from", uid("2"), "The paying account"},
                 {"sequence_number", decimal("7"), "The number of the payer's operation"},
                 {"amount", decimal("1000"), "In base units"},
                 {"refunded", decimal("0"), "Its excess that has gone back, with the fee"},
                 {"memo", text("order-7"), "The payer's text"},
                 {"received_at", unix_time(), "When the server saw the payment, in Unix seconds"},
                 {"similar_invoice?", nullable(text()),
                  "For an unmatched payment, a reference that differs from the memo only in spaces or ASCII case"}});
}

Schema invoice() {
  const Schema refund = object("Refund", {{"sequence_number", decimal("3"), "The number of the refund's operation"},
                                          {"to", uid("2"), "The account that was paid back"},
                                          {"amount", decimal("400"), "In base units"}});
  return object(
      "Invoice",
      {{"reference", text("order-7"), "The memo that pays the invoice"},
       {"account", uid("1"), "The account that is to be paid"},
       {"address", address(), "The account's checked address"},
       {"amount", decimal("1000"), "The price, in base units"},
       {"paid", decimal("0"), "The sum of its payments, also of late and refunded ones"},
       {"settled", boolean(false), "Whether `status` is `settled`"},
       {"status", invoice_status(), "Ship only a `settled` invoice"},
       {"due", decimal("1000"), "What is left to pay; 0 unless the invoice can be paid"},
       {"overpaid", decimal("0"), "The excess that the shop cannot send back by itself"},
       {"refunded", decimal("0"), "The refunds, and the excess that the shop sends back"},
       {"paid_late", boolean(false), "Whether a payment arrived after the invoice expired or was cancelled"},
       {"description", text("Tea"), "Shown to the customer"},
       {"created_at", nullable(unix_time()), "In Unix seconds; null if an earlier release did not record it"},
       {"expires_at", nullable(integer(1'769'864'400)), "The deadline in Unix seconds; null if there is none"},
       {"link", nullable(text("#pay=1-k7qm&amount=1000&memo=order-7&invoice=1")),
        "The payment link; null unless the invoice can be paid"},
       {"payments?", list(incoming_payment()), "The newest 100; absent in lists"},
       {"refunds?", list(refund), "The newest 100; absent in lists"}});
}

Schema assignment() {
  return object("Assignment",
                {{"payment", text("pay_2_7_0"), "The `payment_id` or the `id` of an unmatched payment"},
                 {"unrelated_refund?", text(), "A memo that starts with 'Refund: ' but refunded no invoice"}});
}

}  // namespace zef::shop::schema
