// Checks whether a store is publicly readable, by requesting an object without credentials, at the address where the
// store itself reads. A validator's own store must be closed, its public buckets open (docs/operate/object-stores.md).
//
// Thread rule: the executor's thread.
#pragma once

#include <string>
#include <string_view>

#include "base/executor.h"
#include "base/task.h"

namespace zef::store {

enum class Exposure {
  open,     // anonymous reads succeed
  closed,   // anonymous reads are refused
  unknown,  // a local store, or no response
};

// One GET, without retries. `key` names an object that is there.
[[nodiscard]] Task<Exposure> exposure_of(Executor& executor, std::string store_url, std::string key);

// For the operator of a store that was found open and must not be, or closed and shall be open: what to set.
[[nodiscard]] std::string too_open(std::string_view store_url);
[[nodiscard]] std::string too_closed(std::string_view store_url);

}  // namespace zef::store
