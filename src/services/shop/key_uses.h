// Decides which payment an idempotency key names for a token, among the payments that tokens have made with that key.
//
// The ledger does not record which token made the payment under the shared reference (key_lookup.h). After a restore, that
// token may therefore be unknown. Pure; any thread.
#pragma once

#include <functional>
#include <span>

#include "shop/rights.h"
#include "wallet/references.h"

namespace zef::shop {

struct KeyUse {
  std::string reference;
  wallet::ReferencedPayment payment;
  std::optional<std::string> spender;  // the token's name
  [[nodiscard]] bool is_shared() const { return reference.starts_with('/'); }
};

// Whether a signed request is the payment that the caller asks for.
using PaymentMatcher = std::function<bool(const protocol::Request&)>;

// The payment that a request repeats, or conflicts with if it does not match. nullptr: the request is a new payment.
[[nodiscard]] const KeyUse* use_to_repeat(std::span<const KeyUse> uses, const Token& token,
                                          const PaymentMatcher& matches);
// Whether the payment is known to be that of a token with another name, which has not been removed.
[[nodiscard]] bool is_of_other_token(const KeyUse& use, const Rights& rights, const Token& token);

struct OwnUse {
  const KeyUse* use = nullptr;  // nullptr: the token has made no payment with the key
  bool certain = true;          // false: the payment may be another token's
};
// The token's own payment, or else that of a token that has been removed, which this token may have replaced.
[[nodiscard]] OwnUse use_to_report(std::span<const KeyUse> uses, const Rights& rights, const Token& token);

}  // namespace zef::shop
