// Checks of the locations that an operator names for a new store or anchor. URLs are compared by their spelling, after
// resolving local symbolic links, so two routes to one bucket are not recognised.
//
// Thread rule: blocking.
#pragma once

#include <string>

#include "base/result.h"

namespace zef::setup {

[[nodiscard]] bool is_same_store(const std::string& one, const std::string& other);
// Whether either location contains the other. An empty URL overlaps nothing.
[[nodiscard]] bool stores_overlap(const std::string& one, const std::string& other);
// Errors: invalid_input (a backup of the store would include the anchor).
[[nodiscard]] Result<void> check_anchor_is_apart(const std::string& anchor, const std::string& store);

// Checks that the location is empty and fit for a validator. Errors, which name `flag`: refused, and the store's.
[[nodiscard]] Result<void> check_empty_store(const char* flag, const std::string& url);

}  // namespace zef::setup
