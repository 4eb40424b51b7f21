// Reads a payment link (docs/pay/web-wallet.md#links), as web/wallet/links.js does. Anyone can write one, so nothing in
// it is verified. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/types.h"

namespace zef::wallet {

struct PaymentLink {
  std::string to;                          // a checked or deposit address, a UID, or "key:" and a key
  std::optional<protocol::Amount> amount;  // always in base units
  std::string memo;
  bool is_invoice = false;
  std::optional<std::uint64_t> expires_s;  // Unix time
};

[[nodiscard]] bool is_payment_link(std::string_view text);
// `text` is a URL or its fragment. invalid_input: it is damaged or ambiguous.
[[nodiscard]] Result<PaymentLink> parse_payment_link(std::string_view text);

// The reference under which an invoice is paid once; `to` is Payee::text(), or a bare key. The checkout's terminal
// command has the same.
[[nodiscard]] std::string invoice_reference(std::string_view to, protocol::Amount amount, std::string_view memo);

}  // namespace zef::wallet
