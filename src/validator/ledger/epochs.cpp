#include "ledger/epochs.h"

#include "ledger/copies.h"
#include "ledger/ids.h"

namespace zef::ledger {

using namespace protocol;

namespace {

Task<Result<void>> create_epoch(store::ObjectStore& store, Adoption decision) {
  const std::string key = epoch_key(decision.what.next.number);
  ZEF_CO_TRY_ASSIGN(const bool created, co_await create_object(store, key, encode_object(decision)));
  if (created) ZEF_CO_TRY(co_await write_copy(store, key, codec::encode(decision)));
  co_return Result<void>{};
}

}  // namespace

Task<Result<std::uint64_t>> load_epochs(store::ObjectStore& store, const Network& network) {
  for (std::uint64_t count = 0;; ++count) {
    const std::string key = epoch_key(Epoch(network.newest().epoch.value() + 1));
    ZEF_CO_TRY_ASSIGN(const auto& decision, co_await read_object<Adoption>(store, key));
    if (!decision) co_return count;
    if (const auto learnt = learn(network, *decision); !learnt) co_return corrupt_object(key, describe(learnt.error()));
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
    ZEF_CO_TRY(co_await create_epoch(store, network.epochs->decisions()[i]));
  co_return Result<void>{};
}

}  // namespace zef::ledger
