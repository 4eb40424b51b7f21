// The autoscaling driver: starts and stops workers, as local processes or in a cluster. Workers have the ordinals 0 to
// n - 1, which end their names ("w3"). The highest ordinal is stopped first.
//
// Thread rule: one executor. Every task ends in bounded time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/task.h"
#include "base/text.h"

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
  Task<Result<void>> set(int count) override { co_return count == count_ ? Result<void>{} : refusal(); }
  Task<Result<void>> retire(std::string) override { co_return refusal(); }

 private:
  static std::unexpected<Error> refusal() {
    return fail(ErrorKind::refused, "the number of workers is fixed: this controller has no autoscaling driver");
  }

  int count_;
};

// "w12" is 12; nothing if the name does not end with a number.
[[nodiscard]] inline std::optional<int> ordinal_of(std::string_view name) {
  return parse_integer<int>(name.substr(name.find_last_not_of("0123456789") + 1));
}

}  // namespace zef::controller
