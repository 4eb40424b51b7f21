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

}  // namespace
}  // namespace zef::terminal
