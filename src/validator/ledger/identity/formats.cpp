#include "ledger/identity/formats.h"

#include <algorithm>

#include "base/mutant.h"
#include "ledger/anchor/anchor.h"
#include "ledger/anchor/ballot_store.h"
#include "ledger/checkpoints/checkpoint_header.h"
#include "ledger/identity/store_id.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/takeover.h"

namespace zef::ledger {
namespace {

// The object `formats/<worker>`.
struct Declaration {
  std::uint32_t reads = 0;  // up to this format
  std::uint32_t began = 0;  // the store's format at the worker's start
  static constexpr auto fields = codec::fields<&Declaration::reads, &Declaration::began>;
};

std::string declaration_key(const WorkerId& worker) { return "formats/" + worker.hex(); }

// A damaged declaration names no format.
Task<Result<std::optional<Declaration>>> read_declaration(store::ObjectStore& store, WorkerId worker) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, declaration_key(worker)));
  if (!got) co_return std::nullopt;
  co_return codec::decode<Declaration>(got->bytes).value_or(Declaration{});
}

// The format that the bytes name, or nothing if they lack a valid checksum. Formats 2 to 4 have none.
Result<std::optional<std::uint32_t>> format_in(ByteView bytes) {
  const auto checked = decode_checksummed<std::uint32_t>(bytes);
  const std::uint32_t format = checked.value_or(codec::decode<std::uint32_t>(bytes).value_or(0));
  if (format <= store_format) return checked;
  return fail(ErrorKind::refused, fmt::format("this store has format {}, but this program reads only up to format {}: "
                                              "use the validator's release or a later one",
                                              format, store_format));
}

// Empty if the object is missing or damaged.
Task<Result<std::optional<std::uint32_t>>> read_format(store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await allowing_damage(get_object(store, std::move(key))));
  if (!got || !*got) co_return std::nullopt;
  co_return format_in((*got)->bytes);
}

Task<Result<void>> raise(store::ObjectStore& store, std::string key, std::uint32_t format) {
  return put_unless(store, std::move(key), encode_checksummed(format), [format](ByteView present) -> Result<bool> {
    ZEF_TRY_ASSIGN(const auto& named, format_in(present));
    return named >= format;
  });
}

// The objects `format` and `upgraded`.
auto read_both(Executor& executor, store::ObjectStore& store) {
  return both(&executor, read_format(store, format_key()), read_format(store, upgraded_key));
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

// The lowest format that an owner of shards needs. Release 0.5.0 can raise the format beside a worker of format 1, whose
// history index may be in no checkpoint yet. Before format 6, a missing declaration may have been such a worker's.
Task<Result<std::uint32_t>> format_of_owner(store::ObjectStore& store, const WorkerHead& owner, std::uint32_t format) {
  if (std::holds_alternative<Sealed>(owner.state)) co_return store_format;
  ZEF_CO_TRY_ASSIGN(const auto& declared, co_await read_declaration(store, owner.worker));
  if (!declared) co_return format == store_format || mutant("undeclared_worker_is_current") ? store_format : 0;
  co_return declared->began == served_format_min ? std::min(declared->reads, store_format) : 0;
}

// The highest format in which the store can be served, or 0 if it holds outdated objects.
Task<Result<std::uint32_t>> survey(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& named, co_await read_format(store, format_key()));
  std::uint32_t format = std::max(named.value_or(0), served_format_min);
  // The owners come first: one that is found to be sealed has published its last checkpoint.
  ZEF_CO_TRY_ASSIGN(const auto& map, co_await allowing_damage(survey_map(executor, store)));
  const std::vector<WorkerHead> owners = map ? map->owners : std::vector<WorkerHead>();
  const auto check_owner = [&](std::size_t i) { return format_of_owner(store, owners[i], format); };
  ZEF_CO_TRY_ASSIGN(const auto& needed,
                    co_await gather<std::uint32_t>(executor, owners.size(), group_count, check_owner));
  const auto check = [&](std::size_t group) { return is_group_outdated(executor, store, group); };
  ZEF_CO_TRY_ASSIGN(const auto& groups, co_await gather<bool>(executor, group_count, group_count, check));
  for (const std::uint32_t by_owner : needed) format = std::min(format, by_owner);
  co_return std::ranges::any_of(groups, std::identity()) ? 0 : format;
}

struct Served {
  std::uint32_t format = store_format;
  bool is_surveyed = false;  // `upgraded` is due
};

Task<Result<Served>> find_served_format(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& read, co_await read_both(executor, store));
  const std::optional<std::uint32_t> marked = read.second;
  if (marked && *marked >= served_format_min) co_return Served{*marked};
  if (!marked || mutant("unfinished_upgrade_surveyed")) {
    ZEF_CO_TRY_ASSIGN(const bool initialised, co_await is_initialised(store));
    if (!initialised) co_return Served{};
    const auto format = co_await survey(executor, store);
    if (!format) co_return with_context("cannot verify the store's format", format.error());
    if (*format >= served_format_min) co_return Served{*format, true};
  }
  Error error{ErrorKind::refused,
              "this store has the format of an earlier release: stop all processes of the validator, run 'zef store "
              "upgrade', then start them again. Nothing was changed"};
  error.object = upgraded_key;
  co_return std::unexpected(std::move(error));
}

}  // namespace

Task<Result<void>> check_not_newer(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY(co_await read_both(executor, store));
  co_return Result<void>{};
}

Task<Result<bool>> holds_outdated_objects(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const std::uint32_t format, co_await survey(executor, store));
  co_return format < served_format_min;
}

Task<Result<std::uint32_t>> check_format(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const Served& served, co_await find_served_format(executor, store));
  co_return served.format;
}

Task<Result<std::uint32_t>> check_and_mark_format(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const Served& served, co_await find_served_format(executor, store));
  if (served.is_surveyed) ZEF_CO_TRY(co_await mark_upgraded(store, served.format));
  co_return served.format;
}

Task<Result<bool>> is_upgraded(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& marked, co_await read_format(store, upgraded_key));
  co_return marked == store_format;
}

Task<Result<void>> declare_worker(store::ObjectStore& store, WorkerId self) {
  const Declaration declaration{.reads = store_format, .began = served_format_min};
  ZEF_CO_TRY(co_await create_object(store, declaration_key(self), encode_object(declaration)));
  co_return Result<void>{};
}

Task<Result<bool>> reads_this_format(store::ObjectStore& store, WorkerId worker) {
  ZEF_CO_TRY_ASSIGN(const auto& declared, co_await read_declaration(store, worker));
  co_return declared && declared->reads == store_format;
}

Task<Result<void>> write_format(store::ObjectStore& store, std::uint32_t format) {
  return raise(store, format_key(), format);
}

Task<Result<void>> mark_upgraded(store::ObjectStore& store, std::uint32_t format) {
  return raise(store, upgraded_key, format);
}

Task<Result<void>> repair_format(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& marked, co_await read_format(store, upgraded_key));
  co_return co_await write_format(store, std::max(marked.value_or(0), served_format_min));
}

Task<Result<void>> mark_upgrade_begun(store::ObjectStore& store) {
  return put_unless(store, upgraded_key, encode_checksummed(std::uint32_t{0}), [](ByteView present) -> Result<bool> {
    ZEF_TRY_ASSIGN(const auto& named, format_in(present));
    return named == 0U;
  });
}

Task<Result<void>> prepare_format(store::ObjectStore& store, Rng& rng, std::uint32_t format) {
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await read_owners_or_marker(store));
  if (!owners.tag) ZEF_CO_TRY(co_await write_owners(store, rng, owners));
  ZEF_CO_TRY_ASSIGN(const auto& named, co_await read_format(store, format_key()));
  if (named.value_or(0) < served_format_min) ZEF_CO_TRY(co_await create_ballot(store));
  ZEF_CO_TRY(co_await copy_ballot(store, store));
  co_return co_await write_format(store, format);
}

}  // namespace zef::ledger
