#include "ledger/upgrade.h"

#include "ledger/anchor.h"
#include "ledger/ballot_store.h"
#include "ledger/copies.h"
#include "ledger/public_urls.h"
#include "ledger/seat.h"

namespace zef::ledger {
namespace {

Task<Result<void>> check_owners_read_anchors(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& map, co_await read_map(executor, store));
  for (const WorkerHead& head : map.workers) {
    if (!std::holds_alternative<Active>(head.state) || head.version == anchored_head_version) continue;
    ZEF_CO_TRY_ASSIGN(const auto& declared, co_await read_worker_format(store, head.worker));
    if (!declared || declared->reads < std::to_underlying(StoreFormat::anchored))
      co_return fail(
          ErrorKind::refused,
          fmt::format(
              "worker {} last ran an earlier release: start this release in every process of the validator first",
              head.name));
  }
  co_return Result<void>{};
}

Task<Result<ShardGroup>> upgrade_group(store::ObjectStore& store, Rng& rng, std::size_t group) {
  for (;;) {
    ZEF_CO_TRY_ASSIGN(auto& got, co_await read_group(store, group));
    if (std::exchange(got.value.version, anchored_map_version) == anchored_map_version) co_return std::move(got.value);
    ZEF_CO_TRY(co_await replace_group(store, rng, got.value, std::move(got.tag)));
  }
}

}  // namespace

Task<Result<void>> upgrade_store(Executor& executor, store::ObjectStore& store, Rng& rng) {
  ZEF_CO_TRY(co_await check_initialised(store));
  ZEF_CO_TRY(co_await read_format(store));  // refuses the store of a later release
  ZEF_CO_TRY(co_await check_owners_read_anchors(executor, store));
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await read_owners_or_marker(store));
  if (!owners.tag) ZEF_CO_TRY(co_await write_owners(store, rng, owners));
  ZEF_CO_TRY(co_await copy_ballot(store, store));
  ZEF_CO_TRY(co_await raise_format(store, StoreFormat::anchored));
  co_return co_await finish_upgrade(executor, store, rng);
}

Task<Result<void>> finish_upgrade(Executor& executor, store::ObjectStore& store, Rng& rng) {
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await read_owners_or_marker(store));  // A1: before the map
  for (const char* key : {newcomer_key, public_urls_key}) ZEF_CO_TRY(co_await ensure_copy(store, key));
  ZEF_CO_TRY_ASSIGN(auto& groups,
                    co_await gather<ShardGroup>(executor, group_count, group_count,
                                                [&](std::size_t group) { return upgrade_group(store, rng, group); }));
  if (owners.value.enrolment) co_return Result<void>{};
  // A validator that is stopped or at rest is protected from now on, not from its next start.
  std::vector<OwnedShard> entries;
  for (ShardGroup& group : groups)
    for (std::size_t i = 0; i < group_size; ++i)
      entries.push_back({shard_in(group.group, i), std::move(group.entries[i])});
  ZEF_CO_TRY(co_await anchor_owners(executor, store, rng, owners, entries));
  co_return Result<void>{};
}

Task<Result<bool>> is_upgrade_unfinished(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& survey, co_await survey_map(executor, store));
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await read_owners_or_marker(store));
  const bool is_internal = owners.intact && !owners.value.enrolment;  // an enrolment follows a complete upgrade
  for (const ShardGroup& group : survey.groups) {
    if (group.version != anchored_map_version) co_return true;
    for (std::size_t i = 0; i < group_size && is_internal; ++i)
      if (group.entries[i].checkpoint && owners.value.shards[shard_in(group.group, i).value()].epoch == 0)
        co_return true;
  }
  co_return false;
}

Task<Result<void>> upgrade_head(store::ObjectStore& store, Rng& rng, WorkerId self) {
  for (;;) {
    ZEF_CO_TRY_ASSIGN(auto& head, co_await read_head(store, self));
    if (!std::holds_alternative<Active>(head.value.state))
      co_return fail(ErrorKind::fenced, "another process has sealed this worker's WAL");
    if (std::exchange(head.value.version, anchored_head_version) == anchored_head_version) co_return Result<void>{};
    ZEF_CO_TRY(co_await replace_head(store, rng, std::move(head)));
  }
}

}  // namespace zef::ledger
