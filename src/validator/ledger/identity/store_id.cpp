#include "ledger/identity/store_id.h"

#include <fmt/core.h>

#include <utility>

#include "ledger/identity/identity_damage.h"
#include "ledger/identity/reserved_store.h"
#include "ledger/identity/seat.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

constexpr const char* store_id_key = "id";
constexpr std::string_view lost_store_advice =
    "Check the store's URL. If the store is lost, do not initialise it again: the validator needs a new key "
    "(docs/incidents/lost-store.md)";

Task<Result<bool>> has_object(store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, std::move(key)));
  co_return got.has_value();
}

// Workers that still run write into an emptied store, so their objects alone do not prove that the rest is there.
Task<Result<bool>> is_used_and_has(store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(const bool used, co_await has_had_workers(store));
  if (!used) co_return false;
  co_return co_await has_object(store, std::move(key));
}

// The id that the store has after this call: a new one, or that of an earlier or concurrent call.
Task<Result<StoreId>> create_store_id(store::ObjectStore& store, Rng& rng) {
  ZEF_CO_TRY(co_await create_object(store, store_id_key, encode_object(random_id<StoreId>(rng))));
  ZEF_CO_TRY_ASSIGN(const auto& id, co_await read_store_id(store));
  if (!id) co_return corrupt_object(store_id_key, "missing, although it was just written");
  co_return *id;
}

}  // namespace

Task<Result<std::optional<StoreId>>> read_store_id(store::ObjectStore& store) {
  return read_object<StoreId>(store, store_id_key);
}

Task<Result<void>> check_store_id(store::ObjectStore& store, StoreId pinned) {
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await read_store_id(store));
  if (found == pinned) co_return Result<void>{};
  if (found && differs_slightly(*found, pinned))
    co_return damaged_identity(store_id_key, fmt::format("{} is nearly the pinned id {}, so it is damaged, unless the "
                                                         "pin is mistyped",
                                                         found->hex(), pinned.hex()));
  if (!found && (co_await is_used_and_has(store, network_key())).value_or(false))
    co_return damaged_identity(store_id_key, fmt::format("this store has no id, although workers have used it. Check "
                                                         "that its URL is that of the store with the id {}",
                                                         pinned.hex()));
  co_return fail(ErrorKind::refused,
                 fmt::format("this store has {}, but this validator's store has the id {}: it is the wrong store, or "
                             "it was emptied. {}",
                             found ? "the id " + found->hex() : "no id", pinned.hex(), lost_store_advice));
}

Task<Result<bool>> has_had_workers(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& keys, co_await list_objects(store, "workers/", "", 1));
  co_return !keys.empty();
}

// Nothing that a server needs is written after the last shard group.
Task<Result<bool>> is_initialised(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const bool begun, co_await has_object(store, network_key()));
  if (!begun) {
    if ((co_await is_used_and_has(store, group_key(0))).value_or(false)) co_return lost_identity();
    co_return false;
  }
  if (auto ended = co_await has_object(store, group_key(group_count - 1)); !ended || *ended) co_return ended;
  co_return co_await has_had_workers(store);
}

Task<Result<StoreId>> assign_store_id(store::ObjectStore& store, Rng& rng) {
  ZEF_CO_TRY_ASSIGN(const auto& id, co_await read_store_id(store));
  if (id) co_return *id;
  ZEF_CO_TRY_ASSIGN(const auto& initialised, co_await is_initialised(store));
  if (!initialised)
    co_return fail(ErrorKind::refused, fmt::format("this store is not initialised. {}", lost_store_advice));
  co_return co_await create_store_id(store, rng);
}

Task<Result<StoreId>> set_up_store(store::ObjectStore& store, Rng& rng, StoreIdentity identity,
                                   std::vector<std::string> worker_names) {
  ZEF_CO_TRY_ASSIGN(const auto& reserved, co_await read_reservation(store));
  auto used = co_await has_object(store, store_id_key);
  if (used && (!*used || reserved)) used = co_await has_had_workers(store);
  if (!used) co_return std::unexpected(std::move(used.error()));
  if (reserved) ZEF_CO_TRY(co_await bind_store(store, *reserved));
  if (*used) {
    ZEF_CO_TRY_ASSIGN(const auto& owned, co_await has_object(store, network_key()));
    if (!owned) co_return fail(ErrorKind::refused, fmt::format("this store was partly emptied. {}", lost_store_advice));
    ZEF_CO_TRY(co_await check_identity(store, identity));
  } else {
    ZEF_CO_TRY(co_await initialise_store(store, rng, identity, std::move(worker_names)));
  }
  if (reserved) {
    auto deleted = co_await store.del(reservation_key);
    if (!deleted) co_return store_error(reservation_key, std::move(deleted.error()));
  }
  co_return co_await assign_store_id(store, rng);
}

Task<Result<std::optional<protocol::PublicKey>>> read_reservation(store::ObjectStore& store) {
  return read_object<protocol::PublicKey>(store, reservation_key);
}

Task<Result<bool>> is_unclaimed(store::ObjectStore& store) {
  const std::vector<std::string> claims{reservation_key, store_id_key, network_key(), group_key(0)};
  for (const std::string& key : claims) {
    ZEF_CO_TRY_ASSIGN(const bool found, co_await has_object(store, key));
    if (found) co_return false;
  }
  ZEF_CO_TRY_ASSIGN(const bool used, co_await has_had_workers(store));
  co_return !used;
}

Task<Result<StoreId>> reserve_store(store::ObjectStore& store, Rng& rng, protocol::PublicKey key) {
  ZEF_CO_TRY_ASSIGN(const bool unclaimed, co_await is_unclaimed(store));
  if (unclaimed) ZEF_CO_TRY(co_await create_object(store, reservation_key, encode_object(key)));
  ZEF_CO_TRY_ASSIGN(const auto& reserved, co_await read_reservation(store));
  if (reserved == key) co_return co_await create_store_id(store, rng);
  co_return fail(ErrorKind::refused,
                 reserved ? fmt::format("this store is reserved for the validator with the key {}: give each validator "
                                        "a bucket or prefix of its own",
                                        reserved->hex())
                          : fmt::format("this store is not empty. {}", lost_store_advice));
}

}  // namespace zef::ledger
