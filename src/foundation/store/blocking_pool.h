// A thread pool for blocking calls, such as file I/O. Work starts in the order of submission.
//
// Thread rule: submit() from any thread. The destructor drops queued work, waits for running work, and joins.
// Invariant: at most `queue_max` pieces of work wait.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "base/task.h"

namespace zef::store {

class BlockingPool {
 public:
  using Work = std::move_only_function<void()>;

  BlockingPool(std::size_t threads, std::size_t queue_max);
  BlockingPool(const BlockingPool&) = delete;
  BlockingPool& operator=(const BlockingPool&) = delete;
  ~BlockingPool();

  // False if the queue is full; `work` is then untouched.
  [[nodiscard]] bool submit(Work&& work);
  // Runs `call` on the pool, and resumes on `executor` with its result, or with nothing if the queue is full. The pool
  // must then be destroyed on the executor's thread, after which no task resumes.
  template <class Call, class Outcome = std::optional<std::invoke_result_t<Call>>>
  Task<Outcome> run(Executor& executor, Call call) {
    co_return co_await from_callback<Outcome>([&](auto done) {
      const bool queued = submit([&executor, done, call = std::move(call), alive = std::weak_ptr(alive_)] {
        executor.post([done, outcome = Outcome(call()), alive]() mutable {
          if (!alive.expired()) done(std::move(outcome));
        });
      });
      if (!queued) done(std::nullopt);
    });
  }

 private:
  void serve(std::condition_variable& wake);

  const std::size_t queue_max_;
  const std::shared_ptr<int> alive_ = std::make_shared<int>();
  std::mutex mutex_;
  // The thread that became idle last is woken first: its stack and allocator cache are still warm.
  std::vector<std::condition_variable> wakes_;  // one for each thread
  std::vector<std::condition_variable*> idle_;
  bool stopping_ = false;
  std::deque<Work> queue_;
  std::vector<std::thread> threads_;
};

}  // namespace zef::store
