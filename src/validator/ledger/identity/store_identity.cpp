#include "ledger/identity/store_identity.h"

#include <fmt/core.h>

#include <utility>

#include "ledger/identity/formats.h"
#include "ledger/identity/identity_damage.h"
#include "ledger/identity/reserved_store.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

// Always fails. Only an empty store may be initialised.
Task<Result<void>> refuse_without_identity(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const bool unclaimed, co_await is_unclaimed(store));
  if (unclaimed)
    co_return fail(ErrorKind::refused,
                   "this store was not initialised for any network: check --store. Only for a key that has never "
                   "voted, run 'zef store init'");
  ZEF_CO_TRY_ASSIGN(const bool used, co_await has_had_workers(store));
  ZEF_CO_TRY_ASSIGN(const auto& first_group, co_await get_object(store, group_key(0)));
  if (used && first_group) co_return lost_identity();  // running workers also write into an emptied store
  co_return fail(ErrorKind::refused,
                 "this store was not initialised for any network, but is not empty: check --store. Only for a key that "
                 "has never voted, run 'zef validator join'");
}

ShardGroup first_group(std::size_t group, const std::vector<std::string>& names, Rng& rng) {
  ShardGroup out;
  out.group = static_cast<std::uint32_t>(group);
  out.revision = 1;  // a trimmed head's revision 0 means that it has none
  out.nonce = random_id<decltype(out.nonce)>(rng);
  for (std::size_t i = 0; i < group_size; ++i)
    out.entries.push_back({.assigned_to = names[shard_in(group, i).value() * names.size() / protocol::shard_count]});
  return out;
}

}  // namespace

Task<Result<void>> check_identity(store::ObjectStore& store, const StoreIdentity& identity) {
  const StoreIdentity expected = identity;
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await read_identity(store));
  co_return check_same_identity(found, expected);
}

Result<void> check_same_identity(const StoreIdentity& found, const StoreIdentity& expected) {
  if (found == expected) return {};
  return fail(
      ErrorKind::refused,
      fmt::format("this store belongs to validator {} of network {}, not to validator {} of network {}: use another "
                  "store, or the genesis that this store was created with",
                  found.validator.value(), found.network.hex(), expected.validator.value(), expected.network.hex()));
}

Task<Result<StoreIdentity>> read_identity(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& identity, co_await read_object<StoreIdentity>(store, network_key()));
  if (!identity) co_return std::unexpected((co_await refuse_without_identity(store)).error());
  co_return *identity;
}

Task<Result<void>> check_initialised(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, network_key()));
  if (!got) co_return co_await refuse_without_identity(store);
  co_return Result<void>{};
}

// The identity is written first, so that only a process of the same validator can complete the initialisation.
Task<Result<void>> initialise_store(store::ObjectStore& store, Rng& rng, const StoreIdentity& identity,
                                    std::vector<std::string> worker_names) {
  const StoreIdentity expected = identity;
  if (worker_names.empty() || worker_names.size() > protocol::shard_count)
    co_return fail(ErrorKind::invalid_input,
                   fmt::format("cannot have {} workers: the number must be 1 to 1024", worker_names.size()));
  ZEF_CO_TRY(co_await create_object(store, network_key(), encode_object(expected)));
  // The stored identity decides, whichever process has created it.
  ZEF_CO_TRY(co_await check_identity(store, expected));
  ZEF_CO_TRY(co_await prepare_format(store, rng));
  for (std::size_t group = 0; group < group_count; ++group) {
    const store::Content bytes = store::content(encode_group(first_group(group, worker_names, rng)));
    ZEF_CO_TRY_ASSIGN(const bool created, co_await create_object(store, group_key(group), bytes));
    if (!created) ZEF_CO_TRY(co_await read_group(store, group));
  }
  co_return co_await mark_upgraded(store);
}

}  // namespace zef::ledger
