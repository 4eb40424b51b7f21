#include "ledger/external_anchor.h"

#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"
#include "ledger/anchor/ballot_store.h"
#include "ledger/anchor/rollback.h"
#include "ledger/identity/formats.h"
#include "ledger/identity/store_id.h"
#include "ledger/map/map_objects.h"
#include "ledger/map/roster.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "store/conformance_probe.h"

namespace zef::ledger {
namespace {

constexpr std::size_t anchor_keys_max = 1'000'000;
constexpr const char* lost_anchor_message =
    "missing or damaged in the external anchor. Check --anchor. If the anchor is lost and the store was not restored, "
    "enrol the store again with 'zef store anchor' (docs/operate/object-stores.md#the-anchor)";

constexpr const char* after_crash_without_anchor =
    "start it with --accept-rollback-risk instead of --anchor, let it answer one query, and stop it";
constexpr const char* after_crash_with_anchor =
    "add --confirm-same-objects if this URL leads to the store itself, and not to a replica or a backup";

std::unexpected<Error> refuse_anchor(std::string_view why) {
  return fail(ErrorKind::refused, fmt::format("{} (docs/operate/object-stores.md#the-anchor)", why));
}

bool lists_url(const Enrolment& enrolment, const std::string& url) {
  return std::ranges::count(enrolment.store_urls, url) > 0 || mutant("any_store_url");
}

Result<void> check_belongs(const Owners& external, const Owners& internal, std::optional<StoreId> store) {
  if (!external.enrolment || external.is_marker())
    return refuse_anchor("the anchor's URL names a store, not an anchor");
  if (external.enrolment->store != store)
    return refuse_anchor(
        fmt::format("this anchor belongs to the store with the id {}: check --store and the anchor's URL",
                    external.enrolment->store.hex()));
  if (internal.is_marker() && internal.enrolment->id != external.enrolment->id)
    return refuse_anchor(
        "this store is enrolled in another anchor: check the anchor's URL, and that the store is no old copy");
  return {};
}

Task<Result<void>> check_stopped(Executor& executor, store::ObjectStore& store, std::string_view after_crash) {
  ZEF_CO_TRY_ASSIGN(const auto& map, co_await read_map(executor, store));
  for (const WorkerHead& head : map.workers)
    if (!std::holds_alternative<Sealed>(head.state))
      co_return refuse_anchor(
          fmt::format("worker {} has not stopped: stop the validator with SIGTERM first. After a crash, {}", head.name,
                      after_crash));
  co_return Result<void>{};
}

// Exposes a restored store even if the anchor has lost `owners`, or a process without the anchor has sealed the WALs.
Task<Result<void>> check_watermarks(const AnchorPair& pair, Rng& rng) {
  const auto lacks = [](const std::string& key) {
    return refuse_anchor(fmt::format("the store is older than {} in the anchor, so it must not be enrolled", key));
  };
  ZEF_CO_TRY_ASSIGN(const auto& keys,
                    co_await list_objects(pair.anchor, directory_of(watermark_key({})), "", anchor_keys_max));
  ZEF_CO_TRY_ASSIGN(const auto& workers, co_await list_workers(pair.store));
  for (const std::string& key : keys) {
    const auto worker = std::ranges::lower_bound(workers, key, {}, watermark_key);
    if (worker == workers.end() || watermark_key(*worker) != key) co_return lacks(key);
    ZEF_CO_TRY_ASSIGN(const auto& watermark, co_await read_watermark(pair.anchor, *worker, &pair.executor));
    ZEF_CO_TRY_ASSIGN(auto& head, co_await read_head(pair.store, *worker));
    ZEF_CO_TRY_ASSIGN(const Slot end,
                      co_await measure_log({&pair.executor, pair.store, rng, {}}, std::move(head.value)));
    if (watermark.value.slots > end) co_return lacks(key);
  }
  co_return Result<void>{};
}

// Copies what the store holds now into the anchor. It seals the owners, which cannot stop cleanly without their anchor.
Task<Result<void>> fill_anchor(const AnchorPair& pair, Rng& rng, Owners& owners) {
  ZEF_CO_TRY_ASSIGN(const auto& map, co_await read_map(pair.executor, pair.store));
  ZEF_CO_TRY(co_await check_watermarks(pair, rng));
  for (const WorkerHead& head : map.workers) {
    ZEF_CO_TRY_ASSIGN(const Slot end,
                      co_await seal_worker({&pair.executor, pair.store, rng, random_id<WorkerId>(rng)}, head.worker));
    ZEF_CO_TRY(co_await put_unless(pair.anchor, watermark_key(head.worker), encode_watermark({end, true}),
                                   [](ByteView) { return false; }));
  }
  for (std::uint16_t i = 0; i < protocol::shard_count; ++i) raise_owner(owners, protocol::ShardId(i), map.entries[i]);
  for (const std::string prefix : {"", anchor_prefix}) {
    ZEF_CO_TRY_ASSIGN(const auto& records,
                      co_await list_objects(pair.store, prefix + "lost-votes", "", anchor_keys_max));
    for (const std::string& key : records)
      ZEF_CO_TRY(co_await create_object(pair.anchor, anchor_prefix + key.substr(prefix.size()),
                                        store::content(to_bytes("1"))));
  }
  co_return co_await copy_ballot(pair.store, pair.anchor);
}

Task<Result<void>> write_unless_changed(store::ObjectStore& store, Rng& rng, Anchored<Owners> owners) {
  ZEF_CO_TRY_ASSIGN(const bool written, co_await write_owners(store, rng, std::move(owners)));
  if (!written) co_return refuse_anchor("a worker has changed the anchor meanwhile: repeat this command");
  co_return Result<void>{};
}

}  // namespace

Task<store::StoreResult<std::optional<store::Object>>> ExternalAnchor::get(std::string key,
                                                                           std::optional<store::Range> range) {
  const bool required = key == owners_key && !mutant("lost_anchor_is_empty");
  auto got = co_await holder_of(key).get(key, required ? std::nullopt : range);
  if (required && got && (!*got || !decode_owners((*got)->bytes)))
    co_return store::store_fail(store::StoreErrorKind::denied, lost_anchor_message);
  co_return got;
}

Task<Result<void>> check_enrolment(AnchorPair pair) {
  ZEF_CO_TRY_ASSIGN(const auto& read, co_await both(&pair.executor, read_owners_or_marker(pair.anchor),
                                                    read_owners_or_marker(pair.store)));
  const auto& [external, internal] = read;
  if (!external.intact && internal.value.is_marker())
    co_return fail(ErrorKind::refused, fmt::format("{}: {}", owners_key, lost_anchor_message));
  if (!external.intact) co_return refuse_anchor("this store has no external anchor: enrol it with 'zef store anchor'");
  ZEF_CO_TRY_ASSIGN(const auto& id, co_await read_store_id(pair.store));
  ZEF_CO_TRY(check_belongs(external.value, internal.value, id));
  if (!internal.value.is_marker())
    co_return refuse_anchor(
        fmt::format("{} in the store lacks the enrolment, so the store may be an old copy. Keep --anchor, and run 'zef "
                    "store anchor' with the same URL, which checks that",
                    owners_key));
  if (!lists_url(*external.value.enrolment, pair.store_url))
    co_return refuse_anchor(
        "the anchor does not list this store URL, which may name a lagging replica: check --store, or add the URL with "
        "'zef store anchor', which after a crash needs --confirm-same-objects");
  co_return Result<void>{};
}

Task<Result<void>> probe_store(Executor& executor, store::ObjectStore& store, Rng& rng, bool has_external_anchor) {
  const std::size_t count = has_external_anchor && !mutant("anchor_not_probed") ? 2 : 1;
  const auto probed = co_await gather_results<Result<void>>(executor, count, count, [&](std::size_t i) {
    return store::probe(store, executor, rng, fmt::format("{}{}", i == 0 ? "" : anchor_prefix, probe_prefix));
  });
  for (std::size_t i = 0; i < count; ++i)
    if (!probed[i])
      co_return with_context(
          fmt::format("the {} does not meet a validator's requirements", i == 0 ? "store" : "anchor"),
          probed[i].error());
  co_return Result<void>{};
}

Task<Result<void>> enrol(AnchorPair pair, Rng& rng, OperatorConfirmation confirmed) {
  ZEF_CO_TRY_ASSIGN(const StoreId id, co_await assign_store_id(pair.store, rng));
  ZEF_CO_TRY_ASSIGN(const auto& foreign, co_await read_store_id(pair.anchor));
  if (foreign) co_return refuse_anchor("the anchor's URL names a store: choose an empty directory or bucket");
  ZEF_CO_TRY_ASSIGN(auto& external, co_await read_owners_or_marker(pair.anchor));
  ZEF_CO_TRY_ASSIGN(auto& internal, co_await read_owners_or_marker(pair.store));
  const bool marked = internal.value.is_marker();
  if (external.intact) {
    ZEF_CO_TRY(check_belongs(external.value, internal.value, id));
    ExternalAnchor joined(pair.store, pair.anchor);
    ZEF_CO_TRY(co_await check_not_rolled_back(pair.executor, joined));
    if (marked && lists_url(*external.value.enrolment, pair.store_url)) co_return Result<void>{};
    if (!confirmed.same_objects && (marked || internal.intact || !lists_url(*external.value.enrolment, pair.store_url)))
      ZEF_CO_TRY(
          co_await check_stopped(pair.executor, pair.store,
                                 !marked && internal.intact ? after_crash_without_anchor : after_crash_with_anchor));
  } else if (marked && !confirmed.anchor_lost) {
    co_return refuse_anchor(
        "this store has an external anchor already, but not at this URL: check the URL. Only if that anchor is lost, "
        "the validator is stopped and the store was not restored, add --confirm-anchor-lost");
  } else {
    external.value.enrolment = {.id = random_id<decltype(Enrolment::id)>(rng), .store = id, .store_urls = {}};
  }
  if (!marked && (internal.intact || !external.intact)) {  // the validator has run on its internal anchor
    ZEF_CO_TRY(co_await check_stopped(pair.executor, pair.store, after_crash_without_anchor));
    ZEF_CO_TRY(
        co_await prepare_format(pair.store, rng, served_format_min));  // restores a lost ballot or internal anchor
    ZEF_CO_TRY_SET(internal, co_await read_owners(pair.store));
    ZEF_CO_TRY(co_await check_not_rolled_back(pair.executor, pair.store));
    ZEF_CO_TRY(co_await fill_anchor(pair, rng, external.value));
  } else if (!external.intact) {  // it replaces another external anchor
    ZEF_CO_TRY(co_await fill_anchor(pair, rng, external.value));
  }
  // check_belongs has accepted the anchor's `owners`, or they are new.
  ZEF_CHECK(!external.value.is_marker());
  ZEF_CHECK(external.value.enrolment && external.value.enrolment->store == id);
  Enrolment& enrolment = *external.value.enrolment;
  internal.value = {.enrolment = Enrolment{enrolment.id, id, {}}, .shards = {}};
  if (!lists_url(enrolment, pair.store_url)) enrolment.store_urls.push_back(pair.store_url);
  // In each case, the order lets a repeated call finish an interrupted one.
  if (marked && !external.intact) ZEF_CO_TRY(co_await write_unless_changed(pair.store, rng, internal));
  ZEF_CO_TRY(co_await write_unless_changed(pair.anchor, rng, std::move(external)));
  if (!marked) ZEF_CO_TRY(co_await write_unless_changed(pair.store, rng, internal));
  co_return Result<void>{};
}

}  // namespace zef::ledger
