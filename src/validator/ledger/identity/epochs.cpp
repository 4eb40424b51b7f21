#include "ledger/identity/epochs.h"

#include "ledger/objects/copies.h"
#include "ledger/objects/ids.h"

namespace zef::ledger {

using namespace protocol;

namespace {

Task<Result<void>> create_epoch(store::ObjectStore& store, Adoption decision) {
  const std::string key = epoch_key(decision.what.next.number);
  ZEF_CO_TRY_ASSIGN(const bool created, co_await create_object(store, key, encode_object(decision)));
  if (created) ZEF_CO_TRY(co_await write_copy(store, key, codec::encode(decision)));
  co_return Result<void>{};
}

Result<void> learn_stored_epoch(const Network& network, Epoch epoch, ByteView bytes) {
  const std::string key = epoch_key(epoch);
  ZEF_TRY_ASSIGN(const auto& decision, decode_object<Adoption>(key, bytes));
  if (decision.what.next.number != epoch) return corrupt_object(key, "contains another epoch");
  if (const auto learnt = learn(network, decision); !learnt) return corrupt_object(key, describe(learnt.error()));
  return {};
}

// An intact object may have the votes of another quorum.
bool is_intact_epoch(const Network& network, const Adoption& stored, const Adoption& known) {
  const Epoch epoch = known.what.next.number;
  return codec::encode(stored) == codec::encode(known) ||
         (stored.what.next.number == epoch && check_signed(network.in(Epoch(epoch.value() - 1)), stored).has_value());
}

// Concurrent or interrupted writers can leave the votes of another quorum in the copy, which then reads as damage.
Task<Result<void>> align_epoch_copy(store::ObjectStore& store, std::string key, Bytes bytes) {
  ZEF_CO_TRY_ASSIGN(const auto& copy, co_await read_copy(store, key));
  if (!copy || *copy == bytes) co_return Result<void>{};
  co_return co_await write_copy(store, std::move(key), std::move(bytes));
}

Task<Result<void>> restore_epoch(store::ObjectStore& store, const Network& network, Adoption known) {
  const std::string key = epoch_key(known.what.next.number);
  const auto stored = co_await read_object<Adoption>(store, key);
  if (!stored && !is_damage(stored.error())) co_return std::unexpected(stored.error());
  if (stored && !*stored) co_return co_await create_epoch(store, std::move(known));
  if (stored && is_intact_epoch(network, **stored, known)) {
    ZEF_CO_TRY(co_await allowing_damage(align_epoch_copy(store, key, codec::encode(**stored))));
    co_return Result<void>{};
  }
  ZEF_CO_TRY(co_await repair_object(store, key, encode_object(known)));
  co_return co_await write_copy(store, key, codec::encode(known));
}

}  // namespace

Task<Result<std::uint64_t>> load_epochs(store::ObjectStore& store, const Network& network) {
  for (std::uint64_t count = 0;; ++count) {
    const Epoch epoch(network.newest().epoch.value() + 1);
    const std::string key = epoch_key(epoch);
    const auto got = co_await get_object(store, key);
    if (!got && !is_damage(got.error())) co_return std::unexpected(got.error());
    if (got && !*got) co_return count;
    const Result<void> learnt =
        got ? learn_stored_epoch(network, epoch, (*got)->bytes) : Result<void>(std::unexpect, got.error());
    if (learnt) continue;
    ZEF_CO_TRY_ASSIGN(const auto& copy, co_await read_copy(store, key));
    if (!copy || !learn_stored_epoch(network, epoch, *copy)) co_return std::unexpected(learnt.error());
  }
}

Task<Result<void>> keep_epochs(store::ObjectStore& store, const Network& network, std::vector<Adoption> decisions) {
  for (const Adoption& decision : decisions) {
    const NewEpoch& next = decision.what.next;
    if (next.number <= network.newest().epoch) continue;
    const auto checked = check_next(network.newest(), next);
    if (!checked) co_return fail(ErrorKind::invalid_input, checked.error());
    if (const auto ok = check_signed(network.newest(), decision); !ok)
      co_return fail(ErrorKind::invalid_input, describe(ok.error()));
    ZEF_CO_TRY(co_await create_epoch(store, decision));
    // Another worker may have stored its copy first.
    ZEF_CO_TRY(co_await load_epochs(store, network));
  }
  co_return Result<void>{};
}

Task<Result<void>> write_epochs(store::ObjectStore& store, const Network& network) {
  // By index: the network may learn an epoch meanwhile.
  for (std::size_t i = 0; i < network.epochs->decisions().size(); ++i)
    ZEF_CO_TRY(co_await restore_epoch(store, network, network.epochs->decisions()[i]));
  co_return Result<void>{};
}

}  // namespace zef::ledger
