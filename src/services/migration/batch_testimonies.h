// Testimonies (docs/reference/epoch-rules.md, E11) for many proofs at once. Thread rule: the executor's thread.
#pragma once

#include "migration/batch_link.h"

namespace zef::migration {

// Turns each SubmitProof that a validator trusting the epochs from `from` on would refuse into a SubmitTestified, if
// enough members attest it.
[[nodiscard]] Task<void> add_testimonies(BatchLinks& links, ShardId shard, Epoch from,
                                         std::vector<BatchedQuery>& queries);

}  // namespace zef::migration
