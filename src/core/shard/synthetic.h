// Accounts without a history, with which a benchmark fills a store directly. Pure.
#pragma once

#include "shard/shard.h"

namespace zef::shard {

[[nodiscard]] Row synthetic_row(const Uid& uid, const PublicKey& owner, Balance balance, const Hash& head);

struct SyntheticTables {
  TableList tables;
  std::uint64_t accounts = 0;
  Balance balances = 0;
  std::vector<std::uint32_t> entries_sent{};  // by shard
  std::vector<std::uint32_t> entries_received{};
};
// The full snapshot of a shard that has only its genesis accounts, with these cold accounts added.
[[nodiscard]] Bytes synthetic_snapshot(Shard shard, SyntheticTables cold);

}  // namespace zef::shard
