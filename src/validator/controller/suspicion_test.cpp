#include "controller/suspicion.h"

#include <gtest/gtest.h>

namespace zef::controller {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const WorkerId worker{{1}};
const MonotonicTime start{std::chrono::hours(5)};

TEST(Suspicion, a_counter_that_moves_is_never_suspect) {
  Suspicion suspicion;
  for (int i = 0; i < 100; ++i) {
    suspicion.heard(worker, static_cast<std::uint64_t>(i), start + i * milliseconds(2900));
    EXPECT_FALSE(suspicion.suspect(worker, start + (i + 1) * milliseconds(2900)));
  }
}

TEST(Suspicion, a_process_that_is_gone_is_suspect_until_it_is_heard_again) {
  Suspicion suspicion;
  suspicion.heard(worker, 1, start);
  suspicion.gone(worker, false, start);
  EXPECT_FALSE(suspicion.alive(worker, start));
  EXPECT_FALSE(suspicion.suspect(worker, start));
  suspicion.gone(worker, true, start);
  suspicion.heard(worker, 1, start);
  EXPECT_TRUE(suspicion.suspect(worker, start));
  suspicion.heard(worker, 2, start);
  EXPECT_TRUE(suspicion.alive(worker, start));
  EXPECT_FALSE(suspicion.suspect(worker, start));
}

TEST(Suspicion, a_counter_that_stalls_is_suspect_after_three_seconds) {
  Suspicion suspicion;
  suspicion.heard(worker, 7, start);
  suspicion.heard(worker, 7, start + seconds(2));  // the same report again
  suspicion.heard(worker, 6, start + seconds(2));  // an older one, late
  EXPECT_TRUE(suspicion.alive(worker, start + milliseconds(2999)));
  EXPECT_FALSE(suspicion.suspect(worker, start + milliseconds(2999)));
  EXPECT_TRUE(suspicion.suspect(worker, start + seconds(3)));
  EXPECT_FALSE(suspicion.alive(worker, start + seconds(3)));
}

TEST(Suspicion, a_worker_never_heard_of_stalls_from_when_it_was_first_looked_for) {
  Suspicion suspicion;
  suspicion.look_for(worker, start);
  suspicion.look_for(worker, start + seconds(2));
  EXPECT_FALSE(suspicion.alive(worker, start));
  EXPECT_FALSE(suspicion.suspect(worker, start + seconds(2)));
  EXPECT_TRUE(suspicion.suspect(worker, start + seconds(3)));
}

TEST(Suspicion, a_worker_that_nobody_looks_for_is_not_suspect) {
  Suspicion suspicion;
  EXPECT_FALSE(suspicion.suspect(worker, start));
  suspicion.look_for(worker, start);
  suspicion.forget(worker);
  EXPECT_FALSE(suspicion.suspect(worker, start + seconds(100)));
}

TEST(Suspicion, a_suspect_that_is_heard_again_is_alive) {
  Suspicion suspicion({.stall = seconds(1)});
  suspicion.heard(worker, 1, start);
  EXPECT_TRUE(suspicion.suspect(worker, start + seconds(1)));
  suspicion.heard(worker, 2, start + seconds(5));
  EXPECT_TRUE(suspicion.alive(worker, start + seconds(5)));
  EXPECT_FALSE(suspicion.suspect(worker, start + seconds(5)));
}

TEST(Suspicion, a_process_that_takes_connections_is_busy_and_has_ten_seconds) {
  Suspicion suspicion;
  suspicion.heard(worker, 1, start);
  for (int second = 1; second < 10; ++second) {
    suspicion.reached(worker, start + seconds(second));
    EXPECT_FALSE(suspicion.suspect(worker, start + seconds(second)));
    EXPECT_EQ(suspicion.busy(worker, start + seconds(second)), second >= 3);
  }
  suspicion.reached(worker, start + seconds(10));
  EXPECT_TRUE(suspicion.suspect(worker, start + seconds(10)));
}

TEST(Suspicion, a_busy_one_that_takes_no_connections_any_more_is_dead) {
  Suspicion suspicion;
  suspicion.heard(worker, 1, start);
  suspicion.reached(worker, start + seconds(2));
  EXPECT_FALSE(suspicion.suspect(worker, start + milliseconds(4999)));
  EXPECT_TRUE(suspicion.suspect(worker, start + seconds(5)));
}

TEST(Suspicion, time_in_which_the_observer_stood_still_is_no_silence_of_others) {
  Suspicion suspicion;
  for (int i = 0; i < 10; ++i) suspicion.look(start + i * milliseconds(250));
  suspicion.heard(worker, 1, start + milliseconds(2250));
  const MonotonicTime awake = start + std::chrono::minutes(1);
  suspicion.look(awake);
  EXPECT_FALSE(suspicion.suspect(worker, awake));
  EXPECT_FALSE(suspicion.suspect(worker, awake + seconds(2)));
  EXPECT_TRUE(suspicion.suspect(worker, awake + seconds(3)));
}

const WorkerId heir{{2}};
const WorkerId heirs_heir{{3}};

TEST(Suspicion, heirs_of_the_dead_have_twice_the_time_of_the_one_before) {
  Suspicion suspicion;
  suspicion.look_for(worker, start);
  suspicion.inherits(heir, worker, start + seconds(3));
  EXPECT_FALSE(suspicion.suspect(heir, start + milliseconds(8999)));
  EXPECT_TRUE(suspicion.suspect(heir, start + seconds(9)));
  suspicion.inherits(heirs_heir, heir, start + seconds(9));
  EXPECT_FALSE(suspicion.suspect(heirs_heir, start + milliseconds(20'999)));
  EXPECT_TRUE(suspicion.suspect(heirs_heir, start + seconds(21)));
  suspicion.heard(heir, 1, start + std::chrono::minutes(6));  // long after it got them
  EXPECT_TRUE(suspicion.suspect(heir, start + std::chrono::minutes(6) + seconds(3)));
}

TEST(Suspicion, who_got_shards_of_one_that_lives_is_no_heir) {
  Suspicion suspicion;
  suspicion.heard(worker, 1, start);
  suspicion.heard(heir, 1, start);
  suspicion.inherits(heir, worker, start + seconds(1));
  EXPECT_TRUE(suspicion.suspect(heir, start + seconds(3)));
}

TEST(Suspicion, a_frozen_heir_gets_twice_the_time) {
  Suspicion suspicion;
  suspicion.look_for(worker, start);
  suspicion.inherits(heir, worker, start + seconds(3));
  for (int second = 4; second < 23; ++second) {
    suspicion.reached(heir, start + seconds(second));
    EXPECT_FALSE(suspicion.suspect(heir, start + seconds(second)));
  }
  suspicion.reached(heir, start + seconds(23));
  EXPECT_TRUE(suspicion.suspect(heir, start + seconds(23)));
}

}  // namespace
}  // namespace zef::controller
