#include "ledger/objects.h"

namespace zef::ledger {
namespace {

constexpr std::uint32_t head_version = 1;

std::string_view checkpoint_fault(const ShardEntry& entry, const ShardCheckpoint& checkpoint) {
  if (checkpoint.epoch == 0 || checkpoint.epoch > entry.epoch) return "the checkpoint has an invalid epoch";
  if (checkpoint.objects.empty() || checkpoint.objects.size() > checkpoint_objects_max)
    return "the checkpoint has no objects, or too many";
  if (!entry.lineage.empty()) {
    const LineageEntry& line = entry.lineage.front();
    if (line.epoch < checkpoint.epoch || (line.epoch == checkpoint.epoch && line.from < checkpoint.slot))
      return "the lineage starts before the checkpoint";
  }
  return {};
}

// What is wrong with an entry, or nothing.
std::string_view entry_fault(const ShardEntry& entry) {
  if (entry.checkpoint)
    if (const auto fault = checkpoint_fault(entry, *entry.checkpoint); !fault.empty()) return fault;
  std::uint64_t last_epoch = 0;
  for (std::size_t i = 0; i < entry.lineage.size(); ++i) {
    const LineageEntry& line = entry.lineage[i];
    if (line.epoch <= last_epoch || line.epoch > entry.epoch) return "lineage epochs are not in ascending order";
    last_epoch = line.epoch;
    if (!line.to) {
      if (i + 1 != entry.lineage.size()) return "an open lineage entry is not the last entry";
      if (line.worker != entry.owner || line.epoch != entry.epoch)
        return "the open lineage entry does not belong to the owner";
    } else if (*line.to <= line.from) {
      return "a lineage entry covers no slots";
    }
  }
  const bool open = !entry.lineage.empty() && !entry.lineage.back().to;
  if (open == (entry.owner == WorkerId{})) return "the owner does not match the open lineage entry";
  return {};
}

}  // namespace

std::unexpected<Error> corrupt_object(std::string_view key, std::string_view what) {
  const bool tracks_votes =
      key.starts_with(folder_of(group_key(0))) || key.ends_with("/head") || key == ballot_key() || key == format_key();
  return fail(
      ErrorKind::corrupt,
      fmt::format("{}: {}. Nothing was changed{}", key, what,
                  tracks_votes
                      ? ". Do not restore it from a copy: an older version can make the key sign twice. If the object "
                        "is damaged or lost, the validator needs a new key (docs/operate/runbooks/lost-store.md)"
                      : "; restore this object, and no other, from a copy of the store (never a whole .pack file), "
                        "then restart"));
}

Task<Result<std::optional<store::Object>>> get_object(store::ObjectStore& store, std::string key,
                                                      std::optional<store::Range> range) {
  auto got = co_await store.get(key, range);
  if (!got) co_return store_error(key, std::move(got.error()));
  co_return std::move(*got);
}

Task<Result<bool>> create_object(store::ObjectStore& store, std::string key, store::Content bytes) {
  auto put = co_await store.put_if_absent(key, std::move(bytes));
  if (!put) co_return store_error(key, std::move(put.error()));
  co_return std::holds_alternative<store::Created>(*put);
}

Task<Result<bool>> replace_object(store::ObjectStore& store, std::string key, store::Content bytes, store::Tag tag) {
  auto put = co_await store.put_if_match(key, std::move(bytes), std::move(tag));
  if (!put) co_return store_error(key, std::move(put.error()));
  co_return std::holds_alternative<store::Updated>(*put);
}

Task<Result<std::vector<std::string>>> list_objects(store::ObjectStore& store, std::string prefix, std::string after,
                                                    std::size_t limit) {
  auto keys = co_await store.list(prefix, std::move(after), limit);
  if (!keys) co_return store_error(prefix, std::move(keys.error()));
  co_return std::move(*keys);
}

Task<Result<void>> put_unless(store::ObjectStore& store, std::string key, store::Content bytes,
                              std::function<Result<bool>(ByteView)> keep) {
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const bool created, co_await create_object(store, key, bytes));
    if (created) co_return Result<void>{};
    ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, key));
    if (!got) continue;
    ZEF_CO_TRY_ASSIGN(const bool kept, keep(got->bytes));
    if (kept) co_return Result<void>{};
    ZEF_CO_TRY_ASSIGN(const bool replaced, co_await replace_object(store, key, bytes, got->tag));
    if (replaced) co_return Result<void>{};
  }
}

Task<Result<Bytes>> get_book(store::ObjectStore& store, std::string key, std::optional<store::Range> range) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, key, range));
  if (!got) co_return corrupt_object(key, "missing, although a checkpoint refers to it");
  co_return std::move(got->bytes);
}

Task<Result<bool>> replace_group(store::ObjectStore& store, Rng& rng, ShardGroup& next, store::Tag tag) {
  next.nonce = random_id<decltype(next.nonce)>(rng);
  return replace_object(store, group_key(next.group), encode_object(next), std::move(tag));
}

Task<Result<bool>> replace_head(store::ObjectStore& store, Rng& rng, Versioned<WorkerHead> head) {
  head.value.nonce = random_id<decltype(head.value.nonce)>(rng);
  return replace_object(store, head_key(head.value.worker), encode_object(head.value), std::move(head.tag));
}

Result<ShardGroup> decode_group(std::size_t group, ByteView bytes) {
  const std::string key = group_key(group);
  auto decoded = decode_object<ShardGroup>(key, bytes);
  if (!decoded) return decoded;
  if (decoded->version != map_version)
    return fail(ErrorKind::corrupt, fmt::format("{}: unsupported shard map version {} (this program reads version {}). "
                                                "Use the release that wrote it; never restore it from a copy",
                                                key, decoded->version, map_version));
  if (decoded->group != group || decoded->entries.size() != group_size)
    return corrupt_object(key, "wrong group number or size for this part of the shard map");
  for (std::size_t i = 0; i < group_size; ++i)
    if (const auto fault = entry_fault(decoded->entries[i]); !fault.empty())
      return corrupt_object(key, fmt::format("entry of shard {}: {}", group * group_size + i, fault));
  return decoded;
}

Task<Result<std::optional<Versioned<ShardGroup>>>> read_group_unless(store::ObjectStore& store, std::size_t group,
                                                                     store::Tag known) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, group_key(group)));
  if (!got)
    co_return fail(ErrorKind::not_found,
                   fmt::format("{} is missing: this store was not initialised, or its initialisation is incomplete",
                               group_key(group)));
  if (!known.text.empty() && got->tag == known) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(auto& decoded, decode_group(group, got->bytes));
  co_return Versioned<ShardGroup>{std::move(decoded), std::move(got->tag)};
}

Task<Result<Versioned<ShardGroup>>> read_group(store::ObjectStore& store, std::size_t group) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await read_group_unless(store, group, {}));
  co_return std::move(*got);
}

Result<WorkerHead> decode_head(const WorkerId& worker, ByteView bytes) {
  const std::string key = head_key(worker);
  auto decoded = decode_object<WorkerHead>(key, bytes);
  if (!decoded) return decoded;
  if (decoded->version != head_version)
    return fail(ErrorKind::corrupt, fmt::format("{}: unsupported worker head version {} (this program reads version "
                                                "{}). Use the release that wrote it; never restore it from a copy",
                                                key, decoded->version, head_version));
  if (decoded->worker != worker) return corrupt_object(key, "contains the head of a different worker");
  return decoded;
}

Task<Result<Versioned<WorkerHead>>> read_head(store::ObjectStore& store, WorkerId worker) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, head_key(worker)));
  if (!got) co_return corrupt_object(head_key(worker), "missing, although the shard map refers to this worker");
  ZEF_CO_TRY_ASSIGN(auto& decoded, decode_head(worker, got->bytes));
  co_return Versioned<WorkerHead>{std::move(decoded), std::move(got->tag)};
}

Result<std::variant<Segment, Seal>> decode_slot_of(const WorkerId& worker, Slot slot, ByteView bytes) {
  auto decoded = decode_slot(bytes);
  if (!decoded) return corrupt_object(slot_key(worker, slot), decoded.error().message);
  const auto* seal = std::get_if<Seal>(&*decoded);
  const WorkerId& named_worker = seal ? seal->worker : std::get<Segment>(*decoded).header.worker;
  const Slot named_slot = seal ? seal->slot : std::get<Segment>(*decoded).header.slot;
  if (named_worker != worker || named_slot != slot)
    return corrupt_object(slot_key(worker, slot),
                          fmt::format("contains slot {} of worker {}", named_slot, named_worker.hex()));
  return decoded;
}

Task<Result<void>> Patience::retry(Error error) {
  if (error.kind != ErrorKind::unavailable || executor_ == nullptr || ++tries_ > tries_max)
    co_return std::unexpected(std::move(error));
  co_await sleep_for(*executor_, delays_.take());
  co_return Result<void>{};
}

Task<Result<Bytes>> next_existing(Executor& executor, store::ObjectStore& store, ReadAhead& objects, std::string key,
                                  std::string_view if_missing) {
  auto got = co_await objects.next();
  for (Patience patience(&executor); !got; got = co_await store.get(key))
    ZEF_CO_TRY(co_await patience.retry(store_error(key, got.error()).error()));
  if (!*got) co_return corrupt_object(key, if_missing);
  co_return std::move((*got)->bytes);
}

}  // namespace zef::ledger
