#include "shop/grants.h"

#include <gtest/gtest.h>

namespace zef::shop {
namespace {

using namespace std::chrono_literals;
using protocol::Amount;
using protocol::SequenceNumber;

constexpr WallTime begin{1'000'000h};

Grant grant(std::string target, std::uint64_t number, WallTime at) {
  return {.target = std::move(target), .account = {}, .number = SequenceNumber(number), .amount = Amount(10), .at = at};
}

TEST(Grants, are_known_for_a_day) {
  Grants grants;
  grants.add(grant("a", 0, begin));
  grants.add(grant("b", 1, begin + 1h));
  grants.add(grant("b", 1, begin + 2h));  // told twice
  EXPECT_EQ(grants.sum(begin + 23h), 20);
  ASSERT_NE(grants.find("a", begin + 23h), nullptr);
  EXPECT_EQ(grants.find("a", begin + 24h), nullptr);
  EXPECT_EQ(grants.find("b", begin + 24h)->number, SequenceNumber(1));
  EXPECT_EQ(grants.sum(begin + 24h), 10);
  grants.replace({grant("c", 2, begin + 24h)});
  EXPECT_EQ(grants.sum(begin + 24h), 10);
  EXPECT_EQ(grants.find("b", begin + 24h), nullptr);
}

TEST(Grants, count_fees_and_know_a_new_account_by_its_key_and_its_uid) {
  Grants grants;
  Grant opening = grant("a key", 4, begin);
  opening.account = protocol::Uid::parse("3/4").value();
  opening.fee = Amount(7);
  grants.add(opening);
  EXPECT_EQ(grants.sum(begin), 17);
  EXPECT_NE(grants.find("a key", begin), nullptr);
  EXPECT_NE(grants.find("3/4", begin), nullptr);
  EXPECT_EQ(grants.find("3/5", begin), nullptr);
  EXPECT_EQ(grants.sum(begin + 24h), 0);
}

TEST(Grants, an_address_waits_until_its_oldest_is_a_day_old) {
  Grants grants;
  EXPECT_EQ(grants.count("x", 2, begin), std::nullopt);
  EXPECT_EQ(grants.count("x", 2, begin + 1h), std::nullopt);
  EXPECT_EQ(grants.count("x", 2, begin + 2h), 22h);
  EXPECT_EQ(grants.count("y", 2, begin + 2h), std::nullopt);
  EXPECT_EQ(grants.count("x", 2, begin + 24h), std::nullopt);
  EXPECT_EQ(grants.count("x", 2, begin + 24h), 1h);
  grants.take_back("x");
  EXPECT_EQ(grants.count("x", 2, begin + 24h), std::nullopt);
  grants.take_back("nobody");
}

}  // namespace
}  // namespace zef::shop
