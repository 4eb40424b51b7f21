// Publishes a healer's progress in its validator's report (protocol/reports.h). Thread rule: the executor's thread.
#pragma once

#include "migration/healer.h"
#include "protocol/reports.h"

namespace zef::migration {

// Changes the stored progress. If that made a difference, it prompts the own validator, and then the newest and the
// previous committee, whose healers may be waiting for it. Errors: those of the store.
[[nodiscard]] Task<Result<void>> publish_progress(const Healer::Parts& healer,
                                                  std::function<void(protocol::HealerProgress&)> change);

}  // namespace zef::migration
