// `zef wallet transfer FROM LINK [AMOUNT]`: turns a payment link into the arguments of an ordinary transfer.
#include "base/unix_time.h"
#include "wallet/payments/payment_link.h"
#include "wallet_app/amounts.h"
#include "wallet_app/operations.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

Result<protocol::Amount> amount_for_link(const OperationFlags& flags, const wallet::PaymentLink& link) {
  if (flags.payments.size() == 2 && link.amount)
    return invalid_usage("the link asks for {}; omit the amount", flags.currency.format(*link.amount));
  if (link.amount) return *link.amount;
  if (flags.payments.size() == 2) return parse_paid_amount(flags.payments[1], flags.currency);
  return invalid_usage("the link has no amount; add one after it, and check that the whole link is in quotes");
}

}  // namespace

Exit pay_link(OperationFlags flags) {
  if (flags.payments.size() > 2 || !wallet::is_payment_link(flags.payments.front()))
    return invalid_usage("a payment link cannot be combined with other payments");
  ZEF_TRY_ASSIGN(const auto& link, wallet::parse_payment_link(flags.payments.front()));
  ZEF_TRY_ASSIGN(const protocol::Amount amount, amount_for_link(flags, link));
  if (!link.memo.empty() && !flags.memo.empty() && flags.memo != link.memo)
    return invalid_usage("the link has a memo, by which the recipient finds the payment; omit --memo");
  if (!link.memo.empty()) flags.memo = link.memo;
  flags.link_has_expired = link.expires_s && *link.expires_s <= to_unix_ms(net::Loop().wall_now()) / 1000;
  const std::string shown = flags.currency.format(amount);
  const std::string question = fmt::format("Pay {} to {}{}?", shown, link.to,
                                           flags.memo.empty() ? "" : ", memo " + quoted_memo(as_bytes(flags.memo)));
  flags.payments = {link.to, shown};
  std::string to = link.to;
  if (pays_key(flags.payments)) {
    ZEF_TRY_ASSIGN(const auto& payment, parse_key_payment(flags.payments, flags.currency));
    to = "key:" + payment.key->hex();
  } else {
    ZEF_TRY(AccountNames(flags).replace_payee(flags.payments.front()));
    ZEF_TRY_ASSIGN(const auto& payee, parse_recipient(flags.payments.front()));
    to = payee.text();
  }
  if (link.is_invoice && !link.memo.empty()) {  // only a memo tells invoices apart
    if (!flags.reference.empty())
      return invalid_usage("an invoice's link has its own reference, by which it pays once; omit --reference");
    flags.reference = wallet::invoice_reference(to, amount, flags.memo);
  }
  if (is_interactive(flags) && !flags.dry_run && !flags.link_has_expired) ZEF_TRY(confirm(question, "pay"));
  return make_transfer(flags);
}

}  // namespace zef::wallet_app
