// The operations that were acknowledged to clients, by account. A validator's history must contain exactly these.
//
// Thread rule: the executor's thread. The network outlives it.
#pragma once

#include <map>
#include <vector>

#include "client/connection/validator_connection.h"
#include "demo/drill_report.h"

namespace zef::demo {

class Acknowledged {
 public:
  explicit Acknowledged(const protocol::Network& network) : network_(network) {}

  // Requests must be added in order, starting with the account's first. Only a transfer's first payment is tracked.
  void add(const protocol::Request& request);

  // Adds the differences and the validator's errors to `found`.
  [[nodiscard]] Task<void> compare(Executor& executor, client::ValidatorConnection& validator, protocol::Uid account,
                                   DrillFindings& found) const;

 private:
  using Credits = std::map<std::pair<protocol::Uid, protocol::SequenceNumber>, protocol::Amount>;
  struct AccountHistory {
    std::vector<protocol::Hash> executed;  // requests by number
    Credits received;
  };
  const protocol::Network& network_;
  std::map<protocol::Uid, AccountHistory> accounts_;
};

// Drills retry an Overloaded refusal, and do not count it as an error.
[[nodiscard]] bool is_overload(const client::ValidatorError& error);

}  // namespace zef::demo
