// Calls a function when its block ends, also in a coroutine that is destroyed.
#pragma once

namespace zef {

template <class Action>
class AtExit {
 public:
  explicit AtExit(Action action) : action_(action) {}
  AtExit(const AtExit&) = delete;
  ~AtExit() { action_(); }

 private:
  Action action_;
};

}  // namespace zef
