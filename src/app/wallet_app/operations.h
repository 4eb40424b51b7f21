// The commands that sign for one account. Each prints its result. Thread rule: the main thread; blocking.
#pragma once

#include "wallet/key_payments.h"
#include "wallet_app/signing.h"

namespace zef::wallet_app {

struct ShareFlags : OperationFlags {
  std::vector<std::string> add;
  std::vector<std::string> remove;
};

[[nodiscard]] Result<terminal::ExitCode> make_transfer(const OperationFlags& flags);
[[nodiscard]] Result<terminal::ExitCode> pay_file(const OperationFlags& flags);
[[nodiscard]] Result<terminal::ExitCode> open_account(const OperationFlags& flags);
[[nodiscard]] Result<terminal::ExitCode> rotate_key(const OperationFlags& flags);
[[nodiscard]] Result<terminal::ExitCode> give_account(const OperationFlags& flags);
[[nodiscard]] Result<terminal::ExitCode> close_account(const OperationFlags& flags);
[[nodiscard]] Result<terminal::ExitCode> skip_number(const OperationFlags& flags);
[[nodiscard]] Result<terminal::ExitCode> share_account(const ShareFlags& flags);

// Whether a recipient among the words of a transfer is a key. "key:500" alone is a payment to a contact named "key".
[[nodiscard]] bool pays_key(const std::vector<std::string>& words);
// Reads {"key:KEY", AMOUNT} or {"key:KEY:AMOUNT"} into the members `key` and `amount`.
[[nodiscard]] Result<wallet::KeyPayment> parse_key_payment(const std::vector<std::string>& words);

}  // namespace zef::wallet_app
