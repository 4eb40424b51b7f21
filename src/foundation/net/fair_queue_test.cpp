#include "net/fair_queue.h"

#include <gtest/gtest.h>

namespace zef::net {
namespace {

TEST(FairQueue, addresses_take_turns_and_so_do_the_flows_of_one_address) {
  FairQueue queue;
  std::string started;
  queue.add({}, [] {});
  for (const auto& [flow, name] : {std::pair{FlowId{1, 1}, 'a'}, {{1, 2}, 'b'}, {{2, 1}, 'X'}})
    for (int i = 0; i < 3; ++i) queue.add(flow, [&started, name] { started += name; });
  EXPECT_EQ(started, "");
  while (!queue.idle()) queue.finish();
  EXPECT_EQ(started, "aXbXaXbab");
}

TEST(FairQueue, jobs_that_finish_at_once_do_not_nest) {
  FairQueue queue;
  std::string events;
  queue.add({}, [] {});
  for (int i = 0; i < 2; ++i)
    queue.add({}, [&] {
      events += '(';
      queue.finish();
      events += ')';
    });
  queue.finish();
  EXPECT_EQ(events, "()()");
}

}  // namespace
}  // namespace zef::net
