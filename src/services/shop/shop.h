// The merchant API: a wallet for a shop's back end, over HTTP and JSON (docs/reference/merchant-api.md).
//
//   served_accounts.h  the accounts, and whether the wallet still controls them
//   incoming.h         follows incoming payments, expires invoices and keeps the wallet's history current
//   payer.h            makes payments and refunds, once per idempotency key
//   excess_returns.h   sends back what an invoice receives beyond its amount
//   statements.h       completes each account's statement with its history and its operations
//   transaction_api.h  statements
//   invoice_api.h      invoices, deposit addresses and unmatched payments
//   event_api.h        events as a list, as a stream and as webhooks
//
// Thread rule: the loop's thread; its writes block it. The session is unlocked and connected, and outlives the shop.
#pragma once

#include <set>

#include "shop/rights.h"
#include "shop/service.h"
#include "shop/webhooks.h"

namespace zef::shop {

struct ShopOptions {
  net::Address address;
  net::ListenerOptions listener{};
  std::string version{};                           // of the program
  Duration poll_period = std::chrono::seconds(1);  // at the validators, for what has arrived
  std::optional<Webhooks::Options> webhooks{};
  Checkout checkout{};
  std::set<protocol::Uid> ignored{};  // accounts of the wallet that are not served
  bool batch = false;                 // payments that wait together share a transfer
};

// Opens the wallet's state file, and creates it only at the wallet's first start. not_found: the file is missing.
[[nodiscard]] Result<std::unique_ptr<ShopFile>> open_state_file(wallet::Session& session,
                                                                const std::filesystem::path& path);

// The first start waits for a quorum, to learn which payments are old. Operations that were signed earlier finish in
// the background. start() fails with the state file's errors.
[[nodiscard]] std::unique_ptr<WalletService> make_shop(wallet::Session& session, ShopFile& file, Rights rights,
                                                       ShopOptions options);

}  // namespace zef::shop
