// The gateway's handlers, before a balancer that answers what the test says.
#include "gateway/gateway.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/routes.h"
#include "gateway/testing/fake_balancer.h"
#include "net/testing/loop_runner.h"
#include "protocol/address.h"
#include "rest/testing/recorded.h"

namespace zef::gateway {
namespace {

using namespace protocol;
using rest::testing::get;
using ::testing::HasSubstr;

class GatewayTest : public ::testing::Test {
 protected:
  std::shared_ptr<rest::testing::Recorded> ask(net::HttpRequest request, std::string peer = "10.0.0.1:1") {
    request.peer = std::move(peer);
    auto recorded = rest::testing::dispatch(gateway_.router(), std::move(request));
    EXPECT_TRUE(net::testing::turn_until(loop_, [&] { return recorded->page.has_value(); }));
    return recorded;
  }

  net::Loop loop_;
  testing::FakeBalancer balancer_{loop_};
  Gateway gateway_{loop_,
                   balancer_.transport(),
                   {.address = {}, .balancers = {balancer_.address()}, .version = "1", .page = {}, .events_max = 2}};
};

TEST_F(GatewayTest, a_stream_has_an_id_before_its_first_credit) {
  SignedAccountState state;
  state.state.received = 7;
  balancer_.answer = state;
  const auto stream = ask(get("/v1/accounts/0/events"));
  EXPECT_THAT(stream->page->body, HasSubstr("id: 7\nevent: state\n"));
  EXPECT_EQ(stream->header("X-Accel-Buffering"), "no");
  EXPECT_EQ(ask(get("/v1/accounts/0/events?after=8"))->status(), 409U);
}

TEST_F(GatewayTest, a_validator_that_is_unavailable_is_not_taken_for_an_unknown_account) {
  balancer_.answer = Refused{Unavailable{"starting"}};
  EXPECT_EQ(ask(get("/v1/accounts/0/events"))->status(), 503U);
  balancer_.answer = Refused{NotFound{}};
  EXPECT_EQ(ask(get("/v1/accounts/0/events"))->status(), 404U);
}

TEST_F(GatewayTest, one_address_cannot_hold_all_streams) {
  const auto first = ask(get("/v1/accounts/0/events"));
  const auto second = ask(get("/v1/accounts/0/events"));
  EXPECT_EQ(ask(get("/v1/accounts/0/events"))->status(), 503U);
  EXPECT_TRUE(ask(get("/v1/accounts/0/events"), "10.0.0.2:1")->streaming);
  EXPECT_FALSE(first->streaming);
  EXPECT_TRUE(second->streaming);
}

TEST_F(GatewayTest, queries_reach_the_validator_and_the_operators_view_is_closed) {
  EXPECT_EQ(ask(get("/v1/accounts/0"))->json()["state"]["balance"], "0");
  EXPECT_EQ(ask(get("/v1/operator"))->status(), 404U);
  EXPECT_THAT(ask(get("/"))->page->body, HasSubstr("openapi.json"));
}

TEST_F(GatewayTest, each_query_of_a_batch_request_counts_against_the_limit) {
  Gateway small(loop_, balancer_.transport(),
                {.address = {}, .balancers = {balancer_.address()}, .version = "1", .page = {}, .queries_max = 4});
  const auto post = [&](std::size_t count) {
    const std::string read = to_hex(codec::encode(Query(QueryAccount{})));
    const codec::Json body{{"items", std::vector(count, read)}};
    auto recorded = rest::testing::dispatch(small.router(), rest::testing::post("/v1/batch", body.dump()));
    EXPECT_TRUE(net::testing::turn_until(loop_, [&] { return recorded->page.has_value(); }));
    return recorded;
  };
  const codec::Json items = post(16)->json()["items"];
  EXPECT_EQ(items.size(), 16U);
  EXPECT_EQ(std::count(items.begin(), items.end(), to_hex(codec::encode(balancer_.answer))), 4);
  balancer_.answer = Refused{Unavailable{"another process has taken over"}};
  EXPECT_EQ(post(2)->status(), 503U);
  balancer_.answer = Refused{NotFound{}};
  EXPECT_EQ(post(2)->status(), 200U);
  EXPECT_EQ(post(17)->status(), 400U);
  EXPECT_EQ(post(0)->status(), 400U);
}

TEST_F(GatewayTest, a_checked_address_is_verified_against_the_validators_network) {
  const NetworkId network = NetworkId::from(Bytes(32, 1)).value();
  balancer_.answer = NetworkInfo{network, ValidatorIndex(0), "1"};
  const std::string check = format_address(network, Uid({3, 0, 17})).substr(6);
  EXPECT_EQ(ask(get("/v1/accounts/3/0/17" + check + "/credits"))->status(), 200U);
  EXPECT_EQ(std::get<QueryReceived>(codec::decode<Query>(balancer_.last_query).value()).account, Uid({3, 0, 17}));
  for (const std::string& path :
       {"/v1/accounts/3/0/71" + check, "/v1/accounts/3/0/71" + check + "/events", "/v1/instances/3/0/71" + check}) {
    const auto refused = ask(get(path));
    EXPECT_EQ(refused->status(), 400U) << path;
    EXPECT_THAT(refused->page->body, HasSubstr("has a typing error")) << path;
  }
  EXPECT_THAT(ask(get("/v1/accounts/3-ab"))->page->body, HasSubstr("is not an account"));
  balancer_.answer = Refused{Unavailable{"starting"}};
  EXPECT_EQ(ask(get("/v1/accounts/3/0/17" + check))->status(), 503U);
}

TEST_F(GatewayTest, the_description_names_every_route_and_refers_to_nothing_that_is_not_there) {
  const codec::Json description = ask(get("/v1/openapi.json"))->json();
  for (const ApiRoute& route : routes()) EXPECT_TRUE(description["paths"].contains(route.endpoint.path));
  EXPECT_TRUE(description["paths"].contains(events_endpoint().path));
  const std::string text = description.dump();
  const std::string location = "#/components/schemas/";
  std::size_t references = 0;
  for (std::size_t at = text.find(location); at != std::string::npos; at = text.find(location, at + 1), ++references) {
    const std::size_t from = at + location.size();
    EXPECT_TRUE(description["components"]["schemas"].contains(text.substr(from, text.find('"', from) - from)));
  }
  EXPECT_GT(references, 50U);
}

}  // namespace
}  // namespace zef::gateway
