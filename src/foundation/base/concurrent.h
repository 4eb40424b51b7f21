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

// Starts `task` in `scope`, and waits at most `limit` for it. Returns whether it finished; otherwise it keeps running.
inline Task<bool> spawn_and_wait(Executor& executor, TaskScope& scope, Task<> task, Duration limit) {
  const auto done = std::make_shared<Event>(executor);
  scope.spawn([](Task<> work, std::shared_ptr<Event> finished) -> Task<> {
    co_await std::move(work);
    finished->set();
  }(std::move(task), done));
  co_return co_await done->wait_for(limit);
}

}  // namespace zef
