// A shop and a faucet over one wallet with accounts 0 and 1, on a network in memory. They listen at Unix sockets.
#pragma once

#include "base/testing/temp_directory.h"
#include "client/testing/local_network.h"
#include "rest/testing/recorded.h"
#include "shop/faucet.h"
#include "shop/shop.h"

namespace zef::shop::testing {

class Services {
 public:
  // The fuzzer's seeds have the secret of "shop".
  [[nodiscard]] static std::string secret_of(const std::string& name) {
    return "0123456789abcdef0123456789abcdef" + (name == "shop" ? "" : name);
  }

  // The faucet pays 1,000 from account 1, and asks for no work.
  explicit Services(protocol::Amount faucet_a_day) : faucet_a_day_(faucet_a_day) { start(); }

  // Closes all files. Each token may spend 100,000 per day from account 0; "other" pays from account 1, "both" from either.
  // "wide" also names account 4, which the wallet lacks, and "poor" may spend 1,000.
  void stop();
  void start(const std::vector<std::string>& token_names = {"shop"}, std::set<protocol::Uid> ignored = {});

  // Runs whatever is ready, on the network and in the servers.
  void turn();
  // Waits for the response.
  rest::testing::Recorded ask(rest::Router& router, net::HttpRequest request);

  zef::testing::TempDirectory directory;
  client::testing::LocalNetwork net{{.fees = protocol::testing::test_fees}};
  std::unique_ptr<wallet::Session> session;
  std::unique_ptr<ShopFile> file;
  std::unique_ptr<WalletService> shop;
  std::unique_ptr<WalletService> faucet;

 private:
  protocol::Amount faucet_a_day_;
};

}  // namespace zef::shop::testing
