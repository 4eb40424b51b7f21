#include "daemon/destructive_rules.h"

#include <fmt/core.h>

#include "base/concurrent.h"
#include "ledger/objects/parallel.h"

namespace zef::daemon {

Task<store::BucketHazards> hazards_within(Executor& executor, store::ServerStore& bucket, Duration limit) {
  std::optional<store::BucketHazards> found;
  TaskScope scope;
  co_await spawn_and_wait(executor, scope, ledger::await_into(bucket.hazards(), found), limit);
  co_return found.value_or(store::BucketHazards{store::unread_rules()});
}

Task<Result<void>> check_no_destructive_rule(Executor& executor, store::ServerStore& bucket) {
  const store::BucketHazards hazards = co_await hazards_within(executor, bucket, std::chrono::minutes(1));
  for (const auto& [harm, what] : hazards) {
    if (harm == store::BucketHazard::Harm::unread) co_return fail(ErrorKind::unavailable, what);
    if (harm == store::BucketHazard::Harm::loss)
      co_return fail(ErrorKind::refused, fmt::format("{}, which would cost the validator its key: remove that rule, or "
                                                     "use another bucket (docs/operate/object-stores.md)",
                                                     what));
  }
  co_return Result<void>{};
}

}  // namespace zef::daemon
