#include "ledger/epochs.h"

#include "ledger/ids.h"
#include "ledger/objects.h"

namespace zef::ledger {

using namespace protocol;

Task<Result<std::uint64_t>> load_epochs(store::ObjectStore& store, const Network& network) {
  for (std::uint64_t count = 0;; ++count) {
    const std::string key = epoch_key(Epoch(network.newest().epoch.value() + 1));
    auto got = co_await store.get(key);
    if (!got) co_return store_error(key, std::move(got.error()));
    if (!*got) co_return count;
    ZEF_CO_TRY_ASSIGN(const auto& decision, decode_object<Adoption>(key, (*got)->bytes));
    if (const auto learnt = learn(network, decision); !learnt) co_return corrupt_object(key, describe(learnt.error()));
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
    const std::string key = epoch_key(next.number);
    auto made = co_await store.put_if_absent(key, store::content(codec::encode(decision)));
    if (!made) co_return store_error(key, std::move(made.error()));
    // Ours, or another worker's: the store tells.
    ZEF_CO_TRY(co_await load_epochs(store, network));
  }
  co_return Result<void>{};
}

Task<Result<void>> write_epochs(store::ObjectStore& store, const Network& network) {
  for (const Adoption& decision : network.epochs->decisions()) {
    const std::string key = epoch_key(decision.what.next.number);
    auto made = co_await store.put_if_absent(key, store::content(codec::encode(decision)));
    if (!made) co_return store_error(key, std::move(made.error()));
  }
  co_return Result<void>{};
}

Task<Result<void>> cast_vote(store::ObjectStore& store, CastVote vote) {
  const std::string key = ballot_key();
  for (;;) {
    auto got = co_await store.get(key);
    if (!got) co_return store_error(key, std::move(got.error()));
    Ballot ballot;
    if (*got) {
      ZEF_CO_TRY_ASSIGN(auto& decoded, decode_object<Ballot>(key, (*got)->bytes));
      ballot = std::move(decoded);
    }
    const auto voted = vote(ballot);
    if (!voted) co_return fail(ErrorKind::refused, voted.error());
    if (*got && *voted == ballot) co_return Result<void>{};
    const store::Content bytes = store::content(codec::encode(*voted));
    if (!*got) {
      const auto made = co_await store.put_if_absent(key, bytes);
      if (!made) co_return store_error(key, made.error());
      if (std::holds_alternative<store::Created>(*made)) co_return Result<void>{};
    } else {
      const auto put = co_await store.put_if_match(key, bytes, std::move((*got)->tag));
      if (!put) co_return store_error(key, put.error());
      if (std::holds_alternative<store::Updated>(*put)) co_return Result<void>{};
    }
  }
}

}  // namespace zef::ledger
