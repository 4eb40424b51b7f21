// What clients were told is done, account by account, and whether a validator has exactly that: nothing may be missing,
// nothing there twice, and nothing that nobody asked for.
//
// Thread rule: the executor's thread. The network outlives it.
#pragma once

#include <map>
#include <vector>

#include "client/validator_connection.h"

namespace zef::drills {

class Acknowledged {
 public:
  explicit Acknowledged(const protocol::Network& network) : network_(network) {}

  // The account's next one, from its first one on: a transfer to one recipient.
  void add(const protocol::Request& request);

  struct Differences {
    std::uint64_t lost = 0;        // acknowledged requests, or credits of such, that are not there
    std::uint64_t duplicated = 0;  // requests or credits that nobody caused, or that are there twice
    std::vector<client::Complaint> complaints;
  };
  [[nodiscard]] Task<Differences> compare(Executor& executor, client::ValidatorConnection& validator,
                                          protocol::Uid account) const;

 private:
  using Credits = std::map<std::pair<protocol::Uid, protocol::SequenceNumber>, protocol::Amount>;
  struct Past {
    std::vector<protocol::Hash> executed;  // requests by number
    Credits received;
  };
  Task<void> compare_executed(Executor& executor, client::ValidatorConnection& validator, const protocol::Uid& account,
                              const std::vector<protocol::Hash>& expected, Differences& found) const;
  static Task<void> compare_received(Executor& executor, client::ValidatorConnection& validator,
                                     const protocol::Uid& account, Credits expected, Differences& found);

  const protocol::Network& network_;
  std::map<protocol::Uid, Past> accounts_;
};

// To be told to come back later is no error.
[[nodiscard]] bool is_overload(const client::Complaint& complaint);

}  // namespace zef::drills
