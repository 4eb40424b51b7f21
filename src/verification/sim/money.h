// The oracle for money. It keeps its own accounts from the certified requests and the price lists, payment by payment,
// and uses none of the validators' arithmetic.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <set>
#include <string>

#include "protocol/messages.h"
#include "sim/journal.h"

namespace zef::sim {

class Money {
 public:
  // All outlive it.
  Money(const protocol::Genesis& genesis, const protocol::Network& rules, Journal& journal);

  // The first execution of a request, by any validator: the account had the funds, and the fee goes to members.
  void executed(const protocol::Request& request);
  // Any certificate that was executed: old prices apply only where E6 allows them.
  void certified(const protocol::Value& value);

  // At rest. First each request that the validators of the newest committee have executed, then each of these validators.
  void settled(const protocol::Request& request) { apply(request, settled_); }
  void compare(const std::string& validator, const std::map<protocol::Uid, protocol::AccountState>& accounts,
               protocol::Balance burned);

 private:
  struct Accounts {
    std::map<protocol::Uid, protocol::Balance> balances;
    std::set<protocol::Uid> closed;
    protocol::Balance burned = 0;
  };
  // Of one account, the numbers that the committee of one epoch has certified.
  struct Numbers {
    std::uint64_t first = protocol::SequenceNumber::max;
    std::uint64_t last_late = 0;
  };
  void apply(const protocol::Request& request, Accounts& accounts) const;
  void check_earners(const protocol::Network& epoch);

  const protocol::Network& rules_;
  Journal& journal_;
  protocol::Balance supply_;
  Accounts executed_;
  Accounts settled_;
  std::map<protocol::Uid, protocol::Epoch> opened_in_;  // the epoch of the opening request
  std::map<std::pair<protocol::Uid, protocol::Epoch>, Numbers> numbers_;
};

[[nodiscard]] std::string balance_text(protocol::Balance balance);

}  // namespace zef::sim
