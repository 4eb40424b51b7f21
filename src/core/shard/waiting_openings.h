// Openings that a shard has executed, but whose accounts do not exist yet. Pure; the shard's thread.
#pragma once

#include "shard/shard.h"

namespace zef::shard {

// H12: the parent of some account that an effect in the shard's outboxes will open, and that the sweep of this epoch must
// then migrate. Empty if there is none.
[[nodiscard]] std::optional<Uid> parent_of_unswept_opening(const Shard& shard, Epoch epoch);

}  // namespace zef::shard
