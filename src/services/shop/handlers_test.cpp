// The handlers of the shop and the faucet, without sockets.
#include <gtest/gtest.h>

#include "shop/requests.h"
#include "shop/testing/services.h"

namespace zef::shop {
namespace {

using rest::testing::get;
using rest::testing::post;
using rest::testing::Recorded;

class Handlers : public ::testing::Test {
 protected:
  Recorded ask_shop(net::HttpRequest request, std::map<std::string, std::string> headers = {}) {
    headers.emplace("authorization", testing::Services::authorization);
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

  testing::Services services_{protocol::Amount(4000)};
};

TEST_F(Handlers, every_endpoint_of_the_shop_needs_a_token) {
  const codec::Json paths = ask_shop(get("/v1/openapi.json")).json()["paths"];
  std::size_t protected_endpoints = 0;
  for (const auto& [path, methods] : paths.items()) {
    if (path == "/healthz" || path == "/v1/openapi.json") continue;
    const Recorded refused =
        ask_shop(methods.contains("post") ? post(path, "{}") : get(path), {{"authorization", "Bearer x"}});
    EXPECT_EQ(refused.status(), 401U) << path;
    EXPECT_EQ(refused.header("WWW-Authenticate"), "Bearer");
    ++protected_endpoints;
  }
  EXPECT_EQ(protected_endpoints, 6U);
}

TEST_F(Handlers, the_shop_pays_once_for_a_key_and_within_the_tokens_limit) {
  const net::HttpRequest payment = post("/v1/payments", R"({"from": "0", "to": "3", "amount": 60})");
  EXPECT_EQ(ask_shop(payment).status(), 400U);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(ask_shop(payment, {{"idempotency-key", "a/b"}}).json()["sequence_number"], "0");
  EXPECT_EQ(ask_shop(payment, {{"idempotency-key", "c"}}).json()["title"], "LimitReached");
  EXPECT_EQ(ask_shop(get("/v1/payments/a%2Fb")).json()["status"], "done");
  EXPECT_EQ(ask_shop(get("/v1/payments")).header("Allow"), "POST");
  EXPECT_EQ(ask_shop(get("/v1/accounts")).json()["accounts"].size(), 2U);
}

TEST_F(Handlers, the_shop_keeps_invoices_and_streams_events_unbuffered) {
  EXPECT_EQ(ask_shop(post("/v1/invoices", R"({"reference": "r", "account": "5", "amount": 1})")).status(), 404U);
  EXPECT_EQ(ask_shop(post("/v1/invoices", R"({"reference": "r", "account": "0", "amount": "1"})")).status(), 200U);
  EXPECT_EQ(ask_shop(get("/v1/invoices/r")).json()["settled"], false);
  EXPECT_EQ(ask_shop(get("/v1/events?after=1")).status(), 409U);
  const Recorded stream = ask_shop(get("/v1/events"), {{"accept", "text/event-stream"}});
  EXPECT_TRUE(stream.streaming);
  EXPECT_EQ(stream.header("X-Accel-Buffering"), "no");
}

TEST_F(Handlers, the_faucet_counts_fees_against_its_daily_limit) {
  EXPECT_EQ(grant("account", "4").status(), 200U);
  EXPECT_EQ(grant("account", "5").status(), 200U);
  EXPECT_GT(faucet_has_spent(), 2700) << "so a third grant is too much, but only with its fee";
  EXPECT_EQ(grant("account", "6").json()["title"], "EmptyForToday");
  EXPECT_LE(faucet_has_spent(), 4000);
}

TEST_F(Handlers, the_faucet_does_not_pay_a_new_account_again_under_its_uid) {
  const codec::Json opened = grant("public_key", protocol::testing::test_key(5).public_key().hex()).json();
  const codec::Json again = grant("account", opened["account"]).json();
  EXPECT_EQ(again["repeated"], true);
  EXPECT_EQ(again["sequence_number"], opened["sequence_number"]);
}

TEST(ClientAddress, is_the_proxys_own_entry_and_only_behind_a_proxy) {
  net::HttpRequest request = get("/");
  request.peer = "10.0.0.1:5";
  request.headers["x-forwarded-for"] = "1.1.1.1, 10.0.0.2:77";
  EXPECT_EQ(client_address_of(request, false), "10.0.0.1");
  EXPECT_EQ(client_address_of(request, true), "10.0.0.2");
}

}  // namespace
}  // namespace zef::shop
