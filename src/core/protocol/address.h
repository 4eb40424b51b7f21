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

#include "protocol/payee.h"

namespace zef::protocol {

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
