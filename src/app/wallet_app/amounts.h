// Amounts and payments in the arguments of wallet commands. On a network with decimals, each amount without a code is also
// printed on stderr in the currency, because a user who meant coins would otherwise not notice. Thread rule: the main thread.
#pragma once

#include "wallet_app/text.h"

namespace zef::wallet_app {

// "1500" and "1,500" are base units; "12.50EUR" and "12.50 EUR" are whole coins.
[[nodiscard]] Result<protocol::Amount> parse_amount(const std::string& text, const Currency& currency);
// The same for an amount that is paid, which cannot be 0.
[[nodiscard]] Result<protocol::Amount> parse_paid_amount(const std::string& text, const Currency& currency);
// {"1", "500"}, or any number of "ACCOUNT:AMOUNT"; the account may be "burn". The memo goes with each payment.
[[nodiscard]] Result<std::vector<client::Payment>> parse_payments(const std::vector<std::string>& words,
                                                                  const std::string& memo, const Currency& currency);
// Turns {"1", "12.50", "EUR"}, as a shell splits it, into {"1", "12.50 EUR"}.
[[nodiscard]] std::vector<std::string> with_codes_joined(const std::vector<std::string>& words);

// "12 units = 0.12 EUR"
[[nodiscard]] std::string units_line(protocol::Balance units, const Currency& currency);

}  // namespace zef::wallet_app
