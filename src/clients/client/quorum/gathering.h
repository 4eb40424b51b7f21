// How the quorum driver collects responses from a committee and counts their weight. Internal to the driver.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/task.h"
#include "client/quorum/verdict.h"
#include "client/quorum_driver.h"
#include "protocol/verification.h"

namespace zef::client {

// One query to several validators, with a task for each. The tasks and the callers that wait share it through a shared_ptr,
// because either may end first. A query that collects data derives from it.
class Broadcast : public std::enable_shared_from_this<Broadcast> {
 public:
  using Enough = std::function<bool()>;  // evaluated whenever a task ends
  explicit Broadcast(Executor& executor) : executor_(executor), ended_(executor) {}

  // Starts `ask` in `scope` and keeps this object alive for it. If it returns true, the validator's weight counts.
  void start(TaskScope& scope, ValidatorConnection& validator, Task<bool> ask);
  void start(TaskScope& scope, Task<bool> task);  // for a task without a validator or weight
  // Counts `weight` if `ask` returns true.
  void start(TaskScope& scope, Weight weight, Task<bool> ask) { start(scope, add_weight(weight, std::move(ask))); }
  [[nodiscard]] Weight weight() const { return weight_; }
  [[nodiscard]] std::size_t count() const { return count_; }

  // Retries for the tasks' queries, which stop after abandon().
  [[nodiscard]] Retries retries(Duration time_max = {}) const {
    return {.time_max = time_max, .abandoned = [this] { return abandoned_; }};
  }
  void abandon() { abandoned_ = true; }

  // Returns when all tasks have ended, `enough` holds, or the deadline has passed. Tasks that still run continue.
  Task<void> wait(MonotonicTime deadline, Enough enough = nullptr);
  // Also returns `grace` after the responses that count have reached the weight `needed`.
  Task<void> wait_for_weight(Weight needed, MonotonicTime deadline, Duration grace = {}, Enough enough = nullptr);
  // After a quorum has responded: waits up to `grace` for the validators that are not late, and records which are now.
  Task<void> wait_for_stragglers(Duration grace);
  // Returns when the next task ends, or after `limit`.
  Task<void> wait_for_next(Duration limit);

 private:
  struct Member {
    ValidatorConnection* validator;
    bool running = true;
    bool counts = false;
  };
  static Task<void> run(std::shared_ptr<Broadcast> self, Task<bool> task);
  Task<bool> weigh(std::size_t index, Task<bool> ask);
  Task<bool> add_weight(Weight weight, Task<bool> ask) {
    const bool counts = co_await std::move(ask);
    if (counts) weight_ += weight;
    co_return counts;
  }

  Executor& executor_;
  Event ended_;
  std::vector<Member> members_;
  MonotonicTime punctual_until_ = MonotonicTime::min();
  std::size_t running_ = 0;
  std::size_t count_ = 0;
  Weight weight_ = 0;
  bool abandoned_ = false;
};

struct SignedAnswer {
  ValidatorIndex validator;
  Hash leaf;  // signing_leaf() of the signed value
  BatchSignature signature;
  std::optional<std::size_t> root = std::nullopt;  // index in the root checks; empty: the signature is malformed
};

// Signed responses to one query (votes for a value, states after an execution), until the valid ones reach a quorum. Every
// transfer takes this path, so it uses callbacks instead of a task per validator.
//
// Signatures are checked only once the responses at hand could make a quorum, and only as many as it needs. The others are
// kept in case one is invalid. All queries whose responses arrived in one turn of the event loop are checked together at
// its end (gathering.cpp).
struct Gathering {
  explicit Gathering(QuorumDriver::Impl& its_driver);

  QuorumDriver::Impl& driver;  // here, so that a callback is small enough to need no allocation
  MonotonicTime deadline;
  std::vector<SignedAnswer> answers;  // in the order of their arrival, without the invalid ones
  std::size_t valid = 0;              // the first responses, which have been checked
  std::size_t in_check = 0;           // the next ones, until the end of the loop iteration
  Weight weight = 0;                  // of the valid responses
  Weight unchecked_weight = 0;        // of those after the ones in check
  std::size_t badly_signed = 0;
  std::size_t running = 0;  // validators that may still respond
  Verdict verdict;
  bool has_timer = false;
  bool finished = false;
  Event done;

  void finish() {
    finished = true;
    done.set();
  }
};

}  // namespace zef::client
