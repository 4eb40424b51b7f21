#include "gateway/batch_requests.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "base/testing/manual_executor.h"

namespace zef::gateway {
namespace {

using namespace protocol;
using namespace std::chrono_literals;

// The account's number selects the validator's behaviour.
struct Batched : ::testing::Test {
  enum : std::uint8_t { quick, slow, large, lost };
  static Bytes read_of(std::uint64_t account) { return codec::encode(Query(QueryAccount{Uid::genesis(account), {}})); }

  Task<Result<Bytes>> ask(Bytes query) {
    ++asked;
    co_await sleep_for(executor, query == read_of(slow) ? 10s : 1ms);
    if (query == read_of(lost)) co_return fail(ErrorKind::unavailable, "no balancer");
    co_return Bytes(query == read_of(large) ? BatchRequests::response_bytes_max / 2 + 1 : 1, 7);
  }
  void send(std::vector<Bytes> queries) {
    EncodedBatch batch;
    batch.items.assign(queries.begin(), queries.end());
    batches.serve("peer", std::move(batch), [this](const Result<EncodedBatch>& responses) {
      ++responded;
      failed = !responses;
      for (const Bytes& it : responses.value_or(EncodedBatch()).items) sizes.push_back(it.size());
    });
  }

  zef::testing::ManualExecutor executor;
  BatchRequests batches{executor, [this](const std::string&, Bytes query) { return ask(std::move(query)); }};
  int asked = 0, responded = 0;
  bool failed = false;
  std::vector<std::size_t> sizes;
};

TEST_F(Batched, a_slow_query_holds_up_the_others_only_briefly) {
  send({read_of(slow), read_of(quick)});
  executor.advance(BatchRequests::straggler_time + 2ms);
  EXPECT_THAT(sizes, ::testing::ElementsAre(0, 1));
  executor.advance(1min);
  EXPECT_EQ(responded, 1);
}

TEST_F(Batched, queries_that_are_all_slow_are_awaited) {
  send({read_of(slow), read_of(slow)});
  executor.advance(1min);
  EXPECT_THAT(sizes, ::testing::ElementsAre(1, 1));
}

TEST_F(Batched, pages_long_queries_and_long_responses_are_left_for_single_requests) {
  Bytes padded = read_of(quick);
  padded.resize(4097);
  send({codec::encode(Query(QueryTotals{})), padded, Bytes(), read_of(large), read_of(large), read_of(lost)});
  executor.advance(2ms);
  EXPECT_EQ(asked, 3);
  EXPECT_THAT(sizes, ::testing::ElementsAre(0, 0, 0, BatchRequests::response_bytes_max / 2 + 1, 0, 0));
}

TEST_F(Batched, a_validator_that_responds_to_no_query_fails_the_request) {
  send({read_of(lost), read_of(lost)});
  executor.advance(2ms);
  EXPECT_TRUE(failed);
}

}  // namespace
}  // namespace zef::gateway
