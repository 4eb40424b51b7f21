// Names of store errors, for assertions.
#pragma once

#include <string_view>

#include "store/object_store.h"

namespace zef::store {

[[nodiscard]] constexpr std::string_view name_of(StoreErrorKind kind) {
  switch (kind) {
    case StoreErrorKind::throttled: return "throttled";
    case StoreErrorKind::unavailable: return "unavailable";
    case StoreErrorKind::ambiguous: return "ambiguous";
    case StoreErrorKind::denied: return "denied";
    case StoreErrorKind::corrupt: return "corrupt";
    case StoreErrorKind::invalid: return "invalid";
  }
  return "unknown";
}

}  // namespace zef::store
