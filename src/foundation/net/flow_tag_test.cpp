#include "net/flow_tag.h"

#include <gtest/gtest.h>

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

TEST(FlowTag, a_client_cannot_choose_its_address) {
  const FlowId client{.address = 0x1234, .number = 5};
  const auto seen = [&](std::uint64_t id) { return flow_of_request(tagged_request_id(flow_tag(client, id), 1)); };
  EXPECT_EQ(seen(9), client);
  EXPECT_EQ(seen(UINT64_MAX).address, client.address);
  EXPECT_NE(seen(UINT64_MAX).number, client.number);
}

}  // namespace
}  // namespace zef::net
