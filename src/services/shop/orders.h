// Relates the payments that callers order to the requests that the wallet has signed. Pure; any thread.
#pragma once

#include "shop/requests.h"
#include "wallet/payments.h"

namespace zef::shop {

// Without tags and stamp. Empty unless the request is a transfer that pays only accounts.
[[nodiscard]] std::vector<protocol::Payment> payments_in(const protocol::Request& request);
[[nodiscard]] const protocol::Uid& recipient_of(const protocol::Payment& payment);
[[nodiscard]] std::string_view memo_text(const protocol::Payment& payment);
[[nodiscard]] bool has_refund_memo(const PaymentOrder& order);

// Whether the request is what the order asks for. `token_name` is that of the caller.
[[nodiscard]] bool fulfils(const protocol::NetworkId& network, const protocol::Request& request,
                           const PaymentOrder& order, const std::string& token_name);
// The amounts and the fees, as if the order were paid outside a batch.
[[nodiscard]] protocol::Balance cost_of(const protocol::Network& network, PaymentOrder order);
// Without a reference.
[[nodiscard]] wallet::PaymentRequest request_for(const PaymentOrder& order);

[[nodiscard]] codec::Json payment_json(std::string_view key, const wallet::ReferencedPayment& paid,
                                       const protocol::Network& network, const protocol::Currency& currency);
[[nodiscard]] codec::Json quote_json(const wallet::Quote& quote, const protocol::Currency& currency);

// For a failure after which the order will never be paid.
[[nodiscard]] std::unexpected<Problem> payment_refused(client::Failure failure, const PaymentOrder& order,
                                                       const protocol::Currency& currency);

}  // namespace zef::shop
