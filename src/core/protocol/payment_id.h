// The ID of a payment, such as pay_3/0/17_4_0: the paying account, the sequence number of its request, and the payment's
// position in that request (docs/reference/protocol.md, "Payment IDs"). No spreadsheet reads that form as a
// number, a date or a time. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "protocol/types.h"

namespace zef::protocol {

struct PaymentId {
  Uid account;
  SequenceNumber sequence_number;
  // The position in Transfer::payments, from 0, counting tags too. The funding of an opening has index 0.
  std::uint8_t index = 0;

  [[nodiscard]] std::string text() const;
  // Parses exactly what text() returns, so that one payment has one spelling. Empty for any other text.
  [[nodiscard]] static std::optional<PaymentId> parse(std::string_view text);

  friend bool operator==(const PaymentId&, const PaymentId&) = default;
};

}  // namespace zef::protocol
