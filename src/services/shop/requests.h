// The requests of the shop and the faucet, read from their JSON bodies, and the problem details of what can go wrong.
//
// Values only, but for check_recipient().
#pragma once

#include <expected>
#include <string>

#include "client/quorum_driver.h"
#include "rest/request.h"
#include "shop/shop_file.h"

namespace zef::shop {

using rest::Problem;

struct PaymentOrder {
  std::string key;  // Idempotency-Key
  protocol::Uid from;
  protocol::Payment payment;
  bool new_account = false;
};
[[nodiscard]] std::expected<PaymentOrder, Problem> order_in(const net::HttpRequest& request);
[[nodiscard]] std::expected<Invoice, Problem> invoice_in(const net::HttpRequest& request);

struct GrantRequest {
  // The recipient: exactly one of the two.
  std::optional<protocol::Uid> account;
  std::optional<protocol::PublicKey> key;  // of a new account
  std::string puzzle;
  std::string solution;
  [[nodiscard]] std::string target() const { return account ? account->text() : key.value().hex(); }
};
[[nodiscard]] std::expected<GrantRequest, Problem> grant_request_in(const net::HttpRequest& request);
// The client's address as net::crowd_of() counts it; behind a proxy, the last one in X-Forwarded-For.
[[nodiscard]] std::string client_address_of(const net::HttpRequest& request, bool behind_proxy);

[[nodiscard]] std::unexpected<Problem> problem_of(const client::Failure& failure);
[[nodiscard]] std::unexpected<Problem> problem_of(const Error& error);

// wallet::check_recipient(), with problem details.
[[nodiscard]] Task<std::expected<void, Problem>> check_recipient(client::QuorumDriver& quorum, protocol::Uid to,
                                                                 bool new_account);

}  // namespace zef::shop
