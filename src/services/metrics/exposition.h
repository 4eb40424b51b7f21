// Metrics in the Prometheus text format. Names follow its conventions and OpenMetrics': base units (seconds, bytes),
// counters end in _total.
//
// Each scrape builds them from counters that the modules keep anyway, so nothing is counted twice and payments do no
// extra work. Thread rule: one thread.
#pragma once

#include <prometheus/metric_family.h>

#include <map>
#include <string>
#include <string_view>

#include "base/latency_summary.h"

namespace zef::metrics {

using Labels = std::map<std::string, std::string>;

// Any count, flag or measurement as the value of a metric.
struct Sample {
  template <class T>
  Sample(T number) : value(static_cast<double>(number)) {}  // NOLINT(google-explicit-constructor)

  double value;
};

class Exposition {
 public:
  explicit Exposition(Labels common) : common_(std::move(common)) {}  // added to every metric

  // A name that comes again, with other labels, needs no help text.
  void counter(std::string_view name, std::string_view help, Sample sample, const Labels& labels = {});
  void gauge(std::string_view name, std::string_view help, Sample sample, const Labels& labels = {});
  void latency(std::string_view name, std::string_view help, const LatencySummary& summary, const Labels& labels = {});

  [[nodiscard]] std::string text() const;
  [[nodiscard]] const std::vector<prometheus::MetricFamily>& families() const { return families_; }

 private:
  prometheus::ClientMetric& add(std::string_view name, std::string_view help, prometheus::MetricType type,
                                const Labels& labels);

  Labels common_;
  std::vector<prometheus::MetricFamily> families_;
};

[[nodiscard]] inline double seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace zef::metrics
