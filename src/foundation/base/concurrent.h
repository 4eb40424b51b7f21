// A task that starts at once and runs beside its owner. Destroying it cancels the task. Thread rule: the executor's thread.
#pragma once

#include <optional>

#include "base/task.h"

namespace zef {

template <class T>
class Concurrent {
 public:
  Concurrent(Executor& executor, Task<T> task) : done_(executor) { scope_.spawn(run(std::move(task))); }

  [[nodiscard]] bool done() const { return done_.is_set(); }
  // May be awaited any number of times.
  [[nodiscard]] Task<T> result() {
    co_await done_.wait();
    co_return result_.value();
  }

 private:
  Task<void> run(Task<T> task) {
    result_.emplace(co_await std::move(task));
    done_.set();
  }

  std::optional<T> result_;
  Event done_;
  TaskScope scope_;
};

}  // namespace zef
