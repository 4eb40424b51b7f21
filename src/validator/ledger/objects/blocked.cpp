#include "ledger/objects/blocked.h"

#include "base/mutant.h"

namespace zef::ledger {

Result<void> block(BlockedShards* blocked, protocol::ShardId shard, const Error& error) {
  if (blocked == nullptr || !is_damage(error) || mutant("damage_blocks_all_shards")) return std::unexpected(error);
  blocked->emplace(shard, error);
  return {};
}

}  // namespace zef::ledger
