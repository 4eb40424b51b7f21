// The refusal that workers and balancers give for a blocked shard (ledger/objects/blocked.h). Pure.
#pragma once

#include <string>
#include <string_view>

#include "protocol/refusal_prefixes.h"

namespace zef::ledger {

// `damage` describes the blocking object, and begins with its key. Clients learn that key, but not the store's error.
[[nodiscard]] inline std::string blocked_shard_refusal(std::string_view damage) {
  return std::string(protocol::permanent_refusal_prefix) + "a shard is blocked, because the stored object " +
         std::string(damage.substr(0, damage.find_first_of(":, "))) + " is damaged, missing or stale";
}

}  // namespace zef::ledger
