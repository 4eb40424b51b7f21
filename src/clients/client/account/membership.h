// A member's side of a shared account (docs/reference/protocol.md, "Shared accounts"). Any thread.
#pragma once

#include <vector>

#include "client/connection/outcome.h"
#include "crypto/keys.h"
#include "protocol/group.h"

namespace zef::client {

struct Membership {
  Group group;
  std::vector<crypto::SigningKey> keys;  // of at least one member

  // Whether these keys reach the threshold without other members.
  [[nodiscard]] bool suffices() const { return keys.size() >= group.threshold; }
};

}  // namespace zef::client
