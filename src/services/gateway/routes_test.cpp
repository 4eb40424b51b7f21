#include "gateway/routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "codec/json_text.h"
#include "protocol/testing/test_group.h"
#include "rest/testing/recorded.h"

namespace zef::gateway {
namespace {

using namespace protocol;
using codec::Json;
using protocol::testing::Chain;
using protocol::testing::pay;
using protocol::testing::TestNetwork;
using rest::testing::get;
using rest::testing::post;
using ::testing::HasSubstr;

const std::string bcs = "application/octet-stream";

// Through a router, as in the gateway.
std::expected<RoutedQuery, Problem> understand(const net::HttpRequest& request) {
  std::optional<std::expected<RoutedQuery, Problem>> result;
  rest::Router router({});
  for (const ApiRoute& route : routes())
    router.add(route.endpoint, [&](const rest::Request& it, rest::Reply) { result = gateway::understand(route, it); });
  const auto recorded = rest::testing::dispatch(router, request);
  if (result) return std::move(*result);
  return std::unexpected(Problem{.status = recorded->status(),
                                 .kind = {},
                                 .detail = recorded->json()["detail"],
                                 .allow = recorded->header("Allow")});
}

template <class T>
T asked(const net::HttpRequest& request) {
  const auto query = understand(request);
  EXPECT_TRUE(query) << request.target << ": " << query.error().detail;
  return query ? std::get<T>(query->query) : T();
}
Problem refused(const net::HttpRequest& request) {
  const auto query = understand(request);
  EXPECT_FALSE(query) << request.target;
  return query ? Problem() : query.error();
}
RoutedQuery query_of(const net::HttpRequest& request) {
  auto query = understand(request);
  EXPECT_TRUE(query);
  return std::move(*query);
}
std::string header(const net::Page& page, std::string_view name) {
  for (const auto& [key, value] : page.headers)
    if (key == name) return value;
  return {};
}

TEST(GatewayRoutes, accounts_stand_in_the_path_as_people_and_programs_write_them) {
  const Uid account = Uid::parse("3/0/17").value();
  EXPECT_EQ(asked<QueryAccount>(get("/v1/accounts/3/0/17")).account, account);
  EXPECT_EQ(asked<QueryAccount>(get("/v1/accounts/3%2F0%2f17")).account, account);
  EXPECT_EQ(asked<QueryAccount>(get("/v1/accounts/3?nonce=000102030405060708090a0b0c0d0e0f")).nonce.bytes[15], 15);
  EXPECT_EQ(asked<QueryExecuted>(get("/v1/accounts/3/0/17/history")).account, account);
  const auto page = asked<QueryReceived>(get("/v1/accounts/3/credits?limit=7&from=18446744073"));
  EXPECT_EQ(page.from, 18446744073U);
  EXPECT_EQ(page.limit, 7U);
  EXPECT_EQ(asked<QueryInstance>(get("/v1/instances/5/0")).instance, Uid::parse("5/0").value());
  static_cast<void>(asked<QueryNetwork>(get("/v1/network")));
}

TEST(GatewayRoutes, what_is_wrong_is_named) {
  EXPECT_EQ(refused(get("/v1/accounts/x")).status, 400U);
  EXPECT_THAT(refused(get("/v1/accounts/3/credits?from=-1")).detail, HasSubstr("from is '-1'"));
  EXPECT_THAT(refused(get("/v1/accounts/3/credits?form=1")).detail, HasSubstr("'form'"));
  EXPECT_THAT(refused(get("/v1/accounts/3/credits?from=99999999999999999999")).detail, HasSubstr("whole number"));
  EXPECT_EQ(refused(get("/v1/accounts/3%")).status, 400U);
  EXPECT_EQ(refused(get("/v2")).status, 404U);
  const Problem method = refused(get("/v1/orders"));
  EXPECT_EQ(method.status, 405U);
  EXPECT_EQ(method.allow, "POST");
  EXPECT_EQ(refused(post("/v1/orders", "a=b", "application/x-www-form-urlencoded")).status, 415U);
  EXPECT_EQ(refused(post("/v1/orders", "{}", "application/json; charset=latin1")).status, 415U);
  EXPECT_THAT(refused(post("/v1/orders", "{}")).detail, HasSubstr("'request' is missing"));
  EXPECT_THAT(refused(post("/v1/orders", "")).detail, HasSubstr("the input is empty"));
  EXPECT_THAT(refused(post("/v1/proofs", "abc", bcs)).detail, HasSubstr("BCS(Proof)"));
}

TEST(GatewayRoutes, attempts_and_releases_have_routes) {
  const TestNetwork net;
  const RoundOrder order{Chain(net, 0).order(pay(net.uid(1), 10)),
                         {.round = Round(3), .request = {}, .commitment = {}}};
  const RoundCertificate certificate{{Prepare{}, first_epoch, order.attempt},
                                     net.proof(order.order.request).certificate.votes};
  const auto attempt =
      asked<SubmitAttempt>(post("/v1/attempts", codec::to_json(SubmitAttempt{order, certificate}).dump()));
  EXPECT_EQ(attempt.order, order);
  EXPECT_EQ(*attempt.carried, certificate);
  const Release release{order, {}, certificate};
  EXPECT_EQ(asked<SubmitRelease>(post("/v1/releases", codec::to_json(release).dump())).release, release);
}

TEST(GatewayRoutes, orders_and_proofs_mean_the_same_as_json_and_as_bytes) {
  const TestNetwork net;
  Chain alice(net, 0);
  const RequestOrder order = alice.order(pay(net.uid(1), 10));
  const Proof proof = net.proof(order.request);
  const auto text = [](const auto& value) { return codec::to_json(value).dump(); };
  const auto bytes = [](const auto& value) { return std::string(as_text(codec::encode(value))); };
  EXPECT_EQ(asked<SubmitOrder>(post("/v1/orders", text(order))).order, order);
  EXPECT_EQ(asked<SubmitOrder>(post("/v1/orders", "\xef\xbb\xbf" + text(order))).order, order);  // as editors save it
  EXPECT_EQ(asked<SubmitOrder>(post("/v1/orders", bytes(order), bcs)).order, order);
  EXPECT_EQ(asked<SubmitProof>(post("/v1/proofs", text(proof))).proof, proof);
  EXPECT_EQ(asked<SubmitProof>(post("/v1/proofs", bytes(proof), bcs)).proof, proof);
  EXPECT_EQ(asked<SubmitProof>(post("/v1/queries", bytes(Query(SubmitProof{proof})), bcs)).proof, proof);
}

TEST(GatewayRoutes, answers_are_written_as_the_types_are) {
  const TestNetwork net;
  Chain alice(net, 0);
  const Proof proof = alice.proof(pay(net.uid(1), 10));
  SignedAccountState state;
  state.state.balance = -5;
  state.state.owner = alice.key().public_key();
  for (const Answer& answer :
       {Answer(state),
        Answer(ExecutedPage{{proof, alice.proof(protocol::testing::close_account())}, SequenceNumber(7)}),
        Answer(NetworkInfo{net.id(), ValidatorIndex(3), "a \"quoted\"\n\x01 text"}), Answer(Totals()),
        Answer(Refused{PreviousRequestPending{alice.peek(protocol::testing::open_account(net.uid(0), {}))}})}) {
    std::string text;
    codec::write_json(text, answer);
    EXPECT_EQ(text, codec::to_json(answer).dump());
  }
}

TEST(GatewayRoutes, answers_are_json_or_the_validators_own_bytes) {
  const TestNetwork net;
  SignedAccountState state;
  state.state.account = net.uid(3);
  state.state.balance = 5;
  const Bytes answer = codec::encode(Answer(state));
  net::HttpRequest request = get("/v1/accounts/3");
  const net::Page page = page_of(query_of(request), answer);
  EXPECT_EQ(Json::parse(page.body)["state"]["balance"], "5");
  request.headers["accept"] = bcs;
  EXPECT_EQ(page_of(query_of(request), answer).body, as_text(answer));

  state.state.nonce.bytes[0] = 1;  // says the same in another answer
  request.headers["if-none-match"] = header(page, "ETag");
  EXPECT_EQ(page_of(query_of(request), codec::encode(Answer(state))).status, 304U);
  std::vector<SignedAccountState> changed(6, state);
  changed[0].state.balance = 6;
  changed[1].state.next = SequenceNumber(1);
  changed[2].state.received = 1;
  changed[3].state.closed = true;
  changed[4].state.owner = PublicKey();
  changed[5].state.pending = Hash();
  for (const SignedAccountState& it : changed)
    EXPECT_EQ(page_of(query_of(request), codec::encode(Answer(it))).status, 200U);
}

TEST(GatewayRoutes, pages_link_to_the_next_one) {
  const RoutedQuery query = query_of(get("/v1/accounts/3/credits?from=5&limit=1"));
  ReceivedPage page{.credits = {{}}, .next = 6, .total = 7};
  EXPECT_EQ(header(page_of(query, codec::encode(Answer(page))), "Link"),
            "</v1/accounts/3/credits?from=6&limit=1>; rel=\"next\"");
  page.total = 6;
  EXPECT_EQ(header(page_of(query, codec::encode(Answer(page))), "Link"), "");
}

TEST(GatewayRoutes, the_accounts_of_a_key_are_paged_by_the_last_entry) {
  const std::string path = "/v1/owners/" + std::string(64, 'a') + "/accounts";
  const OwnedAccount last{Uid({3, 0, 17}), 12};
  const Bytes answer = codec::encode(Answer(OwnedPages{{OwnedPage{{last}, true}}, shard_count}));
  EXPECT_EQ(header(page_of(query_of(get(path)), answer), "Link"), "<" + path + "?after=12:3/0/17>; rel=\"next\"");
  const OwnerCursor cursor = asked<QueryOwned>(get(path + "?after=12:3/0/17")).owners.at(0);
  EXPECT_EQ(cursor.owner.hex(), std::string(64, 'a'));
  EXPECT_EQ(cursor.after, last);
  for (const char* after : {"", "12", "12:", ":3", "256:3", "-1:3", "12:3/"})
    EXPECT_THAT(refused(get(path + "?after=" + after)).detail, HasSubstr("like 12:3/0/17")) << after;
  EXPECT_THAT(refused(get("/v1/owners/3/accounts")).detail, HasSubstr("64 hexadecimal digits"));
}

TEST(GatewayRoutes, refusals_are_problems_with_all_that_a_client_needs) {
  const RoutedQuery query = query_of(get("/v1/accounts/3"));
  const net::Page page = page_of(query, codec::encode(Answer(Refused{Overloaded{1500}})));
  EXPECT_EQ(page.status, 503U);
  EXPECT_EQ(header(page, "Retry-After"), "2");
  const Json problem = Json::parse(page.body);
  EXPECT_EQ(problem["type"], "urn:zefchain:problem:Overloaded");
  EXPECT_EQ(problem["refusal"]["Overloaded"]["retry_after_ms"], 1500);
  const std::string evil = "\x1b[31m<b>\xff";  // stays text
  const net::Page other = page_of(query, codec::encode(Answer(Refused{Malformed{evil}})));
  EXPECT_EQ(other.status, 400U);
  EXPECT_FALSE(Json::parse(other.body).is_discarded());
}

TEST(GroupRoutes, take_a_group_order_and_return_it_to_a_member) {
  const TestNetwork net;
  const protocol::testing::TestGroup board(net, 2, 3);
  const RequestOrder order = board.order(Chain(net, 0).peek(pay(net.uid(1), 1)));
  const Json json = codec::to_json(order);
  EXPECT_EQ(asked<SubmitOrder>(post("/v1/orders", json.dump())).order, order);
  Json without_approvals = json;
  without_approvals["approved"]["approvals"] = Json::array();
  EXPECT_THAT(refused(post("/v1/orders", without_approvals.dump())).detail, HasSubstr("'approvals' of 'approved'"));

  const AskPending query = board.ask(net.uid(0), SequenceNumber(0), 2);
  const RoutedQuery request = query_of(post("/v1/pending", codec::to_json(query).dump()));
  EXPECT_EQ(codec::encode(request.query), codec::encode(Query(query)));
  EXPECT_EQ(Json::parse(page_of(request, codec::encode(Answer(PendingOrder{order}))).body)["order"], json);
}

}  // namespace
}  // namespace zef::gateway
