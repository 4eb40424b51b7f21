// Catches up a validator from the books that others publish. Thread rule: the main thread; blocking.
#pragma once

#include "audit/follower.h"
#include "setup/peers.h"

namespace zef::setup {

struct FollowRequest : NetworkFlags {
  std::vector<std::string> from;
  std::string to;
  bool watch = false;
  std::uint64_t every = 60;  // seconds
};

using OnFollowPass = std::function<void(const audit::Follower::Metrics& total, bool failed)>;
// With `watch`, continues until Ctrl-C. Otherwise it reads every source once, and returns the first error.
[[nodiscard]] Result<void> follow_books(FollowRequest request, const OnFollowPass& on_pass);

}  // namespace zef::setup
