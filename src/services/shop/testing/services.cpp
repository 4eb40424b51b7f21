#include "shop/testing/services.h"

#include "files/files.h"
#include "wallet/testing/wallets.h"

namespace zef::shop::testing {
namespace {

// The wallet and its driver run on the test network's executor; the servers on the session's loop.
class MemorySession final : public wallet::Session {
 public:
  MemorySession(client::testing::LocalNetwork& net, const std::filesystem::path& file)
      : Session(net.network.genesis()) {
    if (!std::filesystem::exists(file)) wallet::testing::Person(net, file, 0, 2).crash();
    quorum = net.driver();
    wallet = wallet::Wallet::open(file, net.executor, net.network.network()).value();
    ZEF_CHECK(wallet->unlock(wallet::testing::test_passphrase()));
    wallet->connect(*quorum);
  }
};

Task<> start_both(WalletService& shop, WalletService& faucet, bool& started) {
  const auto shop_started = co_await shop.start();
  const auto faucet_started = co_await faucet.start();
  ZEF_CHECK(shop_started && faucet_started);
  started = true;
}

}  // namespace

void Services::stop() {
  faucet.reset();
  shop.reset();
  file.reset();
  session.reset();
}

void Services::start(const std::vector<std::string>& token_names, std::set<protocol::Uid> ignored) {
  session = std::make_unique<MemorySession>(net, directory / "wallet");
  file = open_state_file(*session, directory / "wallet.shop").value();
  codec::Json tokens;
  for (const std::string& name : token_names) {
    codec::Json accounts = codec::Json::array({name == "other" ? "1" : "0"});
    if (name == "both") accounts.push_back("1");
    if (name == "wide") accounts.push_back("4");
    tokens.push_back({{"name", name},
                      {"token", secret_of(name)},
                      {"invoices", true},
                      {"pay_from", accounts},
                      {"a_day", name == "poor" ? 1000 : 100'000}});
  }
  ZEF_CHECK(files::write_file(directory / "tokens", as_bytes(tokens.dump()), 0600));
  shop = make_shop(*session, *file, Rights::read(directory / "tokens", session->network.id).value(),
                   ShopOptions{.address = {},
                               .listener = {.socket = directory / "shop"},
                               .poll_period = std::chrono::milliseconds(20),
                               .ignored = std::move(ignored)});
  faucet = make_faucet(*session, FaucetOptions{.address = {},
                                               .listener = {.socket = directory / "faucet"},
                                               .account = protocol::Uid::genesis(1),
                                               .gives = protocol::Amount(1000),
                                               .a_day = faucet_a_day_,
                                               .bits = 0});
  // Starting needs both the network's executor and the session's loop.
  bool started = false;
  TaskScope scope;
  scope.spawn(start_both(*shop, *faucet, started));
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (!started && std::chrono::steady_clock::now() < give_up) turn();
  ZEF_CHECK(started);
}

void Services::turn() {
  net.executor.advance(std::chrono::milliseconds(10));
  session->loop.turn(Duration::zero());
}

rest::testing::Recorded Services::ask(rest::Router& router, net::HttpRequest request) {
  const auto recorded = rest::testing::dispatch(router, std::move(request));
  for (int turns = 0; !recorded->page && turns < 100'000; ++turns) turn();
  return *recorded;
}

}  // namespace zef::shop::testing
