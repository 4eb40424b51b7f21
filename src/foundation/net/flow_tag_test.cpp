#include "net/flow_tag.h"

#include <gtest/gtest.h>

#include <set>

namespace zef::net {
namespace {

TEST(FlowTag, a_response_finds_its_call_across_the_wrap_of_ids) {
  EXPECT_EQ(tagged_request_id(0, 1), 1U);
  for (std::uint64_t number = UINT32_MAX - 3; number < UINT32_MAX + 4ULL; ++number) {
    EXPECT_NE(tagged_request_id(0, number), 0U);
    for (const std::uint64_t later : {0U, 1U, 9U})
      EXPECT_EQ(call_number_of(tagged_request_id(77, number), number + later), number);
  }
}

TEST(FlowTag, a_connection_gets_few_flows_and_cannot_choose_its_address) {
  const FlowId client{.address = 0x1234, .number = 5};
  const auto seen = [&](std::uint64_t id) { return flow_of_request(tagged_request_id(flow_tag(client, id), 1)); };
  std::set<FlowId> flows;
  for (std::uint64_t i = 0; i < 1000; ++i) flows.insert(seen(i * 0x9e3779b97f4a7c15U));
  EXPECT_EQ(flows.size(), 8U);
  for (const FlowId flow : flows) EXPECT_EQ(flow.address, client.address);
}

}  // namespace
}  // namespace zef::net
