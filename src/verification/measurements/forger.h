// An attacker with the retired keys of a quorum of the first committee. It certifies payments to `thief` that no owner
// has signed. The certificates were valid in the first epoch, but no validator may execute one (E7 and E11 in
// docs/reference/epoch-rules.md).
//
// Thread rule: the executor's thread. The network outlives it.
#pragma once

#include <vector>

#include "client/quorum_driver.h"
#include "crypto/keys.h"

namespace zef::measurements {

class Forger {
 public:
  using Keys = std::vector<std::pair<protocol::ValidatorIndex, crypto::SigningKey>>;  // ascending by index
  // `network` as it began.
  Forger(const protocol::Network& network, Keys keys, protocol::Uid thief)
      : network_(network), keys_(std::move(keys)), thief_(std::move(thief)) {}

  // Whether its certificates were valid in the first epoch.
  [[nodiscard]] bool has_quorum() const;

  // Sends three forgeries per account to each validator of the newest committee: its next payment, the same certified
  // in the newest epoch, and a rival of its first payment. No other client may use the accounts meanwhile.
  [[nodiscard]] Task<> pay_from(client::QuorumDriver& current, std::vector<protocol::Uid> accounts);

  // Sends a forged first payment of each account to a new validator, which has no history yet.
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

}  // namespace zef::measurements
