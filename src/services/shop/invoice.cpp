#include "shop/invoice.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/text.h"
#include "crypto/sha256.h"
#include "protocol/address.h"
#include "store/signing.h"

namespace zef::shop {

using codec::Json;
using codec::to_decimal;
using protocol::Balance;

namespace {

constexpr std::array<std::string_view, 4> invoice_status_names{"open", "settled", "expired", "cancelled"};

std::string link_value(std::string_view text) { return store::percent_encoded(text, /*keep_slash=*/true); }

Json time_or_null(std::int64_t seconds) { return seconds == 0 ? Json(nullptr) : Json(seconds); }

std::string memo_about(std::string_view prefix, std::string_view subject) {
  constexpr std::size_t digest_digits = 32;
  const bool fits = prefix.size() + subject.size() <= memo_bytes_max;
  return std::string(prefix) +
         (fits ? std::string(subject) : crypto::sha256(as_bytes(subject)).hex().substr(0, digest_digits));
}

}  // namespace

std::string_view name_of(InvoiceStatus status) { return invoice_status_names.at(static_cast<std::size_t>(status)); }

std::optional<InvoiceStatus> parse_invoice_status(std::string_view name) {
  const auto* found = std::ranges::find(invoice_status_names, name);
  if (found == invoice_status_names.end()) return std::nullopt;
  return static_cast<InvoiceStatus>(found - invoice_status_names.begin());
}

Balance Invoice::due() const { return is_payable() ? amount.value() - net() : 0; }

bool Invoice::receive(protocol::Amount remaining, std::int64_t now, Balance late) {
  paid_late |= late > 0 || status == InvoiceStatus::expired || status == InvoiceStatus::cancelled;
  // After a restore, a payment is counted again when its later refund is already known. A payment in full still
  // settles, unless the merchant may have rejected it: its amount was refunded, or it may have been late.
  const bool kept = remaining >= amount && refunded < amount.value() && (expires_at == 0 || now < expires_at);
  if (status != InvoiceStatus::open || paid - late < amount.value() || (net() < amount.value() && !kept)) return false;
  status = InvoiceStatus::settled;
  return true;
}

std::string_view first_difference(const Invoice& stored, const Invoice& wanted) {
  if (stored.account != wanted.account) return "account";
  if (stored.amount != wanted.amount) return "amount";
  if (stored.description != wanted.description) return "description";
  if (stored.return_url != wanted.return_url) return "return URL";
  const std::int64_t delay = wanted.created_at != 0 ? wanted.created_at - stored.created_at : 0;
  return stored.expires_at != wanted.expires_at - delay ? "deadline" : "";
}

std::string payment_link(const Invoice& invoice, const Checkout& checkout) {
  std::string link = fmt::format("{}#pay={}&amount={}&memo={}&invoice=1", checkout.wallet_url,
                                 protocol::format_address(checkout.network, invoice.account), to_decimal(invoice.due()),
                                 link_value(invoice.reference));
  if (invoice.paid > 0) link += "&paid=" + to_decimal(invoice.paid);  // payers with 0.5.0 need it to pay the rest
  if (invoice.expires_at != 0) link += fmt::format("&expires={}", invoice.expires_at);
  if (!checkout.label.empty()) link += "&label=" + link_value(checkout.label);
  if (!invoice.description.empty()) link += "&description=" + link_value(invoice.description);
  if (!invoice.return_url.empty()) link += "&return=" + link_value(invoice.return_url);
  return link;
}

Json json_of(const Invoice& invoice, const Checkout& checkout) {
  return {{"reference", invoice.reference},
          {"account", invoice.account.text()},
          {"address", protocol::format_address(checkout.network, invoice.account)},
          {"amount", std::to_string(invoice.amount.value())},
          {"paid", to_decimal(invoice.paid)},
          {"settled", invoice.settled()},
          {"status", name_of(invoice.status)},
          {"due", to_decimal(invoice.due())},
          {"overpaid", to_decimal(invoice.excess.overpaid)},
          {"refunded", to_decimal(invoice.paid - invoice.net())},
          {"paid_late", invoice.paid_late},
          {"description", invoice.description},
          {"created_at", time_or_null(invoice.created_at)},
          {"expires_at", time_or_null(invoice.expires_at)},
          {"link", invoice.is_payable() ? Json(payment_link(invoice, checkout)) : Json(nullptr)}};
}

Json summary_of(const Invoice& invoice, bool settled_now) {
  return {{"reference", invoice.reference},   {"amount", std::to_string(invoice.amount.value())},
          {"paid", to_decimal(invoice.paid)}, {"settled", invoice.settled()},
          {"settled_now", settled_now},       {"status", name_of(invoice.status)}};
}

std::string refund_memo(std::string_view reference) { return memo_about(refund_memo_prefix, reference); }
std::string return_memo(std::string_view payment_id) { return memo_about(return_memo_prefix, payment_id); }
std::string excess_memo(std::string_view payment_id) { return memo_about(excess_memo_prefix, payment_id); }

bool is_refund_memo(std::string_view memo) {
  return memo.starts_with(refund_memo_prefix) || memo.starts_with(return_memo_prefix) ||
         memo.starts_with(excess_memo_prefix);
}

std::string fold_memo(std::string_view memo) {
  // No-break, figure, thin, narrow and ideographic spaces; zero-width space; direction marks; byte order mark.
  constexpr std::array<std::string_view, 9> invisible{"\u00a0", "\u2007", "\u2009", "\u202f", "\u3000",
                                                      "\u200b", "\u200e", "\u200f", "\ufeff"};
  std::string folded;
  while (!memo.empty()) {
    const auto* found = std::ranges::find_if(invisible, [&](std::string_view it) { return memo.starts_with(it); });
    const char c = memo.front();
    if (found == invisible.end() && static_cast<unsigned char>(c) > ' ') folded += c;
    memo.remove_prefix(found == invisible.end() ? 1 : found->size());
  }
  return lower(folded);
}

}  // namespace zef::shop
