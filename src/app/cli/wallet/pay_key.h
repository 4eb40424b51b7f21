// `zef wallet transfer FROM key:KEY AMOUNT`: its arguments and its output. Thread rule: the main thread; blocking.
#pragma once

#include "wallet/key_payments.h"
#include "wallet_app/session.h"

namespace zef::cli {

// Whether a recipient among the words of a transfer is a key. "key:500" alone is a payment to a contact named "key".
[[nodiscard]] bool pays_key(const std::vector<std::string>& words);
// Reads {"key:KEY", AMOUNT} or {"key:KEY:AMOUNT"} into the members `key` and `amount`.
[[nodiscard]] Result<wallet::KeyPayment> parse_key_payment(const std::vector<std::string>& words);

terminal::ExitCode pay_key(const wallet_app::WalletFlags& flags, wallet_app::WalletSession& session,
                           const wallet::KeyPayment& payment);
terminal::ExitCode quote_key_payment(const wallet_app::WalletFlags& flags, wallet_app::WalletSession& session,
                                     const wallet::KeyPayment& payment);

}  // namespace zef::cli
