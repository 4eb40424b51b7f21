// Drafts and their review.
#include "reconfig/changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <fstream>

#include "base/testing/temp_directory.h"
#include "costs/fee_plan.h"
#include "protocol/testing/fixture.h"
#include "reconfig/readiness.h"
#include "reconfig/review.h"

namespace zef::reconfig {
namespace {

using namespace protocol;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr FeeSchedule usual_fees{100, 1, 50, 500, 100};

TEST(ScaledFees, change_a_payment_by_the_percentage_to_the_nearest_unit) {
  for (const FeeSchedule& fees : {usual_fees, FeeSchedule{0, 1, 0, 0, 0}, FeeSchedule{0, 3, 1, 7, 1},
                                  FeeSchedule{7, 0, 0, 0, 0}, FeeSchedule{}}) {
    for (const double percent : {-90.0, -60.0, -50.0, -10.0, -1.0, 0.1, 2.0, 10.0, 50.0, 60.0, 100.0, 10'000.0}) {
      const double exact = costs::fee_of(fees, tagged_payment) * (1 + percent / 100);
      EXPECT_NEAR(costs::fee_of(scaled_fees(fees, percent), tagged_payment), exact, 0.501) << percent;
    }
  }
  EXPECT_EQ(scaled_fees(usual_fees, 10), (FeeSchedule{121, 1, 55, 550, 110}));
  EXPECT_EQ(scaled_fees(usual_fees, 100), (FeeSchedule{200, 2, 100, 1000, 200}));
  EXPECT_EQ(scaled_fees(usual_fees, -10).per_byte, 1U);
  EXPECT_EQ(scaled_fees(usual_fees, 0.01), usual_fees);
  EXPECT_EQ(scaled_fees({1, 0, 0, 0, 0}, -99).base, 1U) << "payments never become free";
}

struct Drafts : ::testing::Test {
  zef::testing::TempDirectory directory;
  protocol::testing::TestNetwork net;
  NewEpoch now = same_again(net.network(), {"a:1", "b:1", "c:1", "d:1"});
  NewEpoch next;
  crypto::SigningKey key = protocol::testing::test_key(77);
  ValidatorDescriptor descriptor{.name = "delta",
                                 .address = "delta.example:7000",
                                 .public_key = key.public_key(),
                                 .reward_key = protocol::testing::test_key(78).public_key()};

  Drafts() { now.fees = usual_fees; }
  [[nodiscard]] std::string name(std::size_t index) const { return now.seats[index].validator.name; }
  std::string described() {
    descriptor.signature = key.sign(signed_bytes_of(descriptor));
    const std::string path = directory / "a=b@c.json";
    std::ofstream(path) << text_of(descriptor);
    return path;
  }
  // The error, or "".
  std::string draft(const EpochChanges& changes) {
    const ReadKey hexadecimal = [](const std::string& text) -> Result<PublicKey> {
      if (const auto parsed = PublicKey::parse_hex(text)) return *parsed;
      return fail(ErrorKind::invalid_input, "no key");
    };
    next = now;
    const auto applied = reconfig::apply(changes, net.genesis(), hexadecimal, next);
    return applied ? "" : applied.error().message;
  }
};

TEST_F(Drafts, show_what_a_payment_will_cost) {
  ASSERT_EQ(draft({.fees_by = 10}), "");
  EXPECT_THAT(differences(now, next), Contains("a payment costs its sender 1162 instead of 1058 (+9.8 %)"));
  ASSERT_EQ(draft({.add = {"e=" + key.public_key().hex() + "@e:1"}, .reward = {"e=0"}}), "");
  EXPECT_THAT(differences(now, next), ElementsAre(HasSubstr("e joins"), HasSubstr("(+25.0 %)")));
  next.seats.back().validator.weight = 9;
  EXPECT_THAT(differences(now, next), Contains(HasSubstr("e joins with weight 9")));
  ASSERT_EQ(draft({.address = {name(0) + "=a:1"}, .fees_by = 0.01, .per_byte = 1}), "");
  EXPECT_THAT(differences(now, next), IsEmpty());
}

TEST_F(Drafts, show_that_a_smaller_committee_tolerates_no_fault) {
  ASSERT_EQ(draft({.remove = {name(3)}}), "");
  EXPECT_THAT(differences(now, next), Contains(HasSubstr("one stopped validator halts all payments")));
}

TEST_F(Drafts, take_a_newcomer_from_its_descriptor) {
  EXPECT_THAT(draft({.add = {described()}}), HasSubstr("--reward delta=ACCOUNT"));
  ASSERT_EQ(draft({.add = {described()}, .reward = {"delta=1"}}), "");
  EXPECT_EQ(next.seats.back(), (Seat{{"delta", key.public_key(), 1, Uid::genesis(1)}, "delta.example:7000"}));

  EXPECT_THAT(draft({.replace = {described()}}), HasSubstr("name the seat"));
  descriptor.reward_key = net.genesis().accounts[2].owner;
  ASSERT_EQ(draft({.replace = {name(3) + "=" + described()}}), "");
  EXPECT_EQ(next.seats[3], (Seat{{"delta", key.public_key(), 1, Uid::genesis(2)}, "delta.example:7000"}));

  descriptor.network = "another";
  EXPECT_THAT(draft({.replace = {name(3) + "=" + described()}}), HasSubstr("another"));
}

TEST_F(Drafts, name_the_flag_that_is_wrong) {
  const std::string hex = key.public_key().hex();
  EXPECT_THAT(draft({.replace = {"nobody=" + hex}}), HasSubstr("--replace: unknown validator 'nobody'"));
  EXPECT_THAT(draft({.replace = {name(0) + "=typo"}}), HasSubstr("--replace: no key"));
  EXPECT_THAT(draft({.add = {"absent.json"}}), HasSubstr("expected a descriptor file"));
  EXPECT_THAT(draft({.add = {"e=" + hex}}), HasSubstr("the address is missing"));
  EXPECT_THAT(draft({.add = {name(0) + "=" + hex + "@e:1"}}), HasSubstr("use --replace"));
  EXPECT_THAT(draft({.address = {name(0) + "=nowhere"}}), HasSubstr("--address"));
  EXPECT_THAT(draft({.fees_by = std::nan("")}), HasSubstr("--fees-by"));
}

TEST_F(Drafts, refuse_the_address_of_another_member) {
  const std::string hex = key.public_key().hex();
  EXPECT_THAT(draft({.add = {"e=" + hex + "@b:1"}, .reward = {"e=0"}}), HasSubstr("the same address"));
  EXPECT_THAT(draft({.replace = {name(0) + "=" + hex + "@tls://B:1"}}), HasSubstr("the same address"));
  EXPECT_THAT(draft({.address = {name(0) + "=b:1"}}), HasSubstr("the same address"));
  EXPECT_EQ(draft({.address = {name(0) + "=b:1", name(1) + "=a:1"}}), "");
}

TEST_F(Drafts, accept_a_seat_that_only_http_reaches) {
  EXPECT_THAT(hazards_of(now), IsEmpty());
  ASSERT_EQ(draft({.address = {name(1) + "=https://b.example"}}), "");
  EXPECT_THAT(hazards_of(next), IsEmpty());
}

TEST_F(Drafts, warn_of_a_member_whose_weight_exceeds_f) {
  now.seats[0].validator.weight = 2;
  EXPECT_THAT(hazards_of(now), ElementsAre(HasSubstr(name(0) + " has weight 2")));
  ASSERT_EQ(draft({.remove = {name(3)}}), "");
  EXPECT_THAT(hazards_of(next), IsEmpty()) << "three members";
  for (const std::size_t i : {1U, 2U}) now.seats[i].validator.weight = 2;
  EXPECT_THAT(hazards_of(now), IsEmpty()) << "f is 2";
}

TEST_F(Drafts, refuse_fees_that_the_operator_may_be_unable_to_spend) {
  ASSERT_EQ(draft({.replace = {name(3) + "=" + described()}}), "");
  EXPECT_FALSE(reward_needs_review(now, next, 2));
  ASSERT_TRUE(reward_needs_review(now, next, 3));
  const Seat& seat = next.seats[3];
  const PublicKey stranger = protocol::testing::test_key(79).public_key();
  const auto refusal = [&](std::optional<PublicKey> owner, const ValidatorDescriptor* its, bool is_named = false) {
    const auto checked = check_reward(net.network(), seat, owner, its, is_named);
    return checked ? "" : checked.error().message;
  };
  EXPECT_EQ(refusal(descriptor.reward_key, &descriptor), "");
  EXPECT_EQ(refusal(stranger, nullptr), "");
  EXPECT_THAT(refusal(stranger, &descriptor), HasSubstr("its reward key does not own"));
  EXPECT_EQ(refusal(stranger, &descriptor, true), "");
  EXPECT_THAT(refusal(std::nullopt, nullptr, true), HasSubstr("closed"));
  for (const PublicKey& signing : {key.public_key(), now.seats[3].validator.public_key}) {
    EXPECT_THAT(refusal(signing, nullptr), HasSubstr("a signing key owns"));
    EXPECT_EQ(refusal(signing, nullptr, true), "");
  }
  descriptor.reward_key = descriptor.public_key;
  descriptor.remote_key = true;
  EXPECT_THAT(refusal(descriptor.reward_key, &descriptor, true), HasSubstr("HSM or KMS"));
  EXPECT_EQ(refusal(now.seats[0].validator.public_key, &descriptor, true), "") << "another member's account";
}

TEST_F(Drafts, refuse_a_retired_key) {
  const PublicKey retired = now.seats[3].validator.public_key;
  net.begin_epoch({3});
  const protocol::Network& newest = net.network().newest();
  next = protocol::same_again(newest);
  EXPECT_TRUE(check_admissible(newest, next));
  next.seats[3].validator.public_key = retired;
  EXPECT_THAT(check_admissible(newest, next).error().message, HasSubstr("rejoin with a retired key"));
}

TEST_F(Drafts, need_a_quorum_of_the_new_committee_by_weight) {
  std::vector<SeatReadiness> seats;
  for (const Seat& seat : now.seats) seats.push_back({.seat = seat});
  seats[0].error = "does not respond";
  EXPECT_TRUE(has_ready_quorum(seats));
  seats[1].error = "does not respond";
  EXPECT_FALSE(has_ready_quorum(seats));
  seats[2].seat.validator.weight = 4;
  EXPECT_TRUE(has_ready_quorum(seats));
  seats[0].seat.validator.weight = 2;
  EXPECT_FALSE(has_ready_quorum(seats));
}

}  // namespace
}  // namespace zef::reconfig
