#include "ledger/seat.h"

#include <fmt/core.h>

#include "base/log.h"
#include "ledger/copies.h"
#include "ledger/epochs.h"
#include "ledger/store_id.h"

namespace zef::ledger {
namespace {

// The first known epoch whose committee has the key; nullptr if there is none.
const protocol::Network* first_epoch_of(const protocol::Network& network, const protocol::PublicKey& key) {
  for (std::uint64_t number = 0; number <= network.newest().epoch.value(); ++number)
    if (const protocol::Network& epoch = network.in(protocol::Epoch(number)); epoch.committee.index_of(key))
      return &epoch;
  return nullptr;
}

}  // namespace

Task<Result<void>> mark_newcomer_store(store::ObjectStore& store, protocol::Epoch newest) {
  ZEF_CO_TRY_ASSIGN(const auto& initialised, co_await is_initialised(store));
  if (initialised) co_return Result<void>{};
  ZEF_CO_TRY(co_await create_object(store, newcomer_key, encode_object(newest.value())));
  co_return co_await ensure_copy(store, newcomer_key);
}

Task<Result<void>> check_key_is_not_older(store::ObjectStore& store, const protocol::Network& network,
                                          protocol::PublicKey key, Executor* executor) {
  ZEF_CO_TRY_ASSIGN(const auto& initialised_in, co_await read_copied<std::uint64_t>(executor, store, newcomer_key));
  if (!initialised_in) co_return Result<void>{};
  ZEF_CO_TRY(co_await load_epochs(store, network));
  const protocol::Network* seated = first_epoch_of(network, key);
  if (seated == nullptr || seated->epoch.value() > *initialised_in) co_return Result<void>{};
  const std::string why =
      fmt::format("the key {} has had a seat since epoch {}, before this newcomer's store was initialised", key.hex(),
                  seated->epoch.value());
  if (seated->epoch == protocol::first_epoch || seated->epoch.value() < *initialised_in)
    co_return fail(ErrorKind::refused,
                   why + ", so it could vote twice: create a new key (docs/operate/reconfiguration.md)");
  // A newcomer that is set up just after its epoch was adopted looks the same.
  log::warning("ledger", "{}: if this key has ever voted with another store, stop now and create a new key", why);
  co_return Result<void>{};
}

Task<Result<protocol::ValidatorIndex>> find_seat(store::ObjectStore& store, const protocol::Network& network,
                                                 protocol::PublicKey key, bool newcomer, Executor* executor) {
  const auto identity = co_await read_identity(store);
  const bool of_network = identity && identity->network == network.id;
  if (of_network || !identity)  // the caller's check_identity explains another network's store
    ZEF_CO_TRY(co_await check_key_is_not_older(store, network, key, executor));
  if (const auto index = network.committee.index_of(key)) co_return *index;
  if (of_network) {
    ZEF_CO_TRY(co_await load_epochs(store, network));
    if (const protocol::Network* seated = first_epoch_of(network, key)) co_return *seated->committee.index_of(key);
    if (newcomer) co_return identity->validator;
  }
  co_return fail(ErrorKind::refused, "the signing key " + key.hex() +
                                         " is not in this network's committee: specify the key file that was created "
                                         "with this genesis, or --newcomer if the validator joins in the next epoch");
}

Task<Result<std::optional<protocol::ValidatorIndex>>> current_seat(store::ObjectStore& store,
                                                                   const protocol::Network& network) {
  ZEF_CO_TRY_ASSIGN(const auto& identity, co_await read_identity(store));
  if (identity.network != network.id)
    co_return fail(ErrorKind::refused, "the store belongs to network " + identity.network.hex() +
                                           ", not to that of --genesis: check --store and --genesis");
  ZEF_CO_TRY(co_await load_epochs(store, network));
  ZEF_CO_TRY_ASSIGN(const auto& initialised_in, co_await read_object<std::uint64_t>(store, newcomer_key));
  const protocol::Network* joined = network.find(protocol::Epoch(initialised_in ? *initialised_in + 1 : 0));
  const protocol::ValidatorInfo* seat = joined != nullptr ? joined->committee.find(identity.validator) : nullptr;
  co_return seat != nullptr ? network.newest().committee.index_of(seat->public_key) : std::nullopt;
}

}  // namespace zef::ledger
