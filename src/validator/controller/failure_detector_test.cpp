#include "controller/failure_detector.h"

#include <gtest/gtest.h>

namespace zef::controller {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const WorkerId first_worker{{1}};
const MonotonicTime start{std::chrono::hours(5)};

TEST(FailureDetector, a_counter_that_moves_is_never_suspect) {
  FailureDetector failure_detector;
  for (int i = 0; i < 100; ++i) {
    failure_detector.heard(first_worker, static_cast<std::uint64_t>(i), start + i * milliseconds(2900));
    EXPECT_FALSE(failure_detector.suspect(first_worker, start + (i + 1) * milliseconds(2900)));
  }
}

TEST(FailureDetector, a_process_that_is_gone_is_suspect_until_it_is_heard_again) {
  FailureDetector failure_detector;
  failure_detector.heard(first_worker, 1, start);
  failure_detector.gone(first_worker, false, start);
  EXPECT_FALSE(failure_detector.alive(first_worker, start));
  EXPECT_FALSE(failure_detector.suspect(first_worker, start));
  failure_detector.gone(first_worker, true, start);
  failure_detector.heard(first_worker, 1, start);
  EXPECT_TRUE(failure_detector.suspect(first_worker, start));
  failure_detector.heard(first_worker, 2, start);
  EXPECT_TRUE(failure_detector.alive(first_worker, start));
  EXPECT_FALSE(failure_detector.suspect(first_worker, start));
}

TEST(FailureDetector, a_counter_that_stalls_is_suspect_after_three_seconds) {
  FailureDetector failure_detector;
  failure_detector.heard(first_worker, 7, start);
  failure_detector.heard(first_worker, 7, start + seconds(2));  // the same report again
  failure_detector.heard(first_worker, 6, start + seconds(2));  // an older one, late
  EXPECT_TRUE(failure_detector.alive(first_worker, start + milliseconds(2999)));
  EXPECT_FALSE(failure_detector.suspect(first_worker, start + milliseconds(2999)));
  EXPECT_TRUE(failure_detector.suspect(first_worker, start + seconds(3)));
  EXPECT_FALSE(failure_detector.alive(first_worker, start + seconds(3)));
}

TEST(FailureDetector, a_worker_never_heard_of_stalls_from_when_it_was_first_looked_for) {
  FailureDetector failure_detector;
  failure_detector.watch(first_worker, start);
  failure_detector.watch(first_worker, start + seconds(2));
  EXPECT_FALSE(failure_detector.alive(first_worker, start));
  EXPECT_FALSE(failure_detector.suspect(first_worker, start + seconds(2)));
  EXPECT_TRUE(failure_detector.suspect(first_worker, start + seconds(3)));
}

TEST(FailureDetector, a_worker_that_nobody_looks_for_is_not_suspect) {
  FailureDetector failure_detector;
  EXPECT_FALSE(failure_detector.suspect(first_worker, start));
  failure_detector.watch(first_worker, start);
  failure_detector.forget_all_but({});
  EXPECT_FALSE(failure_detector.suspect(first_worker, start + seconds(100)));
}

TEST(FailureDetector, a_suspect_that_is_heard_again_is_alive) {
  FailureDetector failure_detector({.stall = seconds(1)});
  failure_detector.heard(first_worker, 1, start);
  EXPECT_TRUE(failure_detector.suspect(first_worker, start + seconds(1)));
  failure_detector.heard(first_worker, 2, start + seconds(5));
  EXPECT_TRUE(failure_detector.alive(first_worker, start + seconds(5)));
  EXPECT_FALSE(failure_detector.suspect(first_worker, start + seconds(5)));
}

TEST(FailureDetector, a_process_that_takes_connections_is_busy_and_has_ten_seconds) {
  FailureDetector failure_detector;
  failure_detector.heard(first_worker, 1, start);
  for (int second = 1; second < 10; ++second) {
    failure_detector.reached(first_worker, start + seconds(second));
    EXPECT_FALSE(failure_detector.suspect(first_worker, start + seconds(second)));
    EXPECT_EQ(failure_detector.alive(first_worker, start + seconds(second)), second < 3);
  }
  failure_detector.reached(first_worker, start + seconds(10));
  EXPECT_TRUE(failure_detector.suspect(first_worker, start + seconds(10)));
}

TEST(FailureDetector, a_busy_one_that_takes_no_connections_any_more_is_dead) {
  FailureDetector failure_detector;
  failure_detector.heard(first_worker, 1, start);
  failure_detector.reached(first_worker, start + seconds(2));
  EXPECT_FALSE(failure_detector.suspect(first_worker, start + milliseconds(4999)));
  EXPECT_TRUE(failure_detector.suspect(first_worker, start + seconds(5)));
}

TEST(FailureDetector, time_in_which_the_observer_stood_still_is_no_silence_of_others) {
  FailureDetector failure_detector;
  for (int i = 0; i < 10; ++i) failure_detector.tick(start + i * milliseconds(250));
  failure_detector.heard(first_worker, 1, start + milliseconds(2250));
  const MonotonicTime awake = start + std::chrono::minutes(1);
  failure_detector.tick(awake);
  EXPECT_FALSE(failure_detector.suspect(first_worker, awake));
  EXPECT_FALSE(failure_detector.suspect(first_worker, awake + seconds(2)));
  EXPECT_TRUE(failure_detector.suspect(first_worker, awake + seconds(3)));
}

const WorkerId new_owner{{2}};
const WorkerId third_owner{{3}};

TEST(FailureDetector, each_consecutive_failover_doubles_the_timeout) {
  FailureDetector failure_detector;
  failure_detector.watch(first_worker, start);
  failure_detector.inherits(new_owner, first_worker, start + seconds(3));
  EXPECT_FALSE(failure_detector.suspect(new_owner, start + milliseconds(8999)));
  EXPECT_TRUE(failure_detector.suspect(new_owner, start + seconds(9)));
  failure_detector.inherits(third_owner, new_owner, start + seconds(9));
  EXPECT_FALSE(failure_detector.suspect(third_owner, start + milliseconds(20'999)));
  EXPECT_TRUE(failure_detector.suspect(third_owner, start + seconds(21)));
  failure_detector.heard(new_owner, 1, start + std::chrono::minutes(6));  // long after it got them
  EXPECT_TRUE(failure_detector.suspect(new_owner, start + std::chrono::minutes(6) + seconds(3)));
}

TEST(FailureDetector, a_move_does_not_extend_the_timeout) {
  FailureDetector failure_detector;
  failure_detector.heard(first_worker, 1, start);
  failure_detector.heard(new_owner, 1, start);
  failure_detector.inherits(new_owner, first_worker, start + seconds(1));
  EXPECT_TRUE(failure_detector.suspect(new_owner, start + seconds(3)));
}

TEST(FailureDetector, a_frozen_new_owner_gets_twice_the_time) {
  FailureDetector failure_detector;
  failure_detector.watch(first_worker, start);
  failure_detector.inherits(new_owner, first_worker, start + seconds(3));
  for (int second = 4; second < 23; ++second) {
    failure_detector.reached(new_owner, start + seconds(second));
    EXPECT_FALSE(failure_detector.suspect(new_owner, start + seconds(second)));
  }
  failure_detector.reached(new_owner, start + seconds(23));
  EXPECT_TRUE(failure_detector.suspect(new_owner, start + seconds(23)));
}

}  // namespace
}  // namespace zef::controller
