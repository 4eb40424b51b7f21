// The autoscaling driver: starts and stops workers, as local processes or in a cluster. Workers have the ordinals 0 to
// n - 1, which end their names ("w3"). The highest ordinal is stopped first.
//
// Thread rule: one executor. Every task ends in bounded time.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/task.h"

namespace zef::controller {

class Driver {
 public:
  virtual ~Driver() = default;

  // The configured number of workers, whichever process set it.
  virtual Task<Result<int>> current() = 0;
  // Scales up to `count`. A number below current() is refused: use retire().
  virtual Task<Result<void>> set(int count) = 0;
  // Stops this drained worker and decrements the count. Refused unless it has the highest ordinal, so a duplicate call
  // has no effect.
  virtual Task<Result<void>> retire(std::string worker) = 0;
};

// A fixed number of externally managed workers.
class FixedDriver final : public Driver {
 public:
  explicit FixedDriver(int count) : count_(count) {}
  Task<Result<int>> current() override { co_return count_; }
  Task<Result<void>> set(int count) override {
    if (count == count_) co_return Result<void>{};
    co_return fail(ErrorKind::refused, "the number of workers is fixed: this controller has no autoscaling driver");
  }
  Task<Result<void>> retire(std::string) override {
    co_return fail(ErrorKind::refused, "the number of workers is fixed: this controller has no autoscaling driver");
  }

 private:
  int count_;
};

// "w12" is 12; nothing if the name does not end with a number.
[[nodiscard]] inline std::optional<int> ordinal_of(std::string_view name) {
  std::size_t digits = name.size();
  while (digits > 0 && name[digits - 1] >= '0' && name[digits - 1] <= '9') --digits;
  int ordinal = 0;
  const auto [end, error] = std::from_chars(name.data() + digits, name.data() + name.size(), ordinal);
  if (error != std::errc{} || end != name.data() + name.size()) return std::nullopt;
  return ordinal;
}

}  // namespace zef::controller
