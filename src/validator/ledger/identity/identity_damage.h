// Tells damage to the objects `id` and `network`, which have no checksum, from another store. Nothing rewrites them
// automatically, because they are what exposes a wrong or emptied store. Pure.
#pragma once

#include <fmt/core.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/fixed_bytes.h"
#include "base/result.h"
#include "ledger/objects/ids.h"

namespace zef::ledger {

// The store is refused like a foreign one, but the error names the object.
[[nodiscard]] inline std::unexpected<Error> damaged_identity(std::string key, std::string_view what) {
  std::string message = fmt::format(
      "{}: {}. If only this object is affected, write it again, which keeps the validator's key "
      "(docs/incidents/alerts.md#store-damaged)",
      key, what);
  return std::unexpected(Error{ErrorKind::refused, std::move(message), ErrorCause::none, std::move(key)});
}

[[nodiscard]] inline std::unexpected<Error> lost_identity() {
  return damaged_identity(network_key(), "missing, although workers have used this store. Do not initialise it again");
}

// Whether two different values share more bytes than random ids or hashes ever do.
template <class Tag, std::size_t N>
[[nodiscard]] bool differs_slightly(const FixedBytes<Tag, N>& found, const FixedBytes<Tag, N>& expected) {
  std::size_t differing = 0;
  for (std::size_t i = 0; i < N; ++i) differing += found.bytes[i] != expected.bytes[i] ? 1U : 0U;
  return differing > 0 && differing <= N / 4;
}

}  // namespace zef::ledger
