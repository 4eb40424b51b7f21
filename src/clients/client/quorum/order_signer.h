// Signs the requests of one iteration of the event loop together. All requests of one key share a Merkle root and a
// single signature, which each validator then verifies once. Internal to the quorum driver.
//
// Thread rule: the executor's thread. A task that is destroyed while it waits has nothing signed.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/task.h"
#include "crypto/keys.h"
#include "protocol/signing.h"

namespace zef::client {

class OrderSigner {
 public:
  // Under one root. Each doubling adds 32 bytes to every order, and validators store an order's signature with its vote.
  static constexpr std::size_t requests_max = 256;

  OrderSigner(Executor& executor, const protocol::NetworkId& network)
      : executor_(executor), prefix_(protocol::batch_root_prefix(network)) {}

  // `leaf` is the signing_leaf() of a request. The key must outlive the task.
  [[nodiscard]] Task<crypto::BatchSignature> sign(const crypto::SigningKey& key, crypto::Hash leaf);

 private:
  struct Waiting {
    const crypto::SigningKey* key;
    crypto::Hash leaf;
    std::move_only_function<void(crypto::BatchSignature)> done;
  };
  void sign_waiting();

  Executor& executor_;
  Bytes prefix_;
  std::vector<std::weak_ptr<Waiting>> waiting_;  // owned by their tasks
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace zef::client
