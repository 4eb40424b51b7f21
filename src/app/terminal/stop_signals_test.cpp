#include "terminal/stop_signals.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>

namespace zef::terminal {
namespace {

void reach_the_deadline() {
  ServerSignals::exit_within(std::chrono::hours(1));
  if (::alarm(0) > 0) (void)std::raise(SIGALRM);
}

TEST(ServerSignalsDeathTest, a_shutdown_ends_at_its_deadline) {
  EXPECT_EXIT(reach_the_deadline(), ::testing::ExitedWithCode(3), "did not finish in time");
}

void hang_up_a_server() {
  (void)std::signal(SIGHUP, SIG_DFL);
  net::Loop loop;
  ServerSignals stop(loop);
  stop.serving();
  (void)std::raise(SIGHUP);
  ::_exit(stop.asked().is_set() ? 1 : 0);
}

TEST(ServerSignalsDeathTest, a_server_ignores_a_hangup) {
  EXPECT_EXIT(hang_up_a_server(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace zef::terminal
