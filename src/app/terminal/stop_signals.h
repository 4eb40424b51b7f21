// Signal handling for long-running commands: the first signal requests a stop, and the second one ends
// the process at once. Its children are killed with it.
//
// Thread rule: the loop's thread.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "base/task.h"
#include "net/flow.h"
#include "net/loop.h"

namespace zef::terminal {

// Of a command at a terminal: Ctrl-C, SIGTERM, and SIGHUP of a terminal that is closed. Outlives all turns of the loop.
class StopSignals {
 public:
  // `on_asked`: called once `asked` is set.
  explicit StopSignals(net::Loop& loop, std::function<void()> on_asked = {});
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;
  [[nodiscard]] Event& asked() { return asked_; }

 protected:
  StopSignals(net::Loop& loop, const std::vector<int>& signals, std::function<void()> on_asked);

 private:
  Event asked_;
  std::function<void()> on_asked_;
};

// Of a server: SIGTERM and SIGINT. Nothing depends on a server that has not begun, so until it serves the first one
// ends the process, with status 0. Log collection cannot stop a server: it ignores SIGHUP, which log rotation sends,
// and never waits for a reader of stderr.
class ServerSignals : public StopSignals {
 public:
  explicit ServerSignals(net::Loop& loop);
  void serving() { serving_ = true; }
  // Ends the process with status 3 after this time, whatever its threads are waiting for.
  static void exit_within(std::chrono::seconds limit);

 private:
  bool serving_ = false;
};

// Runs the loop until the task has ended. Returns nothing if a signal requests a stop first.
template <class T>
[[nodiscard]] std::optional<T> run_unless_stopped(net::Loop& loop, StopSignals& stop, Task<T> task) {
  std::optional<T> result;
  TaskScope scope;
  scope.spawn(net::detail::keep_result(std::move(task), result));
  while (!result && !stop.asked().is_set()) loop.turn();
  return result;
}

}  // namespace zef::terminal
