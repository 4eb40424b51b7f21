// Statistics and output of the benchmarks and drills.
#pragma once

#include <fmt/core.h>

#include <cmath>

#include "base/executor.h"
#include "codec/json.h"

namespace zef::demo {

// To two decimals.
[[nodiscard]] inline double rounded(double value) { return std::round(value * 100) / 100; }
[[nodiscard]] inline std::string fixed(double value, int decimals) { return fmt::format("{:.{}f}", value, decimals); }
// Of an even number of values, the upper one. `values` must not be empty.
[[nodiscard]] double median(std::vector<double> values);
[[nodiscard]] inline double in_ms(Duration time) { return std::chrono::duration<double, std::milli>(time).count(); }
[[nodiscard]] inline double seconds_since(const Clock& clock, MonotonicTime began) {
  return in_ms(clock.now() - began) / 1000;
}

// Collects latencies; quantiles by nearest rank.
class Latencies {
 public:
  void add(Duration latency) { values_.push_back(latency); }
  [[nodiscard]] std::size_t count() const { return values_.size(); }
  // 0 < part <= 1; zero if there is nothing.
  [[nodiscard]] Duration quantile(double part) const;

 private:
  std::vector<Duration> values_;
};

// One result. It appears in the JSON if it has a key, and in the table, divided by `unit`, if it has a title.
struct ResultCell {
  std::string key;
  codec::Json value;
  std::string title;
  int decimals = 1;
  double unit = 1;
};
using ResultRow = std::vector<ResultCell>;
[[nodiscard]] codec::Json rows_json(const std::vector<ResultRow>& rows);
// There must be at least one row, and all rows must have the same titles.
[[nodiscard]] std::string rows_text(const std::vector<ResultRow>& rows);

}  // namespace zef::demo
