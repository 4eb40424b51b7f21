// The client side of a faucet (docs/integrate/gateway.md#run-a-faucet). The faucet is not trusted: its grant counts only once a certificate
// proves it. Thread rule: the executor's thread, which solving a challenge blocks.
#pragma once

#include <string>
#include <variant>

#include "client/quorum_driver.h"
#include "http/client.h"
#include "shop/faucet_responses.h"

namespace zef::shop {

// An open account to pay, or the owner of a new one.
using GrantTarget = std::variant<protocol::Uid, protocol::PublicKey>;

struct VerifiedGrant {
  protocol::Uid account;
  protocol::Amount amount;
};

// The base URL without a trailing slash. invalid_input: not HTTP, or with credentials, a query or a fragment.
[[nodiscard]] Result<std::string> parse_faucet_url(std::string url);
[[nodiscard]] Result<std::unique_ptr<http::Client>> make_faucet_connection(Executor& executor, std::string url);

// Solves a challenge and requests the grant, retrying up to five times after status 503 or a lost response. refused: the
// faucet declines. invalid_input: the server is no faucet, or its challenge is too hard. unavailable: retry later.
[[nodiscard]] Task<Result<ClaimedGrant>> request_grant(Executor& executor, http::Client& http, std::string url,
                                                       GrantTarget target);
// Succeeds once a quorum has the account, and a certificate shows the amount. not_found: the network has no such grant.
[[nodiscard]] Task<client::Outcome<VerifiedGrant>> verify_grant(client::QuorumDriver& quorum, GrantTarget target,
                                                                ClaimedGrant claimed);

}  // namespace zef::shop
