#include "ledger/identity/seat.h"

#include <fmt/core.h>

#include "base/log.h"
#include "base/mutant.h"
#include "ledger/identity/epochs.h"
#include "ledger/identity/identity_damage.h"
#include "ledger/identity/store_id.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/copies.h"

namespace zef::ledger {
namespace {

constexpr const char* bound_key_key = "key";

// The first known epoch whose committee has the key; nullptr if there is none.
const protocol::Network* first_epoch_of(const protocol::Network& network, const protocol::PublicKey& key) {
  for (std::uint64_t number = 0; number <= network.newest().epoch.value(); ++number)
    if (const protocol::Network& epoch = network.in(protocol::Epoch(number)); epoch.committee.index_of(key))
      return &epoch;
  return nullptr;
}

struct BoundKey {
  std::optional<protocol::PublicKey> key;
  bool intact = false;  // otherwise `key` is from the copy
};

Task<Result<BoundKey>> read_bound_key(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, bound_key_key));
  if (const auto key = got ? decode_checksummed<protocol::PublicKey>(got->bytes) : std::nullopt)
    co_return BoundKey{key, true};
  ZEF_CO_TRY_ASSIGN(const auto& copy, co_await read_copy(store, bound_key_key));
  co_return BoundKey{copy ? decode_checksummed<protocol::PublicKey>(*copy) : std::nullopt};
}

Result<void> check_same_key(const protocol::PublicKey& bound, const protocol::PublicKey& key) {
  if (bound == key || mutant("store_takes_any_key")) return {};
  return fail(ErrorKind::refused,
              fmt::format("this store belongs to the key {}, so the key {} could vote twice with it: check --key and "
                          "--store, which must be replaced together",
                          bound.hex(), key.hex()));
}

Result<void> check_network_intact(const StoreIdentity& identity, const protocol::Network& network) {
  if (!differs_slightly(identity.network, network.id)) return {};
  return damaged_identity(network_key(), fmt::format("damaged, because {} is nearly the id of this network, {}",
                                                     identity.network.hex(), network.id.hex()));
}

// For a store without a key. Returns whether it is to get this one.
Task<Result<bool>> check_first_key(store::ObjectStore& store, const protocol::Network& network, protocol::PublicKey key,
                                   Executor* executor) {
  ZEF_CO_TRY_ASSIGN(const auto& read, co_await both(executor, read_copied<std::uint64_t>(executor, store, newcomer_key),
                                                    has_had_workers(store)));
  const auto& [initialised_in, used] = read;
  if (initialised_in || used) ZEF_CO_TRY(co_await load_epochs(store, network));
  const protocol::Network* seated = first_epoch_of(network, key);
  const bool is_member = seated != nullptr && network.newest().committee.index_of(key);
  const bool is_founder = seated != nullptr && seated->epoch == protocol::first_epoch;
  if (!initialised_in) co_return !used || (is_founder && is_member);
  if (seated == nullptr || seated->epoch.value() > *initialised_in) co_return !used || is_member;
  // An older key may have voted with another store. Earlier releases accepted one whose epoch had just begun.
  if (used && is_member && !is_founder && seated->epoch.value() == *initialised_in) {
    log::warning("ledger",
                 "the key {} had its seat before this newcomer's store was initialised: if it has ever voted with "
                 "another store, stop now and use the new key",
                 key.hex());
    co_return false;
  }
  co_return fail(
      ErrorKind::refused,
      fmt::format("the key {} has had a seat since epoch {}, before this newcomer's store was initialised, so "
                  "it could vote twice: use the new key. If this one has never voted, give it another empty "
                  "store with 'zef validator init --key-is-unused' (docs/operate/reconfiguration.md)",
                  key.hex(), seated->epoch.value()));
}

// `identity`: null unless the store belongs to this network.
Task<Result<protocol::ValidatorIndex>> index_of_key(store::ObjectStore& store, const protocol::Network& network,
                                                    protocol::PublicKey key, const StoreIdentity* identity,
                                                    bool newcomer) {
  if (const auto index = network.committee.index_of(key)) co_return *index;
  if (identity != nullptr) {
    ZEF_CO_TRY(co_await load_epochs(store, network));
    if (const protocol::Network* seated = first_epoch_of(network, key)) co_return *seated->committee.index_of(key);
    if (newcomer) co_return identity->validator;
  }
  co_return fail(ErrorKind::refused, "the signing key " + key.hex() +
                                         " is not in this network's committee: specify the key file that was created "
                                         "with this genesis, or --newcomer if the validator joins in the next epoch");
}

}  // namespace

Task<Result<void>> mark_newcomer_store(store::ObjectStore& store, protocol::Epoch newest) {
  ZEF_CO_TRY_ASSIGN(const auto& initialised, co_await is_initialised(store));
  if (initialised) co_return Result<void>{};
  ZEF_CO_TRY(co_await create_object(store, newcomer_key, encode_object(newest.value())));
  co_return co_await ensure_copy(store, newcomer_key);
}

Task<Result<void>> bind_store(store::ObjectStore& store, protocol::PublicKey key) {
  const auto keep = [key](ByteView present) -> Result<bool> {
    const auto bound = decode_checksummed<protocol::PublicKey>(present);
    if (bound) ZEF_TRY(check_same_key(*bound, key));
    return bound.has_value();
  };
  const store::Content bytes = encode_checksummed(key);
  ZEF_CO_TRY(co_await put_unless(store, bound_key_key, bytes, keep));
  co_return co_await write_copy(store, bound_key_key, *bytes);
}

Task<Result<FoundSeat>> find_seat(store::ObjectStore& store, const protocol::Network& network, protocol::PublicKey key,
                                  bool newcomer, Executor* executor) {
  const auto identity = co_await read_identity(store);
  if (identity) ZEF_CO_TRY(check_network_intact(*identity, network));
  if (!identity && identity.error().object == network_key()) co_return std::unexpected(identity.error());
  const bool of_network = identity && identity->network == network.id;
  ZEF_CO_TRY_ASSIGN(const auto index,
                    co_await index_of_key(store, network, key, of_network ? &*identity : nullptr, newcomer));
  ZEF_CO_TRY(identity);
  ZEF_CO_TRY_ASSIGN(const auto& bound, co_await read_bound_key(store));
  if (of_network && bound.key == key && identity->validator != index)
    co_return damaged_identity(network_key(), fmt::format("damaged, because the store's key has the index {}, not {}",
                                                          index.value(), identity->validator.value()));
  ZEF_CO_TRY(check_same_identity(*identity, {network.id, index}));
  if (bound.key) {
    ZEF_CO_TRY(check_same_key(*bound.key, key));
    co_return FoundSeat{index, !bound.intact};
  }
  ZEF_CO_TRY_ASSIGN(const bool binds, co_await check_first_key(store, network, key, executor));
  co_return FoundSeat{index, binds};
}

Task<Result<std::optional<protocol::PublicKey>>> bound_key_of(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& bound, co_await read_bound_key(store));
  co_return bound.key;
}

Task<Result<std::optional<protocol::PublicKey>>> key_of_store(store::ObjectStore& store,
                                                              const protocol::Network& network) {
  ZEF_CO_TRY_ASSIGN(const auto& identity, co_await read_identity(store));
  ZEF_CO_TRY(check_network_intact(identity, network));
  if (identity.network != network.id)
    co_return fail(ErrorKind::refused, "the store belongs to network " + identity.network.hex() +
                                           ", not to that of --genesis: check --store and --genesis");
  ZEF_CO_TRY(co_await load_epochs(store, network));
  ZEF_CO_TRY_ASSIGN(const auto& bound, co_await read_bound_key(store));
  if (bound.key) co_return bound.key;
  ZEF_CO_TRY_ASSIGN(const auto& initialised_in, co_await read_object<std::uint64_t>(store, newcomer_key));
  const protocol::Network* joined = network.find(protocol::Epoch(initialised_in ? *initialised_in + 1 : 0));
  const protocol::ValidatorInfo* seat = joined != nullptr ? joined->committee.find(identity.validator) : nullptr;
  co_return seat != nullptr ? std::optional(seat->public_key) : std::nullopt;
}

std::string retirement_of(const protocol::Network& network, const protocol::PublicKey& key) {
  if (network.newest().committee.is_member(key)) return "";
  for (std::uint64_t number = network.newest().epoch.value(); number > 0; --number)
    if (network.in(protocol::Epoch(number - 1)).committee.is_member(key))
      return fmt::format("the key {} lost its seat in epoch {}, so it gives clients no vote", key.hex(), number);
  return "";
}

}  // namespace zef::ledger
