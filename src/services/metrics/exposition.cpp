#include "metrics/exposition.h"

#include <prometheus/text_serializer.h>

#include <algorithm>
#include <utility>

namespace zef::metrics {

prometheus::ClientMetric& Exposition::add(std::string_view name, std::string_view help, prometheus::MetricType type,
                                          const Labels& labels) {
  auto family = std::ranges::find(families_, name, &prometheus::MetricFamily::name);
  if (family == families_.end())
    family = families_.insert(families_.end(), {std::string(name), std::string(help), type, {}});
  prometheus::ClientMetric& metric = family->metric.emplace_back();
  for (const Labels* some : {&std::as_const(common_), &labels})
    for (const auto& [label, value] : *some) metric.label.push_back({label, value});
  return metric;
}

void Exposition::counter(std::string_view name, std::string_view help, Sample sample, const Labels& labels) {
  add(name, help, prometheus::MetricType::Counter, labels).counter.value = sample.value;
}

void Exposition::gauge(std::string_view name, std::string_view help, Sample sample, const Labels& labels) {
  add(name, help, prometheus::MetricType::Gauge, labels).gauge.value = sample.value;
}

// The same buckets at all times, as Prometheus wants: from 0.1 ms to a minute and more.
void Exposition::latency(std::string_view name, std::string_view help, const LatencySummary& summary,
                         const Labels& labels) {
  constexpr std::size_t first = 7, last = 26;  // 2^7 us, 2^26 us
  auto& histogram = add(name, help, prometheus::MetricType::Histogram, labels).histogram;
  histogram.sample_count = summary.count();
  histogram.sample_sum = seconds(summary.total());
  std::uint64_t count = 0;
  for (std::size_t i = 0; i <= last; ++i) {
    count += summary.buckets()[i];
    if (i >= first) histogram.bucket.push_back({count, static_cast<double>(std::uint64_t{1} << i) / 1e6});
  }
}

std::string Exposition::text() const { return prometheus::TextSerializer().Serialize(families_); }

}  // namespace zef::metrics
