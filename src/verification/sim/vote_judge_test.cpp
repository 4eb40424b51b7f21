// The oracle for rules P3 to P5, with a planted violation of each condition.
#include "sim/vote_judge.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "protocol/testing/test_attempt.h"

namespace zef::sim {
namespace {

using namespace protocol;
using protocol::testing::TestAttempt;

struct JudgedVotes : ::testing::Test {
  protocol::testing::TestNetwork net;
  protocol::testing::Chain alice{net, 0};
  zef::testing::ManualExecutor clock;
  Journal journal{clock, false};
  VoteJudge judge{net.network(), journal};
  const Request x = alice.peek(protocol::testing::pay(net.uid(1), 10));
  const Request y = alice.peek(protocol::testing::pay(net.uid(2), 10));

  [[nodiscard]] TestAttempt at(const Request& request, std::uint32_t round) const {
    return {net, request, alice.key(), round};
  }
  void prepare(const TestAttempt& attempt, codec::Rare<RoundCertificate> carried = {},
               const EpochEntry* entry = nullptr) {
    judge.prepare_vote(0, {attempt.order, std::move(carried)},
                       {Prepare{}, entry != nullptr ? entry->epoch : first_epoch, attempt.order.attempt}, entry);
  }
  void lock(const Release& release) { judge.release_vote(0, release, first_epoch, false); }
  [[nodiscard]] std::string violated() const {
    return journal.violations().empty() ? "" : journal.violations().front().invariant;
  }
};

TEST_F(JudgedVotes, sees_two_attempts_in_a_round_unless_one_has_its_certificate) {
  prepare(at(x, 0));
  prepare(at(y, 0), at(y, 0).certificate());
  prepare(at(y, 1));
  EXPECT_EQ(violated(), "");
  prepare(at(x, 1));
  EXPECT_EQ(violated(), "P3");
}

TEST_F(JudgedVotes, sees_a_prepare_vote_against_a_lock) {
  lock(at(x, 1).release());
  prepare(at(y, 3), at(y, 2).certificate());
  EXPECT_EQ(violated(), "");
  prepare(at(y, 4), at(y, 0).certificate());
  EXPECT_EQ(violated(), "P3");
}

TEST_F(JudgedVotes, sees_a_lock_on_an_overtaken_prepare_certificate) {
  prepare(at(y, 2));
  lock(at(x, 1).release(Accept{}));
  EXPECT_EQ(violated(), "");
  lock(at(x, 1).release());
  EXPECT_EQ(violated(), "P3");
}

TEST_F(JudgedVotes, sees_a_prepare_vote_against_a_fast_vote) {
  judge.fast_vote(0, x, first_epoch);
  prepare(at(x, 1));
  prepare(at(y, 3), at(y, 2).certificate());
  EXPECT_EQ(violated(), "");
  prepare(at(y, 4));
  EXPECT_EQ(violated(), "P3");
}

TEST_F(JudgedVotes, sees_two_fast_votes) {
  judge.fast_vote(0, x, first_epoch);
  judge.fast_vote(0, y, Epoch(1));
  EXPECT_EQ(violated(), "");
  judge.fast_vote(0, y, first_epoch);
  EXPECT_EQ(violated(), "votes");
}

TEST_F(JudgedVotes, sees_a_fast_vote_beside_an_inherited_lock) {
  lock(at(x, 0).release());
  judge.fast_vote(0, y, Epoch(1));
  EXPECT_EQ(violated(), "P3");
}

TEST_F(JudgedVotes, sees_a_prepare_vote_against_a_bound) {
  const EpochEntry entry{.key = {}, .epoch = Epoch(1), .bound = {net.order(x, alice.key())}};
  prepare(at(x, 0), {}, &entry);
  prepare(at(y, 1), at(y, 0).certificate(), &entry);
  EXPECT_EQ(violated(), "");
  prepare(at(y, 2), {}, &entry);
  EXPECT_EQ(violated(), "P3");
}

TEST_F(JudgedVotes, sees_a_prepare_vote_against_an_inherited_lock) {
  const EpochEntry entry{.key = {}, .epoch = Epoch(1), .first_lock = at(x, 5).certificate().vote};
  prepare(at(x, 0), at(x, 5).certificate(), &entry);
  EXPECT_EQ(violated(), "");
  prepare(at(y, 1), at(y, 4).certificate(), &entry);
  EXPECT_EQ(violated(), "P3");
}

TEST_F(JudgedVotes, sees_a_carried_certificate_of_another_request) {
  prepare(at(y, 1), at(x, 0).certificate());
  EXPECT_EQ(violated(), "P3");
}

TEST_F(JudgedVotes, sees_a_release_without_its_secret) {
  lock({at(x, 1).order, {}, at(x, 1).certificate()});
  EXPECT_EQ(violated(), "P4");
}

TEST_F(JudgedVotes, sees_a_release_without_a_quorum) {
  Release release = at(x, 1).release();
  release.certificate.votes.back() = release.certificate.votes.front();
  lock(release);
  EXPECT_EQ(violated(), "P4");
}

TEST_F(JudgedVotes, sees_a_final_vote_without_the_accept_step) {
  judge.release_vote(0, at(x, 0).release(), first_epoch, true);
  judge.release_vote(0, at(x, 1).release(Accept{}), first_epoch, true);
  EXPECT_EQ(violated(), "");
  judge.release_vote(0, at(x, 2).release(), first_epoch, true);
  EXPECT_EQ(violated(), "P4");
}

}  // namespace
}  // namespace zef::sim
