// Runs tasks concurrently and combines their results. Thread rule: the executor's thread.
#pragma once

#include "base/parallel.h"
#include "base/result.h"

namespace zef::ledger {

template <class T>
Task<> await_into(Task<T> task, std::optional<T>& out) {
  out.emplace(co_await std::move(task));
}

// Runs two flows concurrently, or in turn without an executor. Returns both values, or the first flow's error first.
template <class A, class B>
Task<Result<std::pair<A, B>>> both(Executor* executor, Task<Result<A>> first, Task<Result<B>> second) {
  std::optional<Result<A>> a;
  std::optional<Result<B>> b;
  const auto run = [&](std::size_t i) {
    return i == 0 ? await_into(std::move(first), a) : await_into(std::move(second), b);
  };
  if (executor != nullptr) {
    co_await in_parallel(*executor, 2, 2, run);
  } else {
    co_await run(0);
    co_await run(1);
  }
  if (!*a || !*b) co_return std::unexpected(*a ? b->error() : a->error());
  co_return std::pair(std::move(**a), std::move(**b));
}

// Runs all `count` flows to their end, `width` at a time, and returns their results in order.
template <class T, class Flow>
Task<std::vector<T>> gather_results(Executor& executor, std::size_t count, std::size_t width, Flow flow) {
  std::vector<std::optional<T>> slots(count);
  co_await in_parallel(executor, count, width, [&](std::size_t i) { return await_into(flow(i), slots[i]); });
  std::vector<T> results;
  for (auto& slot : slots) results.push_back(std::move(*slot));
  co_return results;
}

// The same for flows that return Result<T>: their values, or the error of the lowest index.
template <class T, class Flow>
Task<Result<std::vector<T>>> gather(Executor& executor, std::size_t count, std::size_t width, Flow flow) {
  auto results = co_await gather_results<Result<T>>(executor, count, width, std::move(flow));
  std::vector<T> values;
  for (auto& result : results) {
    ZEF_CO_TRY_ASSIGN(auto& value, std::move(result));
    values.push_back(std::move(value));
  }
  co_return values;
}

// Starts no further flow after one has failed. Waits for those in flight, and returns the last error.
template <class Flow>
Task<Result<void>> run_until_error(Executor& executor, std::size_t count, std::size_t width, Flow flow) {
  const auto run = [](Flow& start, std::size_t i, Result<void>& out) -> Task<> {
    if (!out) co_return;
    if (auto done = co_await start(i); !done) out = std::move(done);
  };
  Result<void> outcome;
  co_await in_parallel(executor, count, width, [&](std::size_t i) { return run(flow, i, outcome); });
  co_return outcome;
}

}  // namespace zef::ledger
