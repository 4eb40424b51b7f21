#include "demo/drill_report.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"

namespace zef::demo {
namespace {

TEST(DrillReport, passes_only_with_payments_and_without_failures) {
  const zef::testing::ManualExecutor executor;
  DrillReport report(executor, true);
  report.found.supply_ok = true;
  EXPECT_EQ(report.print("test"), terminal::ExitCode::failed);
  report.found.acknowledged = 1;
  report.must(true, "holds");
  EXPECT_EQ(report.print("test"), terminal::ExitCode::ok);
  report.must(false, "does not hold");
  EXPECT_EQ(report.print("test"), terminal::ExitCode::failed);
}

}  // namespace
}  // namespace zef::demo
