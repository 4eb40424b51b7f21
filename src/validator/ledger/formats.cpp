#include "ledger/formats.h"

#include <algorithm>

#include "base/mutant.h"
#include "ledger/anchor.h"
#include "ledger/ballot_store.h"
#include "ledger/checkpoint_header.h"
#include "ledger/checksummed.h"
#include "ledger/objects.h"
#include "ledger/store_id.h"
#include "ledger/takeover.h"

namespace zef::ledger {
namespace {

// Whether the bytes name today's format. Formats 2 to 4 have no checksum.
Result<bool> names_this_format(ByteView bytes) {
  const std::uint32_t format =
      decode_checksummed<std::uint32_t>(bytes).value_or(codec::decode<std::uint32_t>(bytes).value_or(0));
  if (format <= store_format) return format == store_format;
  return fail(ErrorKind::refused, fmt::format("this store has format {}, but this program reads only up to format {}: "
                                              "use the validator's release or a later one",
                                              format, store_format));
}

// Empty if the object is missing or lacks a valid checksum.
Task<Result<std::optional<bool>>> holds_this_format(store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await allowing_damage(get_object(store, std::move(key))));
  if (!got || !*got) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(const bool is_current, names_this_format((*got)->bytes));
  co_return is_current || decode_checksummed<std::uint32_t>((*got)->bytes) ? std::optional(is_current) : std::nullopt;
}

// Whether `upgraded` names today's format. Empty if it is missing or damaged.
Task<Result<std::optional<bool>>> is_marked(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& read, co_await both(&executor, holds_this_format(store, format_key()),
                                                    holds_this_format(store, upgraded_key)));
  co_return read.second;
}

// Other shards' parts do not count, because an object outlives the parts that later checkpoints have replaced.
Task<Result<bool>> has_outdated_part(store::ObjectStore& store, const ShardGroup& group, CheckpointName name) {
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await read_checkpoint_header(store, group.group, name));
  if (is_outdated_header(bytes)) co_return true;
  ZEF_CO_TRY_ASSIGN(const auto& header, decode_checkpoint_header(group.group, name, bytes));
  co_return std::ranges::any_of(header.parts, [&](const PartHeader& part) {
    const auto& checkpoint = group.entries[part.shard.value() % group_size].checkpoint;
    return part.has_history_index() && checkpoint && std::ranges::count(checkpoint->objects, name) > 0;
  });
}

Task<Result<bool>> is_group_outdated(Executor& executor, store::ObjectStore& store, std::size_t number) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, group_key(number)));
  if (!got) co_return corrupt_object(group_key(number), "missing");
  if (is_outdated_group(got->bytes)) co_return true;
  ZEF_CO_TRY_ASSIGN(const auto& group, decode_group(number, got->bytes));
  if (mutant("format_check_skips_checkpoints")) co_return false;
  const std::vector<CheckpointName> names = checkpoints_of(group);
  const auto check = [&](std::size_t i) { return has_outdated_part(store, group, names[i]); };
  ZEF_CO_TRY_ASSIGN(const auto& outdated, co_await gather<bool>(executor, names.size(), 4, check));
  co_return std::ranges::any_of(outdated, std::identity());
}

// Release 0.5.0 can raise the format beside a worker of format 1, whose history index may be in no checkpoint yet. Its
// workers declare the format that they read and the one in which they began. Ours declare nothing.
Task<Result<bool>> runs_in_earlier_format(store::ObjectStore& store, const WorkerHead& owner) {
  if (std::holds_alternative<Sealed>(owner.state)) co_return false;
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, "formats/" + owner.worker.hex()));
  co_return got && got->bytes != codec::encode(std::pair(store_format, store_format));
}

// Returns whether `upgraded` is due.
Task<Result<bool>> check_unless_marked(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& marked, co_await is_marked(executor, store));
  if (marked == true) co_return false;
  if (!marked.has_value() || mutant("unfinished_upgrade_surveyed")) {
    ZEF_CO_TRY_ASSIGN(const bool initialised, co_await is_initialised(store));
    if (!initialised) co_return false;
    const auto outdated = co_await holds_outdated_objects(executor, store);
    if (!outdated) co_return with_context("cannot verify the store's format", outdated.error());
    if (!*outdated) co_return true;
  }
  Error error{ErrorKind::refused,
              "this store has the format of an earlier release: stop all processes of the validator, run 'zef store "
              "upgrade', then start them again. Nothing was changed"};
  error.object = upgraded_key;
  co_return std::unexpected(std::move(error));
}

}  // namespace

Task<Result<void>> check_not_newer(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY(co_await is_marked(executor, store));
  co_return Result<void>{};
}

Task<Result<bool>> holds_outdated_objects(Executor& executor, store::ObjectStore& store) {
  // The owners come first: one that is found to be sealed has published its last checkpoint.
  ZEF_CO_TRY_ASSIGN(const auto& map, co_await allowing_damage(survey_map(executor, store)));
  const std::vector<WorkerHead> owners = map ? map->owners : std::vector<WorkerHead>();
  const auto check_owner = [&](std::size_t i) { return runs_in_earlier_format(store, owners[i]); };
  ZEF_CO_TRY_ASSIGN(const auto& earlier, co_await gather<bool>(executor, owners.size(), group_count, check_owner));
  const auto check = [&](std::size_t group) { return is_group_outdated(executor, store, group); };
  ZEF_CO_TRY_ASSIGN(const auto& groups, co_await gather<bool>(executor, group_count, group_count, check));
  co_return std::ranges::any_of(earlier, std::identity()) || std::ranges::any_of(groups, std::identity());
}

Task<Result<void>> check_format(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY(co_await check_unless_marked(executor, store));
  co_return Result<void>{};
}

Task<Result<void>> check_and_mark_format(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const bool due, co_await check_unless_marked(executor, store));
  co_return due ? co_await mark_upgraded(store) : Result<void>{};
}

Task<Result<void>> write_format(store::ObjectStore& store) {
  return put_unless(store, format_key(), encode_checksummed(store_format), names_this_format);
}

Task<Result<void>> mark_upgraded(store::ObjectStore& store) {
  return put_unless(store, upgraded_key, encode_checksummed(store_format), names_this_format);
}

Task<Result<void>> mark_upgrade_begun(store::ObjectStore& store) {
  return put_unless(store, upgraded_key, encode_checksummed(std::uint32_t{0}), [](ByteView present) -> Result<bool> {
    ZEF_TRY(names_this_format(present));
    return decode_checksummed<std::uint32_t>(present) == 0U;
  });
}

Task<Result<void>> prepare_format(store::ObjectStore& store, Rng& rng) {
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await read_owners_or_marker(store));
  if (!owners.tag) ZEF_CO_TRY(co_await write_owners(store, rng, owners));
  ZEF_CO_TRY(co_await copy_ballot(store, store));
  co_return co_await write_format(store);
}

}  // namespace zef::ledger
