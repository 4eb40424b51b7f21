// Checks of the locations that an operator names for a new store or anchor.
//
// Thread rule: blocking.
#pragma once

#include <string>

#include "base/result.h"

namespace zef::setup {

// Checks that the location is empty and fit for a validator. Errors, which name `flag`: refused, and the store's.
[[nodiscard]] Result<void> check_empty_store(const char* flag, const std::string& url);

}  // namespace zef::setup
