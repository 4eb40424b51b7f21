#include "protocol/owned_pages.h"

#include <gtest/gtest.h>

namespace zef::protocol {
namespace {

QueryOwned query_for_keys(std::size_t count) {
  QueryOwned query;
  query.owners.resize(count);
  return query;
}

// A response to a query for 32 keys, whose first key has the accounts first, first + 2, ...
OwnedPages every_second_account(std::uint64_t first, std::size_t count, bool more) {
  OwnedPages response{.pages = {}, .shards = shard_count / 2};
  response.pages.resize(owners_per_query_max);
  for (std::size_t i = 0; i < count; ++i) response.pages[0].accounts.push_back({Uid::genesis(first + 2 * i), 5});
  response.pages[0].more = more;
  return response;
}

TEST(OwnedPages, magnitude_is_the_bit_length_of_a_positive_balance) {
  EXPECT_EQ(magnitude_of(-7), 0);
  EXPECT_EQ(magnitude_of(0), 0);
  EXPECT_EQ(magnitude_of(1), 1);
  EXPECT_EQ(magnitude_of(1023), 10);
  EXPECT_EQ(magnitude_of(1024), 11);
  EXPECT_EQ(magnitude_of(Balance{1} << 100), 64);
}

TEST(OwnedPages, an_account_that_two_workers_know_is_listed_once) {
  const QueryOwned query = query_for_keys(owners_per_query_max);
  OwnedPages sum = every_second_account(0, 3, false), other = sum;
  other.pages[0].accounts.back().magnitude = 4;
  merge_owned_pages(query, sum, other);
  EXPECT_EQ(sum.pages[0].accounts, every_second_account(0, 3, false).pages[0].accounts);
}

TEST(OwnedPages, a_response_needs_one_page_per_key_and_continues_full_pages_only) {
  const QueryOwned query = query_for_keys(owners_per_query_max);
  EXPECT_TRUE(has_shape_for(query, every_second_account(0, 31, false)));
  EXPECT_TRUE(has_shape_for(query, every_second_account(0, 32, true)));
  EXPECT_FALSE(has_shape_for(query, every_second_account(0, 31, true)));
  EXPECT_FALSE(has_shape_for(query, every_second_account(0, 33, false)));
  EXPECT_FALSE(has_shape_for(query_for_keys(2), every_second_account(0, 1, false)));
}

TEST(OwnedPages, merging_keeps_the_first_accounts_of_all_workers) {
  const QueryOwned query = query_for_keys(owners_per_query_max);
  OwnedPages sum;
  merge_owned_pages(query, sum, every_second_account(0, 20, false));
  EXPECT_FALSE(sum.pages[0].more);
  OwnedPages other = every_second_account(1, 20, false);
  other.pages[0].accounts.front() = {Uid::genesis(999), 6};
  merge_owned_pages(query, sum, other);
  ASSERT_TRUE(has_shape_for(query, sum));
  EXPECT_EQ(sum.shards, shard_count);
  EXPECT_TRUE(sum.pages[0].more);
  EXPECT_EQ(sum.pages[0].accounts.front().account, Uid::genesis(999));
  EXPECT_EQ(sum.pages[0].accounts.back().account, Uid::genesis(31));
  EXPECT_TRUE(sum.pages[1].accounts.empty());
}

}  // namespace
}  // namespace zef::protocol
