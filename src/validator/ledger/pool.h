// Names of the workers of a pool: identical processes that share one certificate, and that a platform starts and stops
// (docs/operate/scaling.md, "Pools"). Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "base/executor.h"

namespace zef::ledger {

inline constexpr std::string_view auto_name = "auto";         // as the value of --name
inline constexpr std::string_view pool_certificate = "pool";  // pool.pem and pool.key
inline constexpr std::size_t pool_suffix_letters = 10;        // no digits: a name that ends in one has an ordinal

// A new name, such as "pool-kqzvbhtmwa".
[[nodiscard]] inline std::string pool_worker_name(Rng& rng) {
  std::string name = std::string(pool_certificate) + "-";
  for (std::size_t i = 0; i < pool_suffix_letters; ++i) name += static_cast<char>('a' + rng.below(26));
  return name;
}

[[nodiscard]] inline bool is_pool_worker(std::string_view name) {
  const std::size_t dash = pool_certificate.size();
  return name.size() == dash + 1 + pool_suffix_letters && name.starts_with(pool_certificate) && name[dash] == '-' &&
         std::ranges::all_of(name.substr(dash + 1), [](char c) { return c >= 'a' && c <= 'z'; });
}

}  // namespace zef::ledger
