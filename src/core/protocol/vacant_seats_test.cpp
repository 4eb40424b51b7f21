#include "protocol/vacant_seats.h"

#include <gtest/gtest.h>

#include "protocol/testing/fixture.h"

namespace zef::protocol::testing {
namespace {

struct VacantSeats : ::testing::Test {
  TestNetwork net{{.validators = 6}};
  NewEpoch next = net.next_epoch().what.next;

  [[nodiscard]] std::vector<std::uint64_t> reward_accounts() const {
    std::vector<std::uint64_t> accounts;
    accounts.reserve(next.seats.size());
    for (const Seat& seat : next.seats) accounts.push_back(seat.validator.reward_account.parts().front());
    return accounts;
  }
};

TEST_F(VacantSeats, give_their_shares_to_different_members) {
  for (const std::size_t removed : {0, 4}) next.seats[removed].validator.weight = 0;
  EXPECT_TRUE(earns_without_weight(next, next.seats[4]));
  reassign_vacant_shares(next);
  EXPECT_EQ(reward_accounts(), (std::vector<std::uint64_t>{1, 1, 2, 3, 2, 5}));
  for (const Seat& seat : next.seats) EXPECT_FALSE(earns_without_weight(next, seat));
  EXPECT_TRUE(check_next(net.network(), next));
}

TEST_F(VacantSeats, pay_no_member_that_is_removed_later_and_get_their_account_back_when_filled) {
  for (const std::size_t removed : {4, 5}) next.seats[removed].validator.weight = 0;
  reassign_vacant_shares(next);
  restore_vacant_shares(net.network(), next);
  next.seats[0].validator.weight = 0;
  next.seats[5].validator.weight = 1;
  reassign_vacant_shares(next);
  EXPECT_EQ(reward_accounts(), (std::vector<std::uint64_t>{1, 1, 2, 3, 2, 5}));
}

}  // namespace
}  // namespace zef::protocol::testing
