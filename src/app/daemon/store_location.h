// Compares store URLs by their spelling, after resolving local symbolic links. Two routes to one bucket are not
// recognised. Any thread.
#pragma once

#include <string>

#include "base/result.h"

namespace zef::daemon {

// One spelling for each location.
[[nodiscard]] std::string canonical_url(const std::string& url);
[[nodiscard]] bool is_same_store(const std::string& one, const std::string& other);
// Whether either location contains the other. An empty URL overlaps nothing.
[[nodiscard]] bool stores_overlap(const std::string& one, const std::string& other);
// Errors: invalid_input (a backup of the store would include the anchor).
[[nodiscard]] Result<void> check_anchor_is_apart(const std::string& anchor, const std::string& store);
// Why a restored backup could go unnoticed with this anchor, which may be empty; "" if it cannot.
[[nodiscard]] std::string rollback_risk(const std::string& anchor, const std::string& store);
// If the two URLs name a bucket of the same name at servers that are spelled differently: the anchor's prefix at the
// store's server. Otherwise "".
[[nodiscard]] std::string anchor_in_bucket_of(const std::string& anchor, const std::string& store);

}  // namespace zef::daemon
