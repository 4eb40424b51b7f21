// A balancer holds a query that a worker refuses as Unavailable, because another worker may soon serve it. A refusal
// whose cause no retry can remove starts with this prefix, and balancers pass it on at once. Pure.
#pragma once

#include <string>
#include <string_view>

namespace zef::ledger {

inline constexpr std::string_view lasting_refusal_prefix = "this validator cannot vote: ";

// For a query about a shard that `damage` blocks. Clients learn the object's key, but not the store's error.
[[nodiscard]] inline std::string blocked_shard_refusal(std::string_view damage) {
  return std::string(lasting_refusal_prefix) + "a shard is blocked, because the stored object " +
         std::string(damage.substr(0, damage.find_first_of(":, "))) + " is damaged, missing or stale";
}

}  // namespace zef::ledger
