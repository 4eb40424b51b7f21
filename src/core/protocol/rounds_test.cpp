#include "protocol/rounds.h"

#include <gtest/gtest.h>

#include <set>

#include "protocol/testing/fixture.h"

namespace zef::protocol::testing {
namespace {

TEST(Rounds, every_delegate_and_member_is_soon_the_only_proposer) {
  for (std::size_t k = 2; k <= 16; ++k)
    for (const std::size_t m : {1, 3, 4, 6, 7, 16, 25}) {
      const std::vector<PublicKey> members(m);
      for (std::uint32_t first = 1; first <= 3 * k * m; ++first) {
        std::set<std::size_t> delegates;
        std::set<const PublicKey*> alone;
        for (std::uint32_t round = first; round < first + rounds_until_own(k, m); ++round) {
          const Proposers proposers = proposers_of(Round(round), k, members);
          ASSERT_EQ(proposers.delegate, proposers.members.empty());
          if (proposers.delegate && round < first + 3 * k) delegates.insert(round % k);
          if (proposers.members.size() == 1) alone.insert(proposers.members.data());
        }
        ASSERT_EQ(delegates.size(), k);
        ASSERT_EQ(alone.size(), m) << k << " participants, from round " << first;
      }
    }
}

TEST(Rounds, only_keys_with_weight_in_either_committee_end_an_instance) {
  TestNetwork net({.validators = 5, .weights = {1, 1, 1, 1, 0}});
  EXPECT_TRUE(ending_members(net.network(), first_epoch).empty());
  net.begin_epoch({1});
  std::vector<PublicKey> expected;
  for (const std::size_t seat : {0, 1, 2, 3}) expected.push_back(net.validator_key(seat, Epoch(1)).public_key());
  expected.push_back(net.validator_key(1).public_key());
  EXPECT_EQ(ending_members(net.network(), first_epoch), expected);
}

}  // namespace
}  // namespace zef::protocol::testing
