#include "sim/workload.h"

#include <algorithm>

namespace zef::sim {

using namespace protocol;

Task<bool> Workload::await_next_epoch(Executor& executor) const {
  const Epoch before = decided;
  while (decided == before && epochs_to_come) co_await sleep_for(executor, std::chrono::milliseconds(200));
  co_return decided > before;
}

PublicKey Workload::add_dishonest_delegate(const KeySeed& seed) {
  crypto::SigningKey key = crypto::SigningKey::from_seed(seed);
  const PublicKey delegate = key.public_key();
  dishonest_delegates.try_emplace(delegate, std::move(key));
  return delegate;
}

bool Workload::offered(const Uid& account, SequenceNumber at) const {
  const auto names = [&](const Offer& offer) {
    return std::ranges::count(offer.terms.accounts, Participant{account, at}) > 0;
  };
  return std::ranges::any_of(offers, names);
}

}  // namespace zef::sim
