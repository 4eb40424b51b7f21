#include "balancer/query_log.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "protocol/log_facts.h"
#include "protocol/probes.h"
#include "protocol/testing/fixture.h"

namespace zef::balancer {
namespace {

using namespace protocol;
using namespace protocol::testing;
using namespace std::chrono_literals;

struct QueryLogTest : ::testing::Test {
  TestNetwork net;
  Chain chain{net, 3};
  zef::testing::ManualExecutor executor;
  QueryLog queries{executor};
  Request request = chain.next(pay(net.uid(1), 10));
  Bytes query = codec::encode(Query(SubmitOrder{net.order(request, chain.key())}));
  Bytes vote = codec::encode(Answer(Voted{net.vote(Value{Confirm{request}}, 0)}));
  Bytes refusal = codec::encode(Answer(Refused{InsufficientFunds{1, 10}}));

  ~QueryLogTest() override { log::set_level(log::Level::info); }
  std::string logged(const Bytes& answer, Duration time, int times = 1) {
    ::testing::internal::CaptureStderr();
    for (int i = 0; i < times; ++i) queries.answered(query, answer, time, "w1");
    return ::testing::internal::GetCapturedStderr();
  }
};

TEST_F(QueryLogTest, tells_whom_a_refusal_or_a_slow_answer_is_about) {
  queries.know_network(net.id());
  const std::string id = "request=" + log_id(hash_of(net.id(), request));
  EXPECT_EQ(logged(vote, 10ms), "");
  const std::string refused = logged(refusal, 10ms);
  for (const std::string& word : {std::string("info balancer: query refused: InsufficientFunds"), id,
                                  std::string("account=3 "), std::string("worker=w1"), std::string("fund the account")})
    EXPECT_TRUE(refused.contains(word)) << word << " in " << refused;
  const std::string slow = logged(vote, 1500ms);
  for (const std::string& word : {std::string("slow answer"), id, std::string("answer=Voted"), std::string("ms=1500")})
    EXPECT_TRUE(slow.contains(word)) << word << " in " << slow;
  log::set_level(log::Level::debug);
  EXPECT_TRUE(logged(vote, 10ms).contains("debug balancer: answered"));
}

TEST_F(QueryLogTest, a_flood_of_refusals_is_counted) {
  const std::string lines = logged(refusal, 1ms, 5000);
  EXPECT_EQ(std::ranges::count(lines, '\n'), static_cast<std::ptrdiff_t>(QueryLog::lines_max));
  ::testing::internal::CaptureStderr();
  executor.advance(61s);
  EXPECT_TRUE(::testing::internal::GetCapturedStderr().contains("(4900 times within a minute)"));
}

TEST_F(QueryLogTest, the_expected_refusal_of_a_vote_probe_gets_no_line) {
  const Bytes wrong_epoch = codec::encode(Answer(Refused{WrongEpoch{first_epoch}}));
  EXPECT_NE(logged(wrong_epoch, 1ms), "");
  query = codec::encode(Query(AskStanding{net.uid(0), Epoch(UINT64_MAX), {}}));
  EXPECT_EQ(logged(wrong_epoch, 1ms), "");
  query = codec::encode(Query(attempt_probe()));
  EXPECT_EQ(logged(wrong_epoch, 1ms), "");
}

TEST_F(QueryLogTest, an_account_that_nobody_serves_is_a_warning) {
  EXPECT_TRUE(logged(codec::encode(Answer(Refused{Unavailable{"no worker"}})), 15s).contains("warning balancer"));
}

}  // namespace
}  // namespace zef::balancer
