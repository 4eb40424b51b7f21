#include "metrics/exposition.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace zef::metrics {
namespace {

using ::testing::HasSubstr;

TEST(Figures, are_written_as_prometheus_reads_them) {
  Exposition page({{"role", "worker"}, {"name", "w0"}});
  page.counter("zef_turns_total", "Turns", 12);
  page.gauge("zef_wait_seconds", "Waits", 0.5, {{"for", "say \"when\"\n"}});
  page.counter("zef_turns_total", {}, 3, {{"kind", "idle"}});
  EXPECT_EQ(page.text(),
            "# HELP zef_turns_total Turns\n"
            "# TYPE zef_turns_total counter\n"
            "zef_turns_total{name=\"w0\",role=\"worker\"} 12\n"
            "zef_turns_total{name=\"w0\",role=\"worker\",kind=\"idle\"} 3\n"
            "# HELP zef_wait_seconds Waits\n"
            "# TYPE zef_wait_seconds gauge\n"
            "zef_wait_seconds{name=\"w0\",role=\"worker\",for=\"say \\\"when\\\"\\n\"} 0.5\n");
}

TEST(Figures, count_latencies_in_growing_buckets) {
  LatencySummary summary;
  summary.add(std::chrono::microseconds(3));
  summary.add(std::chrono::milliseconds(5));
  summary.add(std::chrono::hours(1));
  Exposition page({});
  page.latency("zef_answer_seconds", "Answers", summary);
  const std::string text = page.text();
  EXPECT_THAT(text, HasSubstr("zef_answer_seconds_bucket{le=\"0.000128\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("zef_answer_seconds_bucket{le=\"0.004096\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("zef_answer_seconds_bucket{le=\"0.008192\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("zef_answer_seconds_bucket{le=\"67.108864\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("zef_answer_seconds_bucket{le=\"+Inf\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("zef_answer_seconds_count 3\n"));
}

}  // namespace
}  // namespace zef::metrics
