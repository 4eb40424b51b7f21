// Checked addresses, such as 3/0/17-k7qm: a UID and four check characters that depend on the UID and the network
// (docs/reference/protocol.md, "Checked addresses"). They detect mistakes, not forgeries. A deposit address, such as
// 3/0/17.42-9xw2, also has a customer's number. Only the functions that return a Payee accept one, so no caller can lose
// the number unawares. Pure; any thread.
#pragma once

#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/operations.h"

namespace zef::protocol {

using Customer = std::uint64_t;

// The longest memo of a payment for a customer.
inline constexpr std::size_t deposit_memo_bytes_max = 52;

// Whom a payment is for: an account, and perhaps one customer of its owner (docs/reference/protocol.md, "Deposit
// addresses"). The customer's number travels at the start of the payment's memo field, which validators do not read:
//
//   Payment::memo = [ff 63 75 73, the number in 8 big-endian bytes] the payer's memo
//
// No UTF-8 text contains the byte ff. Two payments for different customers are unequal, so whatever compares payments
// tells customers apart.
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

[[nodiscard]] std::string format_address(const NetworkId& network, const Uid& account);
// Returns a deposit address if the payee has a customer.
[[nodiscard]] std::string format_address(const NetworkId& network, const Payee& payee);

// An address as it was written, not yet compared with a network.
struct WrittenAddress {
  Uid account;
  std::optional<std::string> check;  // four characters in canonical form; nothing for a bare UID
};

struct AddressError {
  enum class Kind {
    malformed,      // neither a UID nor a checked address
    mistyped,       // one typing error away from an address of this network
    other_network,  // an address of one of the other networks that the caller knows
    mismatch,       // of an unknown network, or with several typing errors
    deposit,        // a deposit address, where only an account can be used
  };
  Kind kind = Kind::malformed;
  std::string message;  // the cause and what to do; quotes only text that looks like an address, never a pasted secret
};

// A network that the caller knows besides its own.
struct OtherNetwork {
  NetworkId id;
  std::string name;  // for messages
};

// Reads a checked address or a bare UID, and verifies the check characters if there are any. They may be in either
// case, with o for 0, and i or l for 1.
[[nodiscard]] std::expected<Uid, AddressError> parse_address(const NetworkId& network, std::string_view text,
                                                             std::span<const OtherNetwork> others = {});

// The syntax alone, for callers that learn the network later. They must then call parse_address().
[[nodiscard]] std::expected<WrittenAddress, AddressError> split_address(std::string_view text);

// Reads the recipient of a payment: what parse_address() reads, or a deposit address. Pay it with payment_to().
[[nodiscard]] std::expected<Payee, AddressError> parse_payee(const NetworkId& network, std::string_view text,
                                                             std::span<const OtherNetwork> others = {});

struct WrittenPayee {
  Payee payee;
  std::optional<std::string> check;  // as in WrittenAddress; a deposit address always has it
};
// The syntax alone, for callers that learn the network later. They must then call parse_payee().
[[nodiscard]] std::expected<WrittenPayee, AddressError> split_payee(std::string_view text);

}  // namespace zef::protocol
