#include "protocol/log_facts.h"

#include <gtest/gtest.h>

#include <map>

#include "protocol/signing.h"
#include "protocol/testing/fixture.h"

namespace zef::protocol {
namespace {

using namespace testing;

std::map<std::string, std::string> named(const LogFacts& facts) {
  std::map<std::string, std::string> out;
  for (const log::Field& fact : facts) out[std::string(fact.name())] = fact.value();
  return out;
}

struct LogFactsTest : ::testing::Test {
  TestNetwork net;
  Chain chain{net, 3};

  [[nodiscard]] auto of(const Query& query) const { return named(facts_of_query(&net.id(), codec::encode(query))); }
};

TEST_F(LogFactsTest, an_order_its_vote_its_certificate_and_the_execution_have_one_id) {
  const Request request = chain.next(pay(net.uid(1), 10));
  const std::string id = hash_of(net.id(), request).hex().substr(0, 16);
  const auto order = of(SubmitOrder{net.order(request, chain.key())});
  EXPECT_EQ(order.at("query"), "SubmitOrder");
  EXPECT_EQ(order.at("account"), "3");
  EXPECT_EQ(order.at("sequence_number"), "0");
  EXPECT_EQ(order.at("request"), id);
  EXPECT_EQ(named(facts_of_answer(net.id(), Voted{net.vote(Value{Confirm{request}}, 0)})).at("request"), id);
  const auto proof = of(SubmitProof{net.proof(request)});
  EXPECT_EQ(proof.at("query"), "SubmitProof");
  EXPECT_EQ(proof.at("request"), id);

  SignedAccountState executed;
  executed.state.account = request.account;
  executed.state.next = SequenceNumber(1);
  executed.state.head = hash_of(net.id(), request);
  const auto state = named(facts_of_answer(net.id(), executed));
  EXPECT_EQ(state.at("request"), id);
  EXPECT_EQ(state.at("sequence_number"), "0");
  executed.state.nonce.bytes[0] = 1;
  EXPECT_FALSE(named(facts_of_answer(net.id(), executed)).contains("request")) << "a question is no request";
}

TEST_F(LogFactsTest, a_chain_is_known_by_its_last_request) {
  const std::vector requests = {chain.next(pay(net.uid(1), 1)), chain.next(pay(net.uid(1), 2))};
  const auto facts = of(SubmitProof{net.chain_proof(requests)});
  EXPECT_EQ(facts.at("request"), log_id(hash_of(net.id(), requests[1])));
  EXPECT_EQ(facts.at("sequence_number"), "1");
}

TEST_F(LogFactsTest, other_messages_have_the_id_of_their_bytes) {
  const Query query = QueryAccount{net.uid(5), {}};
  EXPECT_EQ(of(query).at("account"), "5");
  EXPECT_EQ(of(query).at("request"), log_id(crypto::sha256(codec::encode(query))));
  const auto junk = named(facts_of_query(&net.id(), to_bytes("junk")));
  EXPECT_EQ(junk.at("query"), "Malformed");
  EXPECT_EQ(junk.at("request"), log_id(crypto::sha256(to_bytes("junk"))));
}

TEST_F(LogFactsTest, without_the_network_a_request_has_no_id) {
  const Query query = SubmitOrder{chain.order(pay(net.uid(1), 10))};
  const auto facts = named(facts_of_query(nullptr, codec::encode(query)));
  EXPECT_EQ(facts.at("account"), "3");
  EXPECT_FALSE(facts.contains("request"));
}

}  // namespace
}  // namespace zef::protocol
