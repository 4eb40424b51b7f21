#include "ledger/store_id.h"

#include <fmt/core.h>

#include <utility>

#include "ledger/objects.h"

namespace zef::ledger {
namespace {

constexpr const char* store_id_key = "id";
constexpr std::string_view lost_store_advice =
    "Check the store's URL. If the store is lost, do not initialise it again: the validator needs a new key "
    "(docs/operations.md, \"If a store is lost\")";

Task<Result<bool>> has_object(store::ObjectStore& store, std::string key) {
  auto got = co_await store.get(key);
  if (!got) co_return store_error(key, std::move(got.error()));
  co_return got->has_value();
}

Task<Result<bool>> has_had_workers(store::ObjectStore& store) {
  const std::string prefix = "workers/";
  auto keys = co_await store.list(prefix, "", 1);
  if (!keys) co_return store_error(prefix, std::move(keys.error()));
  co_return !keys->empty();
}

}  // namespace

Task<Result<std::optional<StoreId>>> read_store_id(store::ObjectStore& store) {
  auto got = co_await store.get(store_id_key);
  if (!got) co_return store_error(store_id_key, std::move(got.error()));
  if (!*got) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(auto& id, decode_object<StoreId>(store_id_key, (*got)->bytes));
  co_return id;
}

Task<Result<void>> check_store_id(store::ObjectStore& store, StoreId pinned) {
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await read_store_id(store));
  if (found == pinned) co_return Result<void>{};
  co_return fail(ErrorKind::refused,
                 fmt::format("this store has {}, but this validator's store has the id {}: it is the wrong store, or "
                             "it was emptied. {}",
                             found ? "the id " + found->hex() : "no id", pinned.hex(), lost_store_advice));
}

// Earlier releases write the last group of the map last.
Task<Result<bool>> is_initialised(store::ObjectStore& store) {
  if (auto begun = co_await has_object(store, network_key()); !begun || !*begun) co_return begun;
  if (auto ended = co_await has_object(store, group_key(group_count - 1)); !ended || *ended) co_return ended;
  co_return co_await has_had_workers(store);
}

Task<Result<StoreId>> assign_store_id(store::ObjectStore& store, Rng& rng) {
  auto id = co_await read_store_id(store);
  if (id && !*id) {
    ZEF_CO_TRY_ASSIGN(const auto& initialised, co_await is_initialised(store));
    if (!initialised)
      co_return fail(ErrorKind::refused, fmt::format("this store is not initialised. {}", lost_store_advice));
    auto put = co_await store.put_if_absent(store_id_key, store::content(codec::encode(random_id<StoreId>(rng))));
    if (!put) co_return store_error(store_id_key, std::move(put.error()));
    id = co_await read_store_id(store);  // ours, or that of a concurrent call
  }
  if (!id) co_return std::unexpected(std::move(id.error()));
  if (!*id) co_return corrupt_object(store_id_key, "missing, although it was just written");
  co_return **id;
}

Task<Result<StoreId>> set_up_store(store::ObjectStore& store, Rng& rng, StoreIdentity identity,
                                   std::vector<std::string> worker_names) {
  auto used = co_await has_object(store, store_id_key);
  if (used && !*used) used = co_await has_had_workers(store);
  if (!used) co_return std::unexpected(std::move(used.error()));
  Result<void> ready;
  if (*used) {
    ZEF_CO_TRY_ASSIGN(const auto& owned, co_await has_object(store, network_key()));
    if (!owned)
      co_return fail(ErrorKind::refused,
                     fmt::format("this store holds the remains of one that was emptied. {}", lost_store_advice));
    ready = co_await check_identity(store, identity);
  } else {
    ready = co_await initialise_store(store, rng, identity, std::move(worker_names));
  }
  if (!ready) co_return std::unexpected(std::move(ready.error()));
  co_return co_await assign_store_id(store, rng);
}

}  // namespace zef::ledger
