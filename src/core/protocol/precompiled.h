// Only for the precompiled headers (cmake/optimization.cmake). The members of large variants take seconds to instantiate.
// A use of them here does that once, instead of once per module. Nothing calls these functions.
#pragma once

#include "base/task.h"
#include "protocol/messages.h"
#include "protocol/verification.h"

namespace zef::protocol::precompiled {

template <class... Types>
void copy_and_move() {
  const auto use = []<class T>(std::optional<T> value) {
    T copy = *value;
    copy = *value;
    *value = T(std::move(copy));
  };
  (use(std::optional<Types>()), ...);
}

inline void use_messages() { copy_and_move<Query, Answer, Refusal, Operation, Request, RequestOrder, Proof, Vote>(); }

inline Task<void> use_task() { co_return; }
inline Task<Result<void>> use_task_of_result() {
  co_await use_task();
  co_return co_await use_task_of_result();
}

}  // namespace zef::protocol::precompiled
