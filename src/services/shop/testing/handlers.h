// The fixture for tests that call the handlers of the shop and the faucet without sockets.
#pragma once

#include <gtest/gtest.h>

#include "rest/testing/recorded.h"
#include "shop/testing/services.h"

namespace zef::shop {

using rest::testing::get;
using rest::testing::post;
using rest::testing::Recorded;

class Handlers : public ::testing::Test {
 protected:
  Recorded ask_shop(net::HttpRequest request, std::map<std::string, std::string> headers = {}) {
    headers.emplace("authorization", "Bearer " + testing::Services::secret_of(token_));
    request.headers = std::move(headers);
    return services_.ask(services_.shop->router(), std::move(request));
  }
  Recorded grant(const std::string& kind, const std::string& target) {
    rest::Router& router = services_.faucet->router();
    const codec::Json body{{"challenge", services_.ask(router, get("/v1/challenge")).json()["challenge"]},
                           {"solution", "0"},
                           {kind, target}};
    return services_.ask(router, post("/v1/grants", body.dump()));
  }
  protocol::Balance faucet_has_spent() {
    return 1'000'000 - services_.net[0].account(protocol::Uid::genesis(1)).value().balance;
  }
  Recorded pay(const std::string& key, int amount = 10) {
    return ask_shop(post("/v1/payments", codec::Json{{"from", "0"}, {"to", "3"}, {"amount", amount}}.dump()),
                    {{"idempotency-key", key}});
  }
  Recorded refund(const std::string& key, const std::string& body = "") {
    return ask_shop(post("/v1/invoices/r/refunds", body), {{"idempotency-key", key}});
  }
  Recorded create_invoice() {
    return ask_shop(post("/v1/invoices", R"({"reference": "r", "account": "0", "amount": 50, "count_earlier": true})"));
  }
  void customer_sends(std::size_t customer, std::uint64_t amount, std::string_view memo) {
    const auto account = services_.net.account(*customers_, customer);
    protocol::Payment payment{protocol::Account{protocol::Uid::genesis(0)}, protocol::Amount(amount), {}};
    payment.memo.assign(memo.begin(), memo.end());
    ASSERT_TRUE(services_.net.run(account->refresh()));
    ASSERT_TRUE(services_.net.run(account->transfer({payment})));
  }
  // A customer pays the shop, which reports it.
  void customer_pays(std::size_t customer, std::uint64_t amount, std::string_view memo) {
    const std::size_t before = services_.file->events(0, 100).value().size();
    customer_sends(customer, amount, memo);
    ASSERT_TRUE(eventually([&] { return services_.file->events(0, 100).value().size() > before; }));
  }
  codec::Json newest_event() { return codec::Json::parse(services_.file->events(0, 100).value().back().json); }
  std::vector<codec::Json> events_of(std::string_view type) {
    std::vector<codec::Json> found;
    for (const ShopEvent& event : services_.file->events(0, 100).value())
      if (auto json = codec::Json::parse(event.json); json["type"] == type) found.push_back(std::move(json));
    return found;
  }
  bool eventually(const std::function<bool()>& holds) {
    const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    while (!holds() && std::chrono::steady_clock::now() < give_up) services_.turn();
    return holds();
  }
  std::uint64_t operations_of_the_shop() {
    return services_.net[0].account(protocol::Uid::genesis(0)).value().next.value();
  }
  void restart_as(const std::string& token) {
    token_ = token;
    services_.stop();
    services_.start({token});
  }
  void back_up() {
    for (const char* name : {"backup", "backup.shop"}) std::filesystem::remove(services_.directory / name);
    ASSERT_TRUE(services_.session->wallet->backup(services_.directory / "backup"));
  }
  void restore(const std::vector<std::string>& token_names = {"shop"}) {
    services_.stop();
    for (const std::string suffix : {"", ".shop"})
      std::filesystem::copy_file(services_.directory / ("backup" + suffix), services_.directory / ("wallet" + suffix),
                                 std::filesystem::copy_options::overwrite_existing);
    services_.start(token_names);
  }
  void set_network_offline(bool offline) {
    for (std::size_t i = 0; i < 2; ++i) services_.net.set_away(i, offline);
  }

  testing::Services services_{protocol::Amount(4000)};
  std::unique_ptr<client::QuorumDriver> customers_ = services_.net.driver();
  std::string token_ = "shop";
};

}  // namespace zef::shop
