#include "client/quorum/order_signer.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "crypto/batch_signer.h"

namespace zef::client {

Task<crypto::BatchSignature> OrderSigner::sign(const crypto::SigningKey& key, crypto::Hash leaf) {
  const auto mine = std::make_shared<Waiting>(Waiting{&key, leaf, nullptr});
  if (waiting_.empty())
    executor_.at_turn_end([this, still = std::weak_ptr(alive_)] {
      if (!still.expired()) sign_waiting();
    });
  waiting_.push_back(mine);
  co_return co_await from_callback<crypto::BatchSignature>([&mine](auto done) { mine->done = std::move(done); });
}

void OrderSigner::sign_waiting() {
  std::vector<std::shared_ptr<Waiting>> requests;
  for (const auto& waiting : std::exchange(waiting_, {}))
    if (auto request = waiting.lock()) requests.push_back(std::move(request));
  const auto key_of = [&](std::size_t request) -> const auto& { return requests[request]->key->public_key(); };
  std::vector<std::size_t> by_key(requests.size());
  std::iota(by_key.begin(), by_key.end(), 0);
  std::ranges::sort(by_key,
                    [&](std::size_t a, std::size_t b) { return std::tie(key_of(a), a) < std::tie(key_of(b), b); });

  std::vector<crypto::BatchSignature> signatures(requests.size());
  std::vector<crypto::Hash> leaves;
  for (std::size_t first = 0; first < by_key.size(); first += leaves.size()) {
    leaves.clear();
    const std::size_t end = std::min(by_key.size(), first + requests_max);
    for (std::size_t at = first; at < end && key_of(by_key[at]) == key_of(by_key[first]); ++at)
      leaves.push_back(requests[by_key[at]]->leaf);
    auto batch = crypto::sign_batch(*requests[by_key[first]]->key, leaves, prefix_);
    for (std::size_t i = 0; i < batch.size(); ++i) signatures[by_key[first + i]] = std::move(batch[i]);
  }
  // Last, and in the order of the calls: a task that continues may destroy other tasks, their keys and this signer.
  for (std::size_t i = 0; i < requests.size(); ++i) requests[i]->done(std::move(signatures[i]));
}

}  // namespace zef::client
