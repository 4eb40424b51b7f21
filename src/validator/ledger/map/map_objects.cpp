#include "ledger/map/map_objects.h"

#include "base/check.h"

namespace zef::ledger {

Task<Result<bool>> replace_group(store::ObjectStore& store, Rng& rng, ShardGroup& next, std::optional<store::Tag> tag) {
  ZEF_CHECK(next.group < group_count);
  ZEF_CHECK(next.entries.size() == group_size);
  ZEF_CHECK(next.version >= map_version);
  next.nonce = random_id<decltype(next.nonce)>(rng);
  ++next.revision;
  for (ShardEntry& entry : next.entries) {
    for (LineageEntry& range : entry.lineage) {
      if (range.id != 0) continue;
      range.id = rng.next_u64() | 1U;
      range.revision = next.revision;
    }
  }
  return write_object(store, group_key(next.group), store::content(encode_group(next)), std::move(tag));
}

Task<Result<bool>> replace_head(store::ObjectStore& store, Rng& rng, Versioned<WorkerHead> head) {
  // A3: only the anchored version stores the revisions that justify `trim`.
  ZEF_CHECK(head.value.version >= head_version || head.value.trim_revisions == decltype(WorkerHead::trim_revisions){});
  ZEF_COSTLY_CHECK(decode_head(head.value.worker, encode_head(head.value)).has_value());  // the worker stays sealable
  head.value.nonce = random_id<decltype(head.value.nonce)>(rng);
  return write_object(store, head_key(head.value.worker), store::content(encode_head(head.value)), std::move(head.tag));
}

WorkerHead substitute_head(const WorkerId& worker) { return {.worker = worker, .state = Sealing{}}; }

Task<Result<std::optional<Versioned<ShardGroup>>>> read_group_unless(store::ObjectStore& store, std::size_t group,
                                                                     store::Tag known) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, group_key(group)));
  if (!got)
    co_return fail(
        ErrorKind::not_found,
        fmt::format("{} is missing: this store was not initialised, or has lost that object", group_key(group)));
  if (!known.text.empty() && got->tag == known) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(auto& decoded, decode_group(group, got->bytes));
  co_return Versioned<ShardGroup>{std::move(decoded), std::move(got->tag)};
}

Task<Result<Versioned<ShardGroup>>> read_group(store::ObjectStore& store, std::size_t group) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await read_group_unless(store, group, {}));
  co_return std::move(*got);
}

Task<Result<Versioned<WorkerHead>>> read_head(store::ObjectStore& store, WorkerId worker) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, head_key(worker)));
  if (!got) co_return corrupt_object(head_key(worker), "missing, although the shard map refers to this worker");
  ZEF_CO_TRY_ASSIGN(auto& decoded, decode_head(worker, got->bytes));
  co_return Versioned<WorkerHead>{std::move(decoded), std::move(got->tag)};
}

}  // namespace zef::ledger
