// Checks that a validator outside the committee has not been deceived (E11). Until it learns of an epoch, it trusts keys
// that this epoch has retired, so it may have executed a request that those keys have forged since.
//
// Thread rule: the executor's thread. The arguments outlive the task.
#pragma once

#include "migration/batch_link.h"

namespace zef::migration {

// Whether a member of some committee from epoch `since` on is no member of the newest one.
[[nodiscard]] bool has_retired_keys_since(const Network& network, Epoch since);

// Compares the last request of each account that the validator has used with the committee. The validator must know the
// newest epoch. Errors: refused (it has executed a request that the committee denies), unavailable.
[[nodiscard]] Task<Result<void>> check_own_history(BatchLinks& links, ValidatorConnection& own);

}  // namespace zef::migration
