// What a whole worker saves by batching and by remembering its own signatures, and that neither weakens a check.
#include <gtest/gtest.h>

#include <set>

#include "store/faulty_store.h"
#include "worker/testing/test_validator.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::pay;

struct BatchingTest : ::testing::Test {
  BatchingTest() {
    validator.wrap_stores([this](std::unique_ptr<store::ObjectStore> inner) {
      auto made = std::make_unique<store::FaultyStore>(std::move(inner), validator.executor(), rng);
      faulty = made.get();
      return made;
    });
    worker = &validator.start("w0");
    client.emplace(validator.executor(), *transport, worker->client_address());
  }
  RequestOrder order_of(std::uint64_t account) { return Chain(net, account).order(pay(net.uid(0), 10)); }
  // Its vote arrives in `votes`.
  void submit(std::uint64_t account) {
    client->call(codec::encode(Query(SubmitOrder{order_of(account)})), std::chrono::minutes(1),
                 [this](const Result<Bytes>& response) {
                   votes.push_back(std::get<Voted>(decode_answer<Answer>(response).value()).vote);
                 });
    validator.executor().run();
  }
  // A certificate of validators 0 and 1, and of this one, which is 3.
  Proof proof_with(const Request& request, const BatchSignature& own) {
    Proof proof = net.proof(request, {0, 1, 3});
    proof.certificate.votes.back().second = own;
    return proof;
  }
  [[nodiscard]] std::uint64_t verified() const { return worker->metrics().ticks.signatures_verified; }

  protocol::testing::TestNetwork net;
  zef::testing::SeededRng rng{1};
  testing::TestValidator validator{net, {"w0"}};
  std::unique_ptr<net::Transport> transport = validator.transport().transport();
  std::optional<net::RpcClient> client;
  store::FaultyStore* faulty = nullptr;
  Worker* worker = nullptr;
  std::vector<Vote> votes;
};

TEST_F(BatchingTest, a_worker_does_not_verify_its_own_vote) {
  submit(1);
  ASSERT_EQ(votes.size(), 1U);
  EXPECT_EQ(verified(), 1U);
  const Answer answer = validator.ask(SubmitProof{proof_with(order_of(1).request, votes[0].signature)});
  EXPECT_TRUE(std::holds_alternative<SignedAccountState>(answer));
  EXPECT_EQ(verified(), 3U);
}

TEST_F(BatchingTest, its_own_vote_counts_only_for_what_it_signed) {
  submit(1);
  ASSERT_EQ(votes.size(), 1U);
  BatchSignature damaged = votes[0].signature;
  damaged.signature.bytes[40] ^= 1;
  const Request other = Chain(net, 1).next(pay(net.uid(2), 99));
  for (const Proof& proof : {proof_with(order_of(1).request, damaged), proof_with(other, votes[0].signature)}) {
    const Answer answer = validator.ask(SubmitProof{proof});
    ASSERT_TRUE(std::holds_alternative<Refused>(answer));
    EXPECT_EQ(std::get<Refused>(answer).why, Refusal(InvalidCertificate{"the signature of validator 3 is not valid"}));
  }
  EXPECT_EQ(worker->totals().executed, 0U);
}

TEST_F(BatchingTest, ticks_that_share_a_slot_share_a_signature_and_wait_only_for_the_slot_and_its_watermark) {
  constexpr Duration write = std::chrono::milliseconds(10);
  faulty->set_plan({.delay_min = write, .delay_max = write});
  for (std::uint64_t account = 1; account <= 4; ++account) submit(account);
  validator.executor().advance(write);
  EXPECT_TRUE(votes.empty());
  validator.executor().advance(write);
  EXPECT_EQ(votes.size(), 1U);
  validator.executor().advance(write);
  ASSERT_EQ(votes.size(), 4U);
  RootCaches caches = protocol::testing::test_caches();
  std::set<Signature> signatures;
  for (const Vote& vote : votes) {
    EXPECT_TRUE(verify_vote(net.network(), caches, vote));
    signatures.insert(vote.signature.signature);
  }
  EXPECT_EQ(signatures.size(), 2U);
}

}  // namespace
}  // namespace zef::worker
