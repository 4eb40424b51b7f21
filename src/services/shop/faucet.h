// Gives out a test network's money over HTTP and JSON (docs/integrate/gateway.md#run-a-faucet): once per day to each account or key,
// for a small proof of work. The account's history records the grants, so a crash loses none.
//
// Thread rule: the loop's thread; its writes block it. The session is unlocked and connected, and outlives the faucet.
#pragma once

#include "shop/service.h"

namespace zef::shop {

struct FaucetOptions {
  net::Address address;
  net::ListenerOptions listener{};
  std::string version{};         // of the program
  protocol::Uid account;         // that pays
  protocol::Amount gives;        // to each
  protocol::Amount a_day;        // in all, fees included
  std::size_t an_address = 10;   // grants in a day
  bool behind_proxy = false;     // addresses are those in X-Forwarded-For
  unsigned bits = 16;            // of the proof of work
  std::size_t waiting_max = 64;  // grants in progress; beyond, an address that has its share gets status 503
};

// Its start finishes what was signed before. Errors of that: those of the wallet, unavailable.
[[nodiscard]] std::unique_ptr<WalletService> make_faucet(wallet::Session& session, FaucetOptions options);

}  // namespace zef::shop
