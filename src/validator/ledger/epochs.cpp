#include "ledger/epochs.h"

#include "ledger/ids.h"
#include "ledger/objects.h"

namespace zef::ledger {

using namespace protocol;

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
    ZEF_CO_TRY(co_await create_object(store, epoch_key(next.number), encode_object(decision)));
    // Ours, or another worker's: the store tells.
    ZEF_CO_TRY(co_await load_epochs(store, network));
  }
  co_return Result<void>{};
}

Task<Result<void>> write_epochs(store::ObjectStore& store, const Network& network) {
  for (const Adoption& decision : network.epochs->decisions())
    ZEF_CO_TRY(co_await create_object(store, epoch_key(decision.what.next.number), encode_object(decision)));
  co_return Result<void>{};
}

}  // namespace zef::ledger
