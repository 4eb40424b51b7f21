// Whose certificates a validator takes as they are, and whose word it wants for the others (E11).
#include "protocol/testimony.h"

#include <gtest/gtest.h>

#include "protocol/testing/fixture.h"

namespace zef::protocol {
namespace {

using namespace testing;

struct Testimonials : ::testing::Test {
  TestNetwork net;
  Chain alice{net, 0};
  const Request paid = alice.next(pay(net.uid(1), 5));
  const Testimony truth{alice.account(), SequenceNumber(0), hash_of(net.id(), paid)};
  const PublicKey newcomer = test_key(77).public_key();
  RootCaches caches = test_caches();

  [[nodiscard]] Testimonies by(std::uint64_t epoch, const std::vector<std::uint16_t>& indexes,
                               const Testimony& what) const {
    Testimonies made{.epoch = Epoch(epoch), .signatures = {}};
    for (const std::uint16_t index : indexes)
      made.signatures.emplace_back(ValidatorIndex(index), net.sign(what, net.validator_key(index, Epoch(epoch))));
    return made;
  }
  [[nodiscard]] bool is_believed(const PublicKey& validator, const std::optional<Testimonies>& testimonies = {}) {
    return reliance_on(net.network(), caches, validator, net.verified(net.proof(paid, {0, 1, 2})),
                       testimonies ? &*testimonies : nullptr)
        .believed;
  }
};

TEST_F(Testimonials, the_committee_before_is_relied_on_by_those_that_take_over_from_it) {
  EXPECT_TRUE(is_believed(newcomer));
  net.begin_epoch({0});
  EXPECT_TRUE(is_believed(net.validator_key(0).public_key())) << "it leaves";
  EXPECT_TRUE(is_believed(net.validator_key(0, Epoch(1)).public_key())) << "it comes in";
  EXPECT_FALSE(is_believed(newcomer)) << "for all that it knows, that move is long over";
  net.begin_epoch();
  EXPECT_FALSE(is_believed(net.validator_key(3).public_key()));
}

TEST_F(Testimonials, a_quorum_that_has_stayed_needs_nobody) {
  net.begin_epoch({3});
  net.begin_epoch({}, FeeSchedule{.base = 2});
  EXPECT_TRUE(is_believed(newcomer));
  EXPECT_FALSE(speaks_for_itself(net.network(), Epoch(2), net.proof(paid, {0, 1, 3}).certificate));
}

TEST_F(Testimonials, more_than_f_of_a_committee_that_is_relied_on_bear_a_certificate_out) {
  net.begin_epoch({0, 1});
  EXPECT_TRUE(is_believed(newcomer, by(1, {0, 3}, truth)));
  EXPECT_FALSE(is_believed(newcomer, by(1, {3}, truth)));
  EXPECT_FALSE(is_believed(newcomer, by(1, {3, 3}, truth)));
  EXPECT_FALSE(is_believed(newcomer, by(0, {0, 1, 2, 3}, truth))) << "those are the keys in doubt";
  Testimony other = truth;
  other.request.bytes[0] ^= 1;
  EXPECT_FALSE(is_believed(newcomer, by(1, {0, 1, 2, 3}, other)));
  Testimonies unknown = by(1, {0, 3}, truth);
  unknown.epoch = Epoch(2);
  EXPECT_FALSE(is_believed(newcomer, unknown));
}

TEST_F(Testimonials, a_liar_among_them_spoils_nothing) {
  net.begin_epoch({0, 1});
  Testimonies mixed = by(1, {0, 2, 3}, truth);
  mixed.signatures[0].second.signature.bytes[0] ^= 1;
  EXPECT_TRUE(is_believed(newcomer, mixed));
  mixed.signatures[1].second.signature.bytes[0] ^= 1;
  EXPECT_FALSE(is_believed(newcomer, mixed));
}

}  // namespace
}  // namespace zef::protocol
