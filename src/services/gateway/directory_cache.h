// The gateway's copy of its validator's committee directory (protocol/directory.h). The copy outlives an outage of the
// validator, so that clients still find the other members. The gateway verifies nothing: its clients do.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <optional>

#include "base/task.h"
#include "protocol/directory.h"
#include "protocol/messages.h"

namespace zef::gateway {

class DirectoryCache {
 public:
  static constexpr Duration copy_lasts = std::chrono::milliseconds(250);
  // How long a request waits for the validator, if an older copy exists.
  static constexpr Duration patience = std::chrono::seconds(1);

  // Empty if the validator does not respond.
  using Ask = std::function<Task<std::optional<protocol::Answer>>(const protocol::Query&)>;
  DirectoryCache(Executor& executor, Ask ask) : executor_(executor), ask_(std::move(ask)) {}

  // Null if the validator has never supplied one. The result is valid until the caller next suspends.
  [[nodiscard]] Task<const protocol::CommitteeDirectory*> get();

 private:
  Task<> update();
  Task<std::optional<protocol::CommitteeDirectory>> read();

  Executor& executor_;
  Ask ask_;
  std::optional<protocol::CommitteeDirectory> copy_;
  MonotonicTime next_update_ = MonotonicTime::min();
  bool is_updating_ = false;
  Event updated_{executor_};
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::gateway
