// What verification requires of attempts and releases (P1, P4). shard/attempts_test.cpp tests the votes.
#include <gtest/gtest.h>

#include "protocol/testing/test_attempt.h"
#include "protocol/testing/test_group.h"

namespace zef::protocol {
namespace {

using namespace testing;

struct Attempts : ::testing::Test {
  TestNetwork net;
  Chain alice{net, 0};
  Request request = alice.peek(pay(net.uid(1), 5));
  TestAttempt attempt{net, request, alice.key(), 1};
  TestAttempt rival{net, alice.peek(pay(net.uid(2), 5)), alice.key(), 1, 1};

  template <class Why>
  [[nodiscard]] bool is_refused(auto message) const {
    const auto result = verify(net, std::move(message));
    return !result && std::holds_alternative<Why>(result.error());
  }
};

TEST_F(Attempts, neither_an_attempt_nor_a_fast_order_passes_as_the_other) {
  EXPECT_TRUE(verify(net, SubmitAttempt{attempt.order, {}}));
  EXPECT_TRUE(
      is_refused<InvalidSignature>(SubmitAttempt{{net.order(request, alice.key()), attempt.order.attempt}, {}}));
  EXPECT_FALSE(verify_alone(net, attempt.order.order, &VerificationBatch::take_order));
}

TEST_F(Attempts, the_signature_covers_the_round_and_the_request) {
  RoundOrder later = attempt.order;
  later.attempt.round = Round(2);
  EXPECT_TRUE(is_refused<InvalidSignature>(SubmitAttempt{later, {}}));
  Release other = attempt.release();
  other.order.order.request = rival.order.order.request;
  EXPECT_TRUE(is_refused<InvalidSignature>(SubmitAttempt{other.order, {}}));
  EXPECT_TRUE(is_refused<InvalidSignature>(other));
}

TEST_F(Attempts, a_group_approves_the_attempt_and_not_the_request) {
  const TestGroup board(net, 2, 3);
  const Attempt& round = attempt.order.attempt;
  const RoundOrder approved{board.order(request, hash_of(net.id(), round), {0, 2}), round};
  EXPECT_TRUE(verify(net, SubmitAttempt{approved, {}}));
  EXPECT_TRUE(verify(net, Release{approved, attempt.secret, attempt.certificate()}));
  EXPECT_FALSE(verify_alone(net, approved.order, &VerificationBatch::take_order));
  EXPECT_TRUE(is_refused<InvalidSignature>(SubmitAttempt{{board.order(request), round}, {}}));
}

TEST_F(Attempts, a_carried_certificate_must_be_valid_and_for_the_same_request) {
  const TestAttempt earlier(net, request, alice.key(), 0, 2);
  EXPECT_EQ(verify(net, SubmitAttempt{attempt.order, earlier.certificate()})->carried(), earlier.certificate().vote);
  EXPECT_TRUE(is_refused<InvalidCertificate>(SubmitAttempt{attempt.order, rival.certificate()}));
  RoundCertificate short_of_quorum = earlier.certificate();
  short_of_quorum.votes.pop_back();
  EXPECT_TRUE(is_refused<InvalidCertificate>(SubmitAttempt{attempt.order, short_of_quorum}));
  RoundCertificate promoted = earlier.certificate();
  promoted.vote.attempt.round = Round(1);
  EXPECT_TRUE(is_refused<InvalidCertificate>(SubmitAttempt{attempt.order, promoted}));
}

TEST_F(Attempts, a_certificate_without_the_secret_is_no_release) {
  EXPECT_TRUE(verify(net, attempt.release()));
  EXPECT_TRUE(is_refused<InvalidSignature>(Release{attempt.order, rival.secret, attempt.certificate()}));
}

TEST_F(Attempts, a_release_needs_the_certificate_of_its_own_attempt) {
  const TestAttempt by_copy(net, request, alice.key(), 1, 3);
  EXPECT_TRUE(is_refused<InvalidCertificate>(Release{attempt.order, attempt.secret, by_copy.certificate()}));
  Release accepted = attempt.release();
  accepted.certificate.vote.kind = Accept{};
  EXPECT_TRUE(is_refused<InvalidCertificate>(accepted));
}

}  // namespace
}  // namespace zef::protocol
