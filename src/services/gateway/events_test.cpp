#include "gateway/events.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"

namespace zef::gateway {
namespace {

using namespace protocol;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct Heard {
  std::vector<std::string> events;
  bool open = true;
};

class FakeStream final : public net::HttpStream {
 public:
  explicit FakeStream(std::shared_ptr<Heard> heard) : heard_(std::move(heard)) {}
  void send(std::string_view text) override { heard_->events.emplace_back(text); }
  [[nodiscard]] bool open() const override { return heard_->open; }

 private:
  std::shared_ptr<Heard> heard_;
};

class EventsTest : public ::testing::Test {
 protected:
  // A validator with one account.
  Task<std::optional<Answer>> answer(Query query) {
    ++queries_;
    if (silent_) co_return std::nullopt;
    if (const auto* page = std::get_if<QueryReceived>(&query)) {
      if (page_time_ > Duration::zero()) co_await sleep_for(executor_, page_time_);
      ReceivedPage result{.credits = {}, .next = page->from, .total = credits_};
      for (; result.next < credits_ && result.credits.size() < page->limit; ++result.next)
        result.credits.push_back({.sender = {}, .sequence_number = {}, .amount = Amount(result.next)});
      co_return result;
    }
    SignedAccountState state;
    state.state.received = credits_;
    state.state.balance = balance_;
    co_return state;
  }
  std::shared_ptr<Heard> listen(std::optional<std::uint64_t> after = std::nullopt) {
    auto heard = std::make_shared<Heard>();
    SignedAccountState now;
    now.state.received = credits_;
    events_.add(now, after, "10.0.0.1:1", std::make_unique<FakeStream>(heard));
    return heard;
  }
  static std::vector<std::string> ids(const Heard& heard) {
    std::vector<std::string> result;
    for (const std::string& event : heard.events)
      if (event.contains("event: credit")) result.push_back(event.substr(4, event.find('\n') - 4));
    return result;
  }

  zef::testing::ManualExecutor executor_;
  std::uint64_t credits_ = 3;
  Balance balance_ = 0;
  std::uint64_t queries_ = 0;
  bool silent_ = false;
  Duration page_time_ = Duration::zero();
  Events events_{executor_, [this](Query query) { return answer(std::move(query)); }, {.streams_max = 2, .page = 2}};
};

TEST_F(EventsTest, each_credit_is_told_once_from_the_known_ones_on) {
  const auto heard = listen(1);
  EXPECT_THAT(ids(*heard), ElementsAre("2", "3"));
  EXPECT_THAT(heard->events.front(), HasSubstr(R"("amount":1)"));
  credits_ = 6;  // more than a page
  executor_.advance(seconds(1));
  EXPECT_THAT(ids(*heard), ElementsAre("2", "3", "4", "5", "6"));
  executor_.advance(seconds(5));
  EXPECT_EQ(ids(*heard).size(), 5U);
}

TEST_F(EventsTest, without_a_cursor_only_what_is_new_is_told) {
  const auto heard = listen();
  ASSERT_EQ(heard->events.size(), 1U);
  EXPECT_THAT(heard->events[0], HasSubstr("event: state"));
  balance_ = 7;
  executor_.advance(seconds(1));
  ASSERT_EQ(heard->events.size(), 2U);
  EXPECT_THAT(heard->events[1], HasSubstr(R"("balance":"7")"));
}

TEST_F(EventsTest, nothing_is_lost_while_the_validator_is_silent) {
  const auto heard = listen(3);
  silent_ = true;
  credits_ = 5;
  executor_.advance(seconds(60));
  EXPECT_THAT(ids(*heard), ElementsAre());
  EXPECT_EQ(heard->events.back(), ":\n\n");  // a sign of life
  silent_ = false;
  executor_.advance(seconds(1));
  EXPECT_THAT(ids(*heard), ElementsAre("4", "5"));
}

TEST_F(EventsTest, a_backlog_does_not_hold_back_a_stream_that_is_up_to_date) {
  credits_ = 100;
  page_time_ = std::chrono::milliseconds(500);
  const auto behind = listen(0);
  const auto current = listen();
  credits_ = 101;
  executor_.advance(seconds(3));
  EXPECT_THAT(ids(*current), ElementsAre("101"));
  EXPECT_THAT(current->events.back(), HasSubstr("event: state"));
  EXPECT_LT(ids(*behind).size(), 100U);
  executor_.advance(seconds(25));  // 51 pages, without a pause
  EXPECT_EQ(ids(*behind).size(), 101U);
}

TEST_F(EventsTest, many_readers_cost_one_question_and_leave_one_by_one) {
  const auto one = listen(3);
  const auto other = listen(0);
  EXPECT_FALSE(events_.admits("10.0.0.1:2"));
  executor_.advance(seconds(1));
  EXPECT_THAT(ids(*other), ElementsAre("1", "2", "3"));
  const std::uint64_t before = queries_;
  executor_.advance(seconds(1));
  EXPECT_EQ(queries_, before + 1);
  one->open = false;
  executor_.advance(seconds(1));
  EXPECT_EQ(events_.streams(), 1U);
  other->open = false;
  executor_.advance(seconds(2));
  const std::uint64_t after = queries_;
  executor_.advance(seconds(60));
  EXPECT_EQ(queries_, after);
}

}  // namespace
}  // namespace zef::gateway
