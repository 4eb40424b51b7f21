// Reads objects in order with several GETs in flight, so that bandwidth, not latency, limits the reading of a long WAL.
//
// Thread rule: one executor. Memory: at most `depth` objects. It must not be destroyed from its own tasks; a local
// variable of the coroutine that calls next() is safe.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "base/task.h"
#include "store/object_store.h"

namespace zef::ledger {

class ReadAhead {
 public:
  using Outcome = store::StoreResult<std::optional<store::Object>>;
  // Reads key_of(from) to key_of(end - 1): whole objects, or only `range` of each.
  ReadAhead(Executor& executor, store::ObjectStore& store, std::function<std::string(std::uint64_t)> key_of,
            std::uint64_t from, std::uint64_t end, std::size_t depth, std::optional<store::Range> range = std::nullopt);

  // The next object. Must not be called after the last.
  Task<Outcome> next();

 private:
  void fill();
  Task<> fetch(std::string key, std::optional<Outcome>& outcome);

  store::ObjectStore& store_;
  std::function<std::string(std::uint64_t)> key_of_;
  std::uint64_t next_;
  std::uint64_t end_;
  std::size_t depth_;
  std::optional<store::Range> range_;
  std::deque<std::optional<Outcome>> gets_;  // a deque: the tasks refer to its elements
  Event arrived_;
  TaskScope scope_;  // last: its tasks use the store and the event
};

}  // namespace zef::ledger
