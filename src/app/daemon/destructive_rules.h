// The settings of a bucket that delete, archive or lock a validator's objects, as far as its credentials may read them.
//
// Thread rule: the executor's thread.
#pragma once

#include <string>
#include <vector>

#include "store/server_store.h"

namespace zef::daemon {

// A bucket that does not respond within `limit` has unread rules.
[[nodiscard]] Task<store::BucketHazards> hazards_within(Executor& executor, store::ServerStore& bucket, Duration limit);

// For a bucket that is about to become a store or an anchor. Errors: refused, unavailable (its rules are unread).
[[nodiscard]] Task<Result<void>> check_no_destructive_rule(Executor& executor, store::ServerStore& bucket);

}  // namespace zef::daemon
