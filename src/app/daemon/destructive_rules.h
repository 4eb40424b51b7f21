// The settings of a bucket that delete, archive or lock a validator's objects, as far as its credentials may read them.
//
// Thread rule: the executor's thread.
#pragma once

#include <string>
#include <vector>

#include "store/server_store.h"

namespace zef::daemon {

// Empty if the bucket does not respond within `limit`: other checks report that.
[[nodiscard]] Task<store::BucketHazards> hazards_within(Executor& executor, store::ServerStore& bucket, Duration limit);

// For a bucket that is about to become a store or an anchor. Errors: refused.
[[nodiscard]] Task<Result<void>> check_no_destructive_rule(Executor& executor, store::ServerStore& bucket);

}  // namespace zef::daemon
