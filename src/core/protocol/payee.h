// Whom a payment is for: an account, and perhaps one customer of its owner (docs/reference/protocol.md, "Deposit
// addresses"). The customer's number travels at the start of the payment's memo field, which validators do not read:
//
//   Payment::memo = [ff 63 75 73, the number in 8 big-endian bytes] the payer's memo
//
// No UTF-8 text contains the byte ff. Two payments for different customers are unequal, so whatever compares payments
// tells customers apart. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/operations.h"

namespace zef::protocol {

using Customer = std::uint64_t;

// The longest memo of a payment for a customer.
inline constexpr std::size_t deposit_memo_bytes_max = 52;

struct Payee {
  Uid account;
  std::optional<Customer> customer{};

  // Returns "3/0/17", or "3/0/17.42" with a customer. It has no check characters: show users format_address() instead.
  [[nodiscard]] std::string text() const;
  // Parses the form that text() returns. Read what users have written with parse_payee() instead.
  [[nodiscard]] static std::optional<Payee> parse(std::string_view text);

  friend bool operator==(const Payee&, const Payee&) = default;
};

// Returns the payment with the payee's customer and this memo. Fails with `invalid_input` if the memo is too long, or if
// it would be read as a customer's number.
[[nodiscard]] Result<Payment> payment_to(const Payee& payee, Amount amount, std::string_view memo = {});

// Empty for a burn.
[[nodiscard]] std::optional<Payee> payee_of(const Payment& payment);
// Empty unless the payment is for a customer.
[[nodiscard]] std::optional<Customer> customer_of(const Payment& payment);
// Returns the payer's memo, without a customer's number. It refers into `payment`.
[[nodiscard]] ByteView memo_of(const Payment& payment);

}  // namespace zef::protocol
