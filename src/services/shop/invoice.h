// An invoice, the rules by which payments change it, and how the merchant API presents it. Pure; any thread.
//
//   open --paid in full--> settled <--accepted by the merchant-- open, expired or cancelled, with any payment
//   open --> expired
//   open --by the merchant, or by a refund--> cancelled
//
// A payment cannot be refused, so an expired or cancelled invoice still counts what it receives, as late. Nothing
// becomes due again, so each link of an invoice has its own amount, and hence its own reference.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "codec/json.h"
#include "protocol/messages.h"
#include "shop/excess.h"

namespace zef::shop {

inline constexpr std::size_t memo_bytes_max = decltype(protocol::Payment::memo)::max_size_allowed;
inline constexpr std::size_t description_bytes_max = 200;
inline constexpr std::size_t return_url_bytes_max = 500;
inline constexpr std::string_view refund_memo_prefix = "Refund: ";
inline constexpr std::string_view return_memo_prefix = "Return: ";
inline constexpr std::string_view excess_memo_prefix = "Excess: ";
// Of the payment with which the server funds an account that it has opened.
inline constexpr std::string_view opening_memo = "Opening";

enum class InvoiceStatus { open, settled, expired, cancelled };
[[nodiscard]] std::string_view name_of(InvoiceStatus status);
[[nodiscard]] std::optional<InvoiceStatus> parse_invoice_status(std::string_view name);

struct Invoice {
  std::string reference;  // the memo that pays it
  protocol::Uid account;
  protocol::Amount amount;
  std::string description{};
  std::string return_url{};     // of the shop, for the checkout page
  std::int64_t created_at = 0;  // Unix seconds; 0: unknown
  std::int64_t expires_at = 0;  // Unix seconds; 0: never
  InvoiceStatus status = InvoiceStatus::open;
  protocol::Balance paid = 0;
  protocol::Balance refunded = 0;  // of the payments in `paid`, by the merchant
  Excess excess{};
  bool paid_late = false;
  std::uint64_t number = 0;        // in order of creation
  std::uint64_t refunds_from = 0;  // the least IncomingPayment::refunds_from of its future payments

  [[nodiscard]] bool settled() const { return status == InvoiceStatus::settled; }
  // An open invoice with a refund is cancelled as soon as all payments are read, and one that was paid late expires.
  [[nodiscard]] bool is_payable() const { return status == InvoiceStatus::open && refunded == 0 && !paid_late; }
  // What the shop keeps.
  [[nodiscard]] protocol::Balance net() const { return paid - refunded - excess.sent_or_owed(); }
  [[nodiscard]] protocol::Balance due() const;
  // Applies a payment that the totals include already, and returns whether it settled the invoice. `remaining` excludes
  // excess that has gone back. `now` is in Unix seconds. `late` is the part of `paid` that followed the deadline by both
  // the shop's clock and the payer's, and so cannot settle the invoice.
  bool receive(protocol::Amount remaining, std::int64_t now = 0, protocol::Balance late = 0);
};

// The first term in which a request differs from the invoice with its reference; empty: the request repeats it. If
// `wanted` has a `created_at`, its deadline counts from then.
[[nodiscard]] std::string_view first_difference(const Invoice& stored, const Invoice& wanted);

// What payment links have in common (docs/pay/web-wallet.md#links).
struct Checkout {
  std::string wallet_url;         // of a web wallet; empty: links are fragments
  std::string label;              // the shop's name
  protocol::NetworkId network{};  // of checked addresses
};
// Requests the amount that is still due.
[[nodiscard]] std::string payment_link(const Invoice& invoice, const Checkout& checkout);

[[nodiscard]] codec::Json json_of(const Invoice& invoice, const Checkout& checkout);
// The short form that events carry.
[[nodiscard]] codec::Json summary_of(const Invoice& invoice, bool settled_now);

// The memo of the invoice's refunds, which ties them to the invoice on the ledger.
[[nodiscard]] std::string refund_memo(std::string_view reference);
// The same for the return of an unmatched payment.
[[nodiscard]] std::string return_memo(std::string_view payment_id);
// The same for the excess of a payment. It is also the reference under which the shop sends that excess back.
[[nodiscard]] std::string excess_memo(std::string_view payment_id);
[[nodiscard]] bool is_refund_memo(std::string_view memo);  // of any of these kinds
// Without white space and invisible characters, and with ASCII letters in lower case: equal for a reference and the memos
// that customers make of it by accident.
[[nodiscard]] std::string fold_memo(std::string_view memo);

}  // namespace zef::shop
