// Whoever holds the keys of validators that have left, a quorum of the first committee, and certifies payments with them that
// no owner has signed. By the rules of that time the certificates are valid; no validator may execute one (E7 and E11 in
// docs/reference/epoch-rules.md).
//
// Thread rule: the executor's thread. The keys' owner outlives it.
#pragma once

#include <vector>

#include "client/quorum_driver.h"
#include "crypto/keys.h"

namespace zef::drills {

class Forger {
 public:
  using Keys = std::vector<std::pair<protocol::ValidatorIndex, crypto::SigningKey>>;  // ascending by place
  // `network` as it began.
  Forger(const protocol::Network& network, Keys keys, protocol::Uid thief)
      : network_(network), keys_(std::move(keys)), thief_(std::move(thief)) {}

  // Whether his certificates were valid in the first epoch.
  [[nodiscard]] bool has_quorum() const;

  // Shows all validators of the newest committee payments from these accounts to another one: the next of each, the next as
  // of the newest epoch, and another one in the place of its first. Nobody else may use the accounts meanwhile.
  [[nodiscard]] Task<> pay_from(client::QuorumDriver& current, std::vector<protocol::Uid> accounts);

  // Shows a validator that has just begun, and knows no account's past, the first payment of each of these accounts.
  [[nodiscard]] Task<> deceive(Executor& executor, client::ValidatorConnection& newcomer,
                               std::vector<protocol::Uid> accounts);

  std::uint64_t sent = 0;
  std::uint64_t accepted = 0;  // no refusal came back
  std::vector<protocol::Uid> changed;

 private:
  [[nodiscard]] protocol::Request first_payment(const protocol::Uid& account) const;
  [[nodiscard]] protocol::Proof forge(protocol::Request request, protocol::Epoch certified) const;

  const protocol::Network& network_;
  Keys keys_;
  protocol::Uid thief_;
};

}  // namespace zef::drills
