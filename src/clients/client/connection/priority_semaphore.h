// Limits the number of concurrent operations, so that the excess waits in the client and not at the validators. Waiters
// that finish an operation precede those that start one; each class is first in, first out.
//
// Thread rule: one thread. The semaphore outlives its passes. Destroying a waiting task removes it from the queue.
#pragma once

#include <deque>
#include <memory>
#include <utility>

#include "base/task.h"

namespace zef::client {

class PrioritySemaphore {
  struct Nothing {};
  struct Waiter {
    std::move_only_function<void(Nothing)> go;
    bool let_in = false;
    bool gone = false;
  };

 public:
  PrioritySemaphore(Executor& executor, std::size_t permits) : executor_(executor), free_(permits) {}
  PrioritySemaphore(const PrioritySemaphore&) = delete;
  PrioritySemaphore& operator=(const PrioritySemaphore&) = delete;

  // Holds a permit until it is destroyed.
  class Pass {
   public:
    Pass(Pass&& other) noexcept
        : semaphore_(std::exchange(other.semaphore_, nullptr)), waiter_(std::move(other.waiter_)) {}
    Pass& operator=(Pass&&) = delete;
    ~Pass() {
      if (semaphore_ == nullptr) return;
      if (waiter_ && !waiter_->let_in)
        waiter_->gone = true;
      else
        semaphore_->leave();
    }

   private:
    friend class PrioritySemaphore;
    Pass(PrioritySemaphore* semaphore, std::shared_ptr<Waiter> waiter)
        : semaphore_(semaphore), waiter_(std::move(waiter)) {}
    PrioritySemaphore* semaphore_;
    std::shared_ptr<Waiter> waiter_;  // nullptr: it never waited
  };

  [[nodiscard]] bool is_full() const { return free_ == 0; }
  [[nodiscard]] bool has_waiters() const { return !finishing_.empty() || !beginning_.empty(); }

  [[nodiscard]] Task<Pass> enter(bool finishes) {
    if (free_ > 0) {
      --free_;
      co_return Pass(this, nullptr);
    }
    const auto waiter = std::make_shared<Waiter>();
    Pass pass(this, waiter);
    co_await from_callback<Nothing>([&](auto done) {
      waiter->go = std::move(done);
      (finishes ? finishing_ : beginning_).push_back(waiter);
    });
    co_return pass;
  }

 private:
  void leave() {
    for (auto* queue : {&finishing_, &beginning_}) {
      while (!queue->empty()) {
        const std::shared_ptr<Waiter> next = std::move(queue->front());
        queue->pop_front();
        if (next->gone) continue;
        next->let_in = true;
        return executor_.post([next] { next->go(Nothing{}); });
      }
    }
    ++free_;
  }

  Executor& executor_;
  std::size_t free_;
  std::deque<std::shared_ptr<Waiter>> finishing_;
  std::deque<std::shared_ptr<Waiter>> beginning_;
};

}  // namespace zef::client
