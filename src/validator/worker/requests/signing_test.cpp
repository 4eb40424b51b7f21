#include "worker/requests/signing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

#include "base/testing/manual_executor.h"
#include "ledger/external_key.h"
#include "protocol/testing/agreement.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::TestNetwork;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Signs when the test says so.
class PatientSigner final : public ledger::ExternalKey {
 public:
  explicit PatientSigner(const crypto::SigningKey& key) : key_(key) {}
  [[nodiscard]] const crypto::PublicKey& public_key() const override { return key_.public_key(); }
  void request(ByteView message, Signed then) const override { asked_.push_back({to_bytes(message), std::move(then)}); }
  [[nodiscard]] Task<Result<void>> check() const override { co_return Result<void>{}; }
  [[nodiscard]] ledger::SigningPace pace() const override { return limits; }
  [[nodiscard]] std::uint64_t billed() const override { return 0; }

  ledger::SigningPace limits;
  [[nodiscard]] std::size_t asked() const { return asked_.size(); }
  void sign() { answer(key_.sign(asked_.front().message)); }
  void fail() { answer(zef::fail(ErrorKind::unavailable, "away")); }

 private:
  struct Call {
    Bytes message;
    Signed then;
  };
  void answer(const Result<crypto::Signature>& signature) {
    Call call = std::move(asked_.front());
    asked_.pop_front();
    call.then(signature);
  }
  const crypto::SigningKey& key_;
  mutable std::deque<Call> asked_;
};

struct SigningTest : ::testing::Test {
  zef::testing::ManualExecutor executor;
  TestNetwork net;
  PatientSigner signer{net.validator_key(0)};
  ShardTable shards;
  ReleaseQueue releases;
  StageClock stages;
  int late = 0;
  Signing signing{{executor, net.network(), ValidatorIndex(0), signer, shards, releases, stages, [this] { ++late; }}};

  void turn(std::initializer_list<std::uint64_t> callers, ledger::RecordNumber after) {
    for (const std::uint64_t caller : callers) {
      AccountState state;
      state.account = net.uid(0);
      state.nonce.bytes.fill(static_cast<std::uint8_t>(caller));
      signing.add({{}, caller}, ShardId(0), state);
    }
    signing.end_tick(after);
  }
  // The callers who are answered now: with a valid signature; or, as 100 more, with a refusal.
  std::vector<std::uint64_t> released(ledger::RecordNumber confirmed) {
    std::vector<std::uint64_t> callers;
    releases.release(confirmed, [&](const Release& release) {
      const auto& answer = std::get<ClientAnswer>(release);
      const auto decoded = codec::decode<Answer>(answer.body);
      ASSERT_TRUE(decoded);
      if (const auto* state = std::get_if<SignedAccountState>(&*decoded)) {
        RootCaches caches = protocol::testing::test_caches();
        EXPECT_EQ(state->state.nonce.bytes[0], answer.caller.request_id);
        EXPECT_TRUE(
            verify_signed(net.network(), caches.validators, signer.public_key(), state->state, state->signature));
        callers.push_back(answer.caller.request_id);
      } else {
        EXPECT_TRUE(std::holds_alternative<Unavailable>(std::get<Refused>(*decoded).why));
        callers.push_back(100 + answer.caller.request_id);
      }
    });
    return callers;
  }
};

TEST_F(SigningTest, answers_wait_for_the_log_and_for_the_signature_whichever_comes_last) {
  turn({1, 2}, 5);
  EXPECT_EQ(releases.size(), 2U);
  EXPECT_THAT(released(5), IsEmpty()) << "durable, not signed";
  signer.sign();
  EXPECT_EQ(late, 1);
  EXPECT_THAT(released(5), ElementsAre(1, 2));

  turn({3}, 7);
  signer.sign();
  EXPECT_THAT(released(6), IsEmpty()) << "signed, not durable";
  EXPECT_EQ(releases.size(), 1U);
  EXPECT_THAT(released(7), ElementsAre(3));
  EXPECT_EQ(releases.size(), 0U);
}

TEST_F(SigningTest, turns_that_end_while_a_signature_is_under_way_share_the_next_one) {
  turn({1}, 1);
  turn({2}, 2);
  turn({3, 4}, 3);
  EXPECT_EQ(signer.asked(), 1U);
  signer.sign();
  EXPECT_THAT(released(3), ElementsAre(1));
  EXPECT_EQ(signer.asked(), 1U) << "one for the other two turns";
  signer.sign();
  EXPECT_THAT(released(3), ElementsAre(2, 3, 4));
  EXPECT_EQ(signer.asked(), 0U);
}

TEST_F(SigningTest, no_answer_reveals_a_signature_before_all_that_it_covers_is_durable) {
  turn({1}, 1);
  turn({2}, 2);
  turn({3}, 3);
  signer.sign();
  EXPECT_THAT(released(2), ElementsAre(1));
  signer.sign();
  EXPECT_THAT(released(2), IsEmpty()) << "the signature of 2 is also that of 3";
  EXPECT_THAT(released(3), ElementsAre(2, 3));
  EXPECT_EQ(releases.size(), 0U);
}

TEST_F(SigningTest, what_needs_no_signature_does_not_wait_for_one) {
  turn({1}, 1);
  releases.push(1, ClientAnswer{{{}, 2}, codec::encode(Answer(Refused{Unavailable{""}}))});
  EXPECT_THAT(released(1), ElementsAre(102));
  signer.sign();
  EXPECT_THAT(released(1), ElementsAre(1));
}

TEST_F(SigningTest, who_cannot_get_a_signature_is_told_to_come_back) {
  turn({1}, 1);
  turn({2}, 1);
  signer.fail();
  signer.sign();
  EXPECT_THAT(released(0), IsEmpty()) << "not even that leaves early";
  EXPECT_THAT(released(1), ElementsAre(101, 2));
}

TEST_F(SigningTest, has_no_more_than_one_signature_asked_for_in_a_period) {
  Signing dear({executor, net.network(), ValidatorIndex(0), signer, shards, releases, stages, [this] { ++late; },
                std::chrono::milliseconds(5)});
  const auto turn_of = [&](std::uint64_t caller) {
    AccountState state;
    state.nonce.bytes.fill(static_cast<std::uint8_t>(caller));
    dear.add({{}, caller}, ShardId(0), state);
    dear.end_tick(1);
  };
  turn_of(1);
  signer.sign();
  turn_of(2);
  turn_of(3);
  executor.advance(std::chrono::milliseconds(4));
  EXPECT_EQ(signer.asked(), 0U);
  executor.advance(std::chrono::milliseconds(1));
  EXPECT_EQ(signer.asked(), 1U);
  signer.sign();
  EXPECT_THAT(released(1), ElementsAre(1, 2, 3));
}

TEST_F(SigningTest, a_signature_that_comes_after_the_worker_has_gone_is_dropped) {
  {
    Signing gone({executor, net.network(), ValidatorIndex(0), signer, shards, releases, stages, [this] { ++late; }});
    gone.add({{}, 1}, ShardId(0), AccountState{});
    gone.end_tick(1);
  }
  signer.sign();
  EXPECT_EQ(late, 0);
  EXPECT_THAT(released(1), IsEmpty());
}

struct FreeQueries : SigningTest {
  FreeQueries() {
    signer.limits.free_period = std::chrono::seconds(1);
    for (int i = 0; i < Signing::free_burst; ++i) {
      turn({1}, 0);
      EXPECT_EQ(signer.asked(), 1U);
      if (signer.asked() == 1) signer.sign();
    }
    EXPECT_EQ(released(0).size(), std::size_t{Signing::free_burst});
  }
};

TEST_F(FreeQueries, get_one_signature_in_a_period_once_the_burst_is_spent) {
  int signatures = 0;
  for (int i = 0; i < 1000; ++i) {
    turn({1}, 0);
    executor.advance(std::chrono::milliseconds(10));
    for (; signer.asked() > 0; ++signatures) signer.sign();
  }
  EXPECT_EQ(signatures, 10);
  EXPECT_EQ(released(0).size(), 1000U);
}

TEST_F(FreeQueries, delay_no_vote_and_share_its_signature) {
  turn({1}, 0);
  EXPECT_EQ(signer.asked(), 0U);
  turn({2}, 1);
  ASSERT_EQ(signer.asked(), 1U);
  signer.sign();
  EXPECT_THAT(released(1), ElementsAre(1, 2));
  turn({3}, 1);
  EXPECT_EQ(signer.asked(), 0U);
}

TEST_F(FreeQueries, are_refused_only_beyond_one_batch) {
  for (std::size_t i = 0; i < 65'536U + 10; ++i) turn({1}, 0);
  std::size_t overloaded = 0;
  releases.release(0, [&](const Release& release) {
    const auto answer = codec::decode<Answer>(std::get<ClientAnswer>(release).body);
    EXPECT_EQ(std::get<Overloaded>(std::get<Refused>(*answer).why).retry_after_ms, 1000U);
    ++overloaded;
  });
  EXPECT_EQ(overloaded, 10U);
  EXPECT_EQ(releases.size(), 65'536U);
}

}  // namespace
}  // namespace zef::worker
