// The schemas of payments, accounts and statements.
#include "shop/schema.h"

namespace zef::shop::schema {
namespace {

constexpr std::string_view default_recipient =
    "A UID, a checked address or a deposit address. Default: the account that paid, unless its owner has changed";

Member to_customer() {
  return {"to_customer?", decimal(), "The customer's number in the deposit address that was paid"};
}

}  // namespace

Schema new_payment() {
  constexpr std::string_view recipient = "The recipient: a UID, a checked address or a deposit address";
  constexpr std::string_view memo = "Public text of up to 64 bytes, or 52 for a deposit address";
  const Schema entry =
      object("NewPaymentEntry", {{"to", payee("1.42-9xw2"), recipient},
                                 {"amount", amount("5000"), R"(Base units, or a string such as "4.50 EUR")"},
                                 {"memo?", text("rent"), memo}});
  return object("NewPayment",
                {{"from", account("2"), "The paying account, which the token's `pay_from` must cover"},
                 {"to?", payee("1.42-9xw2"), recipient},
                 {"amount?", amount("5000"), R"(Base units, a string such as "4.50 EUR", or "everything")"},
                 {"memo?", text("rent"), memo},
                 {"payments?", list(entry),
                  "In place of `to`, `amount` and `memo`: up to 254 payments, which are all made or none"},
                 {"max_fee?", amount(), "The payment is refused if its fee would be higher. Default: no limit"},
                 {"wait?", one_of({"execution", "certificate"}),
                  "With `certificate`, the response comes once the payment is final, and has a receipt"}});
}

Schema payment() {
  const Schema entry = object("PaymentEntry", {{"id", payment_id(), "The ID of this recipient's payment"},
                                               {"to", uid("1"), "The recipient's account"},
                                               to_customer(),
                                               {"amount", decimal("5000"), "What the recipient gets, in base units"}});
  return object("Payment",
                {{"id", payment_id(), "The ID of the first payment, which its transaction and the recipient also have"},
                 {"key", text("withdrawal-7"), "The request's Idempotency-Key"},
                 {"status", one_of({"done", "pending", "final"}),
                  "`done`: a quorum has executed it. `final`: it is certified. `pending`: it is signed, and may "
                  "still get another ID"},
                 {"receipt?", text(), "Proof of the payment, if `wait` was `certificate`"},
                 {"from", uid("2"), "The paying account"},
                 {"sequence_number", decimal("7"), "The number of the paying account's operation"},
                 {"to?", uid("1"), "The recipient's account, if there is only one"},
                 to_customer(),
                 {"amount?", decimal("5000"), "What the only recipient gets, in base units"},
                 {"fee", decimal("1042"), "What the account pays beyond the amounts; in a batch, this payment's part"},
                 {"payments", list(entry), "One entry for each payment, in the request's order"}});
}

Schema quote() {
  return object("Quote", {{"amount", decimal("5000"), "What the recipients would get together, in base units"},
                          {"fee", decimal("1042"), "The fee in the current epoch. Pass it as `max_fee` to hold it"},
                          {"total", decimal("6042"), "What would leave the account"},
                          {"balance", decimal("1000000"), "What the account holds now, which may be too little"}});
}

Schema new_account() {
  return object("NewAccount",
                {{"from", account("1"), "The parent, which pays the fees. The token's `pay_from` must cover it"},
                 {"amount?", amount("5000"), "What the new account gets. Default: the network's smallest payment"}});
}

Schema opened_account() {
  return object("OpenedAccount",
                {{"account", uid("1/6"), "The new account's UID"},
                 {"address", address(), "The new account's checked address"},
                 {"payment", payment(), "The payment into the account; its `fee` omits that of the opening"}});
}

Schema new_refund() {
  return object("NewRefund", {{"amount?", amount("400"), "What to pay back. Default: all that is not refunded yet"},
                              {"to?", payee(), default_recipient}});
}

Schema new_return() { return object("NewReturn", {{"to?", payee("2"), default_recipient}}); }

Schema accounts() {
  const Schema one =
      object("Account",
             {{"account", uid("1"), "The account's UID"},
              {"address", address(), "The account's checked address"},
              {"name", text("till"), "The account's name in the wallet; empty if it has none"},
              {"status", one_of({"owned", "shared", "watched", "taken", "closed"}),
               "Who controls the account. Payments to a `taken` or `closed` one do not count"},
              {"balance", nullable(decimal("1005000")),
               "What a quorum reports, in base units; null if that is unknown, or the account is taken or closed"}});
  return object("AccountList", {{"accounts", list(one), "The accounts that the server follows"}});
}

Schema deposit_address() {
  return object("DepositAddress",
                {{"address", text_like("^[0-9]+(/[0-9]+){0,31}\\.[0-9]+-[0-9a-hjkmnp-tv-z]{4}$", "1.42-9xw2"),
                  "What the customer pays. It never changes or expires"},
                 {"account", uid("1"), "The account that receives the deposits"},
                 {"customer", decimal("42"), "The number that the deposits carry"}});
}

Schema transaction() {
  return object(
      "Transaction",
      {{"id", payment_id(), "The payment's ID. Both sides of a payment between the server's accounts have it"},
       {"account", uid("1"), "The account whose statement lists the transaction"},
       {"direction", one_of({"in", "out"}), "Whether the account has received or paid"},
       {"kind", one_of({"payment", "funding", "burn", "fee"}),
        "`funding` opens an account, `burn` destroys money, and `fee` is an operation that pays nobody"},
       {"from", uid("2"), "The paying account"},
       {"to?", uid("1"), "The receiving account; absent for a burn or a fee"},
       {"customer?", decimal("42"), "The customer whose deposit this is; only for money in"},
       to_customer(),
       {"amount", decimal("5000"), "In base units, without the fee; negative for money out"},
       {"fee", decimal("0"), "The transaction's part of the fee that the account has paid; 0 for money in"},
       {"balance", nullable(decimal("1005000")),
        "The previous balance plus `amount` less `fee`; null for a validator's reward account"},
       {"memo", text("rent"), "The payer's text"},
       {"time", date_time(), "When the server saw the transaction. `from` and `to` select by it"},
       {"stated_time", nullable(date_time()), "The time that the payer states, which nothing verifies; null if none"}});
}

Schema receipt() {
  return object("Receipt", {{"format", text("zefchain-receipt-1"), "The receipt's format"},
                            {"network", text("94544f4e"), "The network's ID, in hexadecimal"},
                            {"sequence_number", integer(7), "The number of the payer's operation"},
                            {"proof", text("0102"), "The certified request, as hexadecimal BCS"},
                            {"epochs?", text(), "The changes of committee that the proof needs, as hexadecimal BCS"}});
}

Schema counted_transfer() {
  return object("CountedTransfer", {{"from", uid("2"), "The paying account"},
                                    {"sequence_number", decimal("7"), "The number of the payer's operation"}});
}

}  // namespace zef::shop::schema
