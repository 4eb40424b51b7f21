// Why the upgrade loses nothing. It deletes no data, and it changes no state and no WAL position: a shard's new chain
// has the bytes of the old one, with books in place of the index. It acts as a worker that has taken over all shards,
// so the rules of takeover protect it from earlier workers, from later ones, and from their garbage collection. One
// compare-and-set of a shard group replaces its chains, after their books were read back and compared with their states.
// From its first write to its last, `upgraded` keeps servers out, and makes a repeated upgrade take every step again.
//
// A store of format 5 needs no conversion, and keeps serving: the upgrade only fences the workers of earlier releases.
#include "upgrade/upgrade.h"

#include <set>

#include "base/log.h"
#include "base/mutant.h"
#include "books/book.h"
#include "crypto/sha256.h"
#include "ledger/anchor/anchor.h"
#include "ledger/identity/formats.h"
#include "ledger/identity/seat.h"
#include "ledger/identity/store_identity.h"
#include "ledger/map/map_objects.h"
#include "ledger/map/roster.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/copies.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "ledger/public_urls.h"
#include "upgrade/conversion.h"
#include "upgrade/history_check.h"

namespace zef::upgrade {
namespace {

using namespace ledger;
using protocol::ShardId;

constexpr std::size_t groups_at_a_time = 4;  // each keeps its checkpoints in memory
// That of a single worker, so that the next worker of this name takes over whatever is assigned to no other.
constexpr const char* worker_name = "w0";
constexpr const char* fenced_key = "fenced";
constexpr std::size_t keys_per_page = 1000;  // of the workers' listing: what an interrupted pass may have to repeat

struct Upgrade {
  Executor& executor;
  store::ObjectStore& store;
  Rng& rng;
  UpgradeOptions options;
  StoreIdentity identity;
  WorkerIdentity self{
      .id = random_id<WorkerId>(rng), .name = worker_name, .client_address = {}, .internal_address = {}};
  std::uint32_t next_number = 0;  // of its books and checkpoints
  std::vector<Evidence> evidence{};
  std::set<WorkerId> seen_sealed{};
  bool needs_pass = false;  // a shard group was readable by earlier workers since the last pass began
  bool is_served = false;   // a worker runs this release
};

std::unexpected<Error> interrupted_by_worker() {
  return fail(ErrorKind::fenced,
              "a worker has started during the upgrade: stop all processes of the validator, and whatever restarts "
              "them, then run 'zef store upgrade' again. Nothing is lost");
}

// ---- the shard map

Task<Result<Versioned<ShardGroup>>> read_any_group(store::ObjectStore& store, std::size_t number) {
  const std::string key = group_key(number);
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, key));
  if (!got || !is_outdated_group(got->bytes)) co_return co_await read_group(store, number);
  ZEF_CO_TRY_ASSIGN(auto& group, decode_object<ShardGroup>(key, got->bytes));
  ZEF_CO_TRY(check_group(number, group, got->bytes));
  co_return Versioned<ShardGroup>{std::move(group), std::move(got->tag)};
}

// Finds what it can before the first write. An outdated group may also be a stale one, in a store that was upgraded
// long ago.
Task<Result<void>> check_map(Upgrade& run) {
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await read_owners(run.store));  // A1: first, or it may lead the map
  for (std::size_t number = 0; number < group_count; ++number) {
    ZEF_CO_TRY_ASSIGN(const auto& group, co_await read_any_group(run.store, number));
    for (std::size_t i = 0; i < group_size && !mutant("upgrade_accepts_stale_map"); ++i)
      ZEF_CO_TRY(check_follows(owners.value, shard_in(number, i), group.value.entries[i]));
    for (const CheckpointName& name : checkpoints_of(group.value))
      ZEF_CO_TRY(co_await read_checkpoint_header(run.store, number, name));
  }
  co_return Result<void>{};
}

Task<Result<void>> raise_group(Upgrade& run, std::size_t number, std::uint32_t version) {
  for (;;) {
    ZEF_CO_TRY_ASSIGN(auto& got, co_await read_any_group(run.store, number));
    if (std::exchange(got.value.version, version) >= version) co_return Result<void>{};
    run.needs_pass = true;
    ZEF_CO_TRY(co_await replace_group(run.store, run.rng, got.value, std::move(got.tag)));
  }
}

// ---- fencing

Task<Result<WorkerHead>> seal(Upgrade& run, WorkerId worker) {
  ZEF_CO_TRY(co_await seal_worker({&run.executor, run.store, run.rng, run.self.id}, worker));
  ZEF_CO_TRY_ASSIGN(auto& head, co_await read_head(run.store, worker));
  co_return std::move(head.value);
}

// Takes over all shards. Also seals the workers without shards, which could otherwise receive some later. Returns the
// heads of all other workers, but for damaged ones: the takeover has failed if the map needed one of those.
Task<Result<std::vector<WorkerHead>>> take_over(Upgrade& run) {
  ZEF_CO_TRY_ASSIGN(const auto& workers, co_await list_workers(run.store));
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await read_owners(run.store));
  const auto owned = co_await begin_worker(run.executor, run.store, run.rng, run.self, {.all_shards = true});
  if (owned ? owned->size() < protocol::shard_count : owned.error().kind == ErrorKind::fenced)
    co_return interrupted_by_worker();
  ZEF_CO_TRY(owned);
  ZEF_CO_TRY_ASSIGN(const auto& stale, co_await anchor_owners(run.executor, run.store, run.rng, owners, *owned));
  if (!stale.empty()) co_return std::unexpected(stale.begin()->second);
  const auto seal_one = [&](std::size_t i) { return allowing_damage(seal(run, workers[i])); };
  ZEF_CO_TRY_ASSIGN(auto& heads,
                    co_await gather<Result<WorkerHead>>(run.executor, workers.size(), requests_in_flight, seal_one));
  std::vector<WorkerHead> sealed;
  for (auto& head : heads)
    if (head && std::holds_alternative<Sealed>(head->state)) sealed.push_back(std::move(*head));
  co_return sealed;
}

// ---- checkpoints

Task<Result<void>> write_book(Upgrade& run, std::size_t group, std::vector<books::AccountSegment> segments,
                              BookList& written) {
  books::BookWriter writer(
      {run.identity.network, run.identity.validator, static_cast<std::uint32_t>(group), converted_tier});
  for (const books::AccountSegment& segment : segments) writer.add(segment);
  books::WrittenBook book = std::move(writer).finish();
  written.push_back({run.self.id, run.next_number++, converted_tier, book.bytes.size(), book.index_bytes, book.hash});
  return put_book(run.executor, run.store, group, written.back(), store::content(std::move(book.bytes)));
}

// Puts the converted books first in each list. They replace those of a conversion that release 0.5.0 left unfinished.
Task<Result<void>> convert_indexes(Upgrade& run, std::size_t group, OldChains& chains) {
  BookList converted;
  const auto write = [&](auto segments) { return write_book(run, group, std::move(segments), converted); };
  ZEF_CO_TRY(co_await convert_history(run.executor, run.store, chains, run.evidence, run.options.book_bytes, write));
  for (auto& [shard, chain] : chains) {
    std::erase_if(chain.books, is_converted);
    chain.books.insert(chain.books.begin(), converted.begin(), converted.end());
  }
  co_return Result<void>{};
}

// One object holds the full states of all shards, the next their first increments, and so on.
Task<Result<std::vector<CheckpointName>>> write_chains(Upgrade& run, std::size_t group, const OldChains& chains) {
  BookLists lists;
  for (const auto& [shard, chain] : chains) lists[shard] = chain.books;
  for (std::vector<CheckpointName> names;;) {
    std::vector<CheckpointPart> parts;
    for (const auto& [shard, chain] : chains)
      if (names.size() < chain.parts.size()) parts.push_back(chain.parts[names.size()]);
    if (parts.empty()) co_return names;
    names.push_back({run.self.id, run.next_number++});
    const store::Content bytes = store::content(encode_checkpoint(group, names.back(), parts, lists));
    ZEF_CO_TRY(co_await put_checkpoint(run.executor, run.store, group, names.back(), bytes));
  }
}

Task<Result<Versioned<ShardGroup>>> read_own_group(Upgrade& run, std::size_t group) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await read_group(run.store, group));
  if (!std::ranges::all_of(got.value.entries, [&](const ShardEntry& entry) { return entry.owner == run.self.id; }))
    co_return interrupted_by_worker();
  co_return std::move(got);
}

Task<Result<void>> publish_chains(Upgrade& run, std::size_t group, const OldChains& chains,
                                  std::vector<CheckpointName> names) {
  for (;;) {
    ZEF_CO_TRY_ASSIGN(auto& got, co_await read_own_group(run, group));
    ShardGroup next = got.value;
    for (const auto& [shard, chain] : chains) {
      auto& checkpoint = next.entries[shard.value() % group_size].checkpoint;
      ZEF_CO_TRY(checkpoint ? Result<void>{} : stale_object(group_key(group), "has lost a checkpoint"));
      checkpoint->objects.assign(names.begin(), names.begin() + std::ssize(chain.parts));
    }
    if (next == got.value) co_return Result<void>{};
    ZEF_CO_TRY(co_await replace_group(run.store, run.rng, next, std::move(got.tag)));
  }
}

Task<Result<void>> upgrade_checkpoints(Upgrade& run, std::size_t group) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await read_own_group(run, group));
  ZEF_CO_TRY_ASSIGN(auto& chains, co_await read_outdated_chains(run.executor, run.store, std::move(got.value)));
  if (chains.empty()) co_return Result<void>{};
  ZEF_CO_TRY(co_await convert_indexes(run, group, chains));
  if (!mutant("upgrade_skips_history_check")) ZEF_CO_TRY(co_await check_history(run.store, group, chains));
  ZEF_CO_TRY_ASSIGN(auto& names, co_await write_chains(run, group, chains));
  ZEF_CO_TRY(co_await publish_chains(run, group, chains, std::move(names)));
  log::info("store", "converted the history of shard group {} of {}", group + 1, group_count);
  co_return Result<void>{};
}

Task<Result<void>> upgrade_as_worker(Upgrade& run) {
  ZEF_CO_TRY_ASSIGN(auto& sealed, co_await take_over(run));
  ZEF_CO_TRY_ASSIGN(const bool outdated, co_await holds_outdated_objects(run.executor, run.store));
  if (!outdated) co_return Result<void>{};
  ZEF_CO_TRY_SET(run.evidence, co_await find_evidence(run.executor, run.store, std::move(sealed)));
  co_return co_await run_until_error(run.executor, group_count, groups_at_a_time,
                                     [&](std::size_t group) { return upgrade_checkpoints(run, group); });
}

Task<Result<void>> convert_store(Upgrade& run) {
  ZEF_CO_TRY(co_await prepare_format(run.store, run.rng));
  for (const char* key : {newcomer_key, public_urls_key}) ZEF_CO_TRY(co_await ensure_copy(run.store, key));
  ZEF_CO_TRY(co_await run_until_error(run.executor, group_count, group_count,
                                      [&](std::size_t group) { return raise_group(run, group, map_version); }));
  const auto upgraded = co_await upgrade_as_worker(run);
  const auto sealed = co_await seal_self(run.store, run.rng, run.self);
  ZEF_CO_TRY(upgraded);
  ZEF_CO_TRY(sealed);
  ZEF_CO_TRY_ASSIGN(const bool outdated, co_await holds_outdated_objects(run.executor, run.store));
  co_return outdated ? interrupted_by_worker() : Result<void>{};
}

// The readers of damaged objects say that nothing was changed, which holds only for the object.
std::unexpected<Error> unfinished(Error error) {
  constexpr std::string_view unchanged = "Nothing was changed";
  if (const auto at = error.message.find(unchanged); at != std::string::npos)
    error.message.replace(at, unchanged.size(), "Nothing was deleted");
  return with_context("the upgrade is unfinished until you repeat it", std::move(error));
}

// The store's format, or 0 if it needs a conversion. A store that is marked as upgraded may have got an outdated object
// since, from a copy or from an earlier release.
Task<Result<std::uint32_t>> find_format(Executor& executor, store::ObjectStore& store) {
  const auto format = co_await check_and_mark_format(executor, store);
  if (!format && needs_upgrade(format.error())) co_return 0;
  ZEF_CO_TRY(format);
  ZEF_CO_TRY_ASSIGN(const auto& outdated, co_await allowing_damage(holds_outdated_objects(executor, store)));
  co_return outdated.value_or(false) ? 0 : *format;
}

// If damage prevents the seal, it also keeps the worker's shards from changing their owner.
Task<Result<void>> seal_if_earlier(Upgrade& run, WorkerId worker) {
  ZEF_CO_TRY_ASSIGN(const auto& head, co_await allowing_damage(read_head(run.store, worker)));
  if (head && std::holds_alternative<Sealed>(head->value.state)) {
    run.seen_sealed.insert(worker);
    co_return Result<void>{};
  }
  ZEF_CO_TRY_ASSIGN(const auto& is_current, co_await allowing_damage(reads_this_format(run.store, worker)));
  run.is_served |= is_current == true;
  if (is_current == true || mutant("upgrade_spares_earlier_workers")) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& sealed, co_await allowing_damage(seal(run, worker)));
  if (sealed && head)
    log::warning("store", "worker {} ran an earlier release, and is now fenced: if it was running, start this release",
                 head->value.name);
  co_return Result<void>{};
}

// The object `fenced`: a pass that began after reading this map has handled all workers up to this key. That stays true,
// so a stale version only causes more work, as does one that fails its checksum.
struct Pass {
  crypto::Hash map;
  std::string after;
  static constexpr auto fields = codec::fields<&Pass::map, &Pass::after>;
};

// Continues the stored pass only if the map is unchanged: otherwise a worker may have started behind its position.
Task<Result<Pass>> begin_pass(Upgrade& run) {
  const auto read = [&](std::size_t group) { return allowing_damage(read_any_group(run.store, group)); };
  ZEF_CO_TRY_ASSIGN(const auto& groups,
                    co_await gather<Result<Versioned<ShardGroup>>>(run.executor, group_count, group_count, read));
  run.needs_pass = false;
  Bytes map;
  for (const auto& group : groups) {
    if (!group) continue;
    run.needs_pass |= group->value.version < fenced_map_version;
    codec::encode_into(map, group->value);
  }
  const Pass fresh{crypto::sha256(map), ""};
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await allowing_damage(get_object(run.store, fenced_key)));
  if (!got) (void)co_await run.store.del(fenced_key);  // unreadable, so it has no tag to replace
  const auto stored = got && *got ? decode_checksummed<Pass>((*got)->bytes) : std::nullopt;
  co_return stored && stored->map == fresh.map ? *stored : fresh;
}

// Takes one page of the listing, and returns whether more may follow. Heads are never deleted, so a pass can take longer
// than a hosted platform lets a process start. It therefore saves its position after each page.
Task<Result<bool>> advance_pass(Upgrade& run, Pass& pass) {
  constexpr std::string_view prefix = "workers/";
  const auto list = [&] { return list_objects(run.store, std::string(prefix), pass.after, keys_per_page); };
  ZEF_CO_TRY_ASSIGN(const auto& keys, co_await patiently(&run.executor, list));
  std::vector<WorkerId> workers;
  for (const std::string& key : keys) {
    const std::string directory = key.substr(0, key.find('/', prefix.size()));
    pass.after = directory + "0";  // '0' follows '/': this skips all other keys of this worker
    const auto worker = WorkerId::parse_hex(directory.substr(prefix.size()));
    if (worker && !run.seen_sealed.contains(*worker) && (workers.empty() || workers.back() != *worker))
      workers.push_back(*worker);
  }
  ZEF_CO_TRY(co_await run_until_error(run.executor, workers.size(), requests_in_flight, [&](std::size_t i) {
    return patiently(&run.executor, [&, i] { return seal_if_earlier(run, workers[i]); });
  }));
  const auto save = [&] {
    return put_unless(run.store, fenced_key, encode_checksummed(pass), [](ByteView) { return false; });
  };
  if (keys.size() == keys_per_page) ZEF_CO_TRY(co_await patiently(&run.executor, save));
  co_return !keys.empty();
}

// `format` keeps earlier workers from starting, the seals stop those that run, and the map's version stops those that
// have read `format` but have no head yet. Only then may a record be written that they cannot replay. One that is not
// sealed yet takes the new version for damage, and rewrites the group.
Task<Result<void>> fence_earlier_workers(Upgrade& run) {
  constexpr int passes_max = 8;
  ZEF_CO_TRY(co_await write_format(run.store, store_format));
  for (int passes = 0; passes < passes_max; ++passes) {
    ZEF_CO_TRY_ASSIGN(auto& pass, co_await patiently(&run.executor, [&] { return begin_pass(run); }));
    if (!pass.after.empty()) log::info("store", "the interrupted upgrade continues at {}", pass.after);
    for (bool has_more = true; has_more;) ZEF_CO_TRY_SET(has_more, co_await advance_pass(run, pass));
    ZEF_CO_TRY(co_await gather<Result<void>>(run.executor, group_count, group_count, [&](std::size_t group) {
      return allowing_damage(
          patiently(&run.executor, [&, group] { return raise_group(run, group, fenced_map_version); }));
    }));
    if (run.needs_pass) continue;
    ZEF_CO_TRY(co_await mark_upgraded(run.store));
    if (run.is_served) co_await sleep_for(run.executor, 2 * format_poll_period);  // until the workers have noticed
    co_return Result<void>{};
  }
  co_return interrupted_by_worker();
}

}  // namespace

Task<Result<bool>> upgrade_store(Executor& executor, store::ObjectStore& store, Rng& rng, UpgradeOptions options) {
  ZEF_CO_TRY_ASSIGN(const auto& identity, co_await read_identity(store));
  ZEF_CO_TRY_ASSIGN(const std::uint32_t format, co_await find_format(executor, store));
  if (format == store_format) co_return false;
  Upgrade run{executor, store, rng, options, identity};
  if (format == served_format_min) {
    ZEF_CO_TRY(co_await read_owners(store));  // a WAL that is sealed without its anchor may end below its watermark
  } else {
    ZEF_CO_TRY(co_await check_map(run));
    ZEF_CO_TRY(co_await mark_upgrade_begun(store));
    if (auto converted = co_await convert_store(run); !converted) co_return unfinished(std::move(converted.error()));
  }
  if (auto fenced = co_await fence_earlier_workers(run); !fenced) co_return unfinished(std::move(fenced.error()));
  co_return true;
}

}  // namespace zef::upgrade
