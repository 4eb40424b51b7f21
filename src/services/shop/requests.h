// The requests of the shop and the faucet, read from their JSON bodies, and the problem details of what can go wrong.
//
// An account is a UID or a checked address of `network`, and a recipient may also be a deposit address.
// An amount is base units, or a string such as "12.50 EUR".
// Values only, but for check_recipient().
#pragma once

#include <expected>
#include <string>

#include "client/quorum_driver.h"
#include "protocol/currency.h"
#include "rest/request.h"
#include "shop/shop_file.h"

namespace zef::shop {

using rest::Problem;

struct PaymentOrder {
  std::string key;  // Idempotency-Key
  protocol::Uid from;
  std::vector<protocol::Payment> payments;  // to accounts; at least one, and their sum is an Amount
  bool early = false;                       // respond at the certificate
  std::optional<protocol::Amount> fee_max{};
  // These replace parts of the only payment.
  bool everything = false;  // the amount is the balance less the fee
  bool is_least = false;    // the amount is the network's smallest payment
  bool opens = false;       // the recipient is a new child of `from`, with the same owner
};
// The body alone, without a key.
[[nodiscard]] std::expected<PaymentOrder, Problem> terms_in(const net::HttpRequest& request,
                                                            const protocol::NetworkId& network,
                                                            const protocol::Currency& currency);
// The order that opens an account. `network` is the newest epoch.
[[nodiscard]] std::expected<PaymentOrder, Problem> opening_in(const net::HttpRequest& request,
                                                              const protocol::Network& network,
                                                              const protocol::Currency& currency);
[[nodiscard]] std::expected<PaymentOrder, Problem> order_in(const net::HttpRequest& request,
                                                            const protocol::NetworkId& network,
                                                            const protocol::Currency& currency);

// An idempotency key without the quotes of a structured field (RFC 8941), which the IETF draft prescribes. Any other text
// is the key itself.
[[nodiscard]] std::string unquote_key(std::string_view text);
[[nodiscard]] std::string quote_key(std::string_view key);

struct RefundOrder {
  std::string key;
  std::string subject;  // an invoice's reference, or the id of the payment to return
  bool is_return = false;
  std::optional<protocol::Amount> amount;  // Empty if the refund covers all that is not refunded yet.
  std::optional<protocol::Payee> to;       // Empty if the refund goes to the payer.
  [[nodiscard]] std::string memo() const { return is_return ? return_memo(subject) : refund_memo(subject); }
};
[[nodiscard]] std::expected<RefundOrder, Problem> refund_in(const rest::Request& request,
                                                            const protocol::NetworkId& network,
                                                            const protocol::Currency& currency, bool is_return = false);

struct NewInvoice {
  Invoice invoice;
  bool count_earlier = false;
};
[[nodiscard]] std::expected<NewInvoice, Problem> invoice_in(const net::HttpRequest& request,
                                                            const protocol::NetworkId& network,
                                                            const protocol::Currency& currency, WallTime now);
struct Assignment {
  std::string payment;           // its id
  std::string unrelated_refund;  // a memo, or empty
};
[[nodiscard]] std::expected<Assignment, Problem> assignment_in(const net::HttpRequest& request);

struct Replay {
  std::optional<std::uint64_t> id;     // this event
  std::optional<std::uint64_t> after;  // all later events
};
[[nodiscard]] std::expected<Replay, Problem> replay_in(const net::HttpRequest& request);

struct GrantRequest {
  // The recipient: exactly one of the two.
  std::optional<protocol::Uid> account;
  std::optional<protocol::PublicKey> key;  // of a new account
  std::string puzzle;
  std::string solution;
  std::string written;  // the recipient as the request spells it
  [[nodiscard]] std::string target() const { return account ? account->text() : key.value().hex(); }
};
[[nodiscard]] std::expected<GrantRequest, Problem> grant_request_in(const net::HttpRequest& request,
                                                                    const protocol::NetworkId& network);
// The client's address as net::crowd_of() counts it; behind a proxy, the last one in X-Forwarded-For.
[[nodiscard]] std::string client_address_of(const net::HttpRequest& request, bool behind_proxy);

[[nodiscard]] std::unexpected<Problem> problem_of(const client::Failure& failure);
[[nodiscard]] std::unexpected<Problem> problem_of(const Error& error);
template <class T, class E>
[[nodiscard]] std::expected<T, Problem> or_problem(std::expected<T, E> result) {
  if (!result) return problem_of(result.error());
  if constexpr (std::is_void_v<T>)
    return {};
  else
    return std::move(*result);
}

// For a failure of wallet::check_recipient().
[[nodiscard]] std::unexpected<Problem> recipient_refused(const client::Failure& failure, const protocol::Uid& to);
// wallet::check_recipient(), with problem details.
[[nodiscard]] Task<std::expected<void, Problem>> check_recipient(client::QuorumDriver& quorum, protocol::Uid to);

}  // namespace zef::shop
