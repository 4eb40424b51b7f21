// Paces payments at a total rate. Each account has at most one operation in flight.
//
// Thread rule: the executor's thread. Everything that `pay` uses must outlive the pace.
#pragma once

#include <functional>

#include "base/task.h"

namespace zef::demo {

// A random one of `count` accounts, other than `payer`.
[[nodiscard]] inline std::size_t other_account(Rng& rng, std::size_t payer, std::size_t count) {
  return (payer + 1 + rng.below(count - 1)) % count;
}

class SteadyPace {
 public:
  // `pay` makes one operation of an account; it returns when that is over.
  SteadyPace(Executor& executor, std::size_t accounts, std::function<Task<void>(std::size_t account)> pay)
      : executor_(executor), accounts_(accounts), pay_(std::move(pay)), all_ended_(executor), rate_changed_(executor) {}

  // Operations per second, all accounts together; from now on.
  void set_rate(double per_second);
  // Accounts from this one on do not pay. Before start().
  void leave_out_from(std::size_t account) { accounts_ = account; }
  void start();
  // No new operations; those in flight are finished.
  [[nodiscard]] Task<void> stop();

 private:
  Task<void> live(std::size_t account);

  Executor& executor_;
  std::size_t accounts_;
  std::function<Task<void>(std::size_t)> pay_;
  Duration period_{};  // between two operations of one account
  bool over_ = false;
  std::size_t running_ = 0;
  Event all_ended_;
  Event rate_changed_;
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::demo
