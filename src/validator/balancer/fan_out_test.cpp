#include "balancer/fan_out.h"

#include <gtest/gtest.h>

#include "protocol/messages.h"

namespace zef::balancer {
namespace {

using namespace protocol;

std::optional<Bytes> combined_with_half(Result<Bytes> other) {
  const std::vector<Result<Bytes>> responses{codec::encode(Answer(OwnedPages{{OwnedPage()}, 512})), std::move(other)};
  return combine_responses(codec::encode(Query(QueryOwned{{OwnerCursor()}})), responses);
}

TEST(FanOut, owned_pages_count_only_if_every_shard_was_searched_once) {
  const auto of_shards = [](std::uint16_t shards) { return codec::encode(Answer(OwnedPages{{OwnedPage()}, shards})); };
  EXPECT_EQ(combined_with_half(of_shards(512)), of_shards(1024));
  EXPECT_EQ(combined_with_half(of_shards(511)), std::nullopt);
  EXPECT_EQ(combined_with_half(of_shards(513)), std::nullopt);
  EXPECT_EQ(combined_with_half(fail(ErrorKind::unavailable, "lost")), std::nullopt);
  EXPECT_EQ(combined_with_half(codec::encode(Answer(Refused{Unavailable{"starting"}}))), std::nullopt);
}

TEST(FanOut, changes_come_from_the_workers_that_respond) {
  const QueryChanges query{{}, {ShardCursor()}};
  const Bytes one = codec::encode(Answer(ChangesPages{{SignedChangesPage{{}, {.size = 1}}}}));
  const Bytes busy = codec::encode(Answer(Refused{Overloaded{200}}));
  const Result<Bytes> lost = fail(ErrorKind::unavailable, "lost");
  for (const Query& asked : {Query(query), Query(QueryAsPeer{query, {{}, {.size = 1}}})}) {
    const auto combined = [&](std::vector<Result<Bytes>> all) { return combine_responses(codec::encode(asked), all); };
    EXPECT_EQ(std::get<ChangesPages>(*codec::decode<Answer>(combined({one, one}).value())).pages.size(), 2U);
    EXPECT_EQ(combined({lost, one, busy}), one);
    EXPECT_EQ(combined({lost, busy}), busy);
    EXPECT_EQ(combined({lost}), std::nullopt);
  }
}

TEST(FanOut, the_refusal_of_one_worker_reaches_the_client) {
  const Bytes malformed = codec::encode(Answer(Refused{Malformed{"unknown variant"}}));
  EXPECT_EQ(combined_with_half(malformed), malformed);
}

}  // namespace
}  // namespace zef::balancer
