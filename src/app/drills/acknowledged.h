// What clients were told is done, account by account, and whether a validator has exactly that: nothing may be missing,
// nothing there twice, and nothing that nobody asked for.
//
// Thread rule: the executor's thread. The network outlives it.
#pragma once

#include <map>
#include <vector>

#include "client/validator_connection.h"
#include "drills/drill_report.h"

namespace zef::drills {

class Acknowledged {
 public:
  explicit Acknowledged(const protocol::Network& network) : network_(network) {}

  // The account's next one, from its first one on: a transfer to one recipient.
  void add(const protocol::Request& request);

  // Adds what differs, and the validator's complaints, to `found`.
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

// To be told to come back later is no error.
[[nodiscard]] bool is_overload(const client::ValidatorError& error);

}  // namespace zef::drills
