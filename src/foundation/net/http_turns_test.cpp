#include "net/http_turns.h"

#include <gtest/gtest.h>

namespace zef::net {
namespace {

TEST(HttpTurns, a_short_request_waits_for_few_of_a_standing_backlog) {
  HttpTurns turns;
  constexpr std::uint64_t flooders = 800;
  for (std::uint64_t id = 1; id <= flooders; ++id) turns.add(id, 60'000);
  turns.add(0, 100);
  std::uint64_t overtaken = 0;
  for (int served = 0; served < 10'000; ++served) {
    const HttpTurns::Turn turn = turns.take();
    overtaken = turn.connection == 0 ? 0 : overtaken + 1;
    ASSERT_LT(overtaken, 2U);
    turns.add(turn.connection, turn.connection == 0 ? 100 : 60'000);
  }
}

TEST(HttpTurns, a_short_request_waits_for_few_of_a_shrinking_backlog) {
  for (std::uint64_t served_before = 0; served_before < 800; served_before += 25) {
    HttpTurns turns;
    for (std::uint64_t id = 1; id <= 800; ++id) turns.add(id, 60'000);
    for (std::uint64_t i = 0; i < served_before; ++i) turns.take();
    turns.add(0, 100);
    EXPECT_EQ(turns.next().connection, 0U) << served_before;
  }
}

TEST(HttpTurns, a_long_request_is_not_starved) {
  HttpTurns turns;
  turns.add(0, 60'000);
  for (std::uint64_t id = 1; id <= 10; ++id) turns.add(id, 100);
  int served = 0;
  for (; turns.next().connection != 0; turns.add(turns.take().connection, 100)) ASSERT_LT(++served, 120);
  EXPECT_GT(served, 10);
}

TEST(HttpTurns, a_removed_turn_does_not_come) {
  HttpTurns turns;
  const HttpTurns::Turn gone = turns.add(1, 10);
  turns.add(2, 20);
  turns.remove(gone);
  EXPECT_EQ(turns.take().connection, 2U);
  EXPECT_TRUE(turns.empty());
}

}  // namespace
}  // namespace zef::net
