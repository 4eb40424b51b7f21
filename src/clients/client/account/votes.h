// The votes that validators report at an account's next sequence number. Internal; pure; any thread.
#pragma once

#include <map>

#include "client/quorum/commitments.h"
#include "client/quorum/verdict.h"
#include "client/quorum_driver.h"

namespace zef::client {

struct Votes {
  Votes(const Committee& committee, const AccountSummary& found);
  Votes(const Network& network, const std::vector<Commitment>& reports);  // counts the fast votes

  [[nodiscard]] bool are_split() const { return by_request.size() > 1 && !goes_on; }
  // None of them can get a quorum any more, nor can another one. Only fast votes split so: once more than f weight has a
  // lock, no rival is prepared.
  [[nodiscard]] bool are_lost() const;
  // How many requests would bind the account in the next epoch (E5), if the reports do not change.
  [[nodiscard]] std::ptrdiff_t binding() const;

  const Committee& committee;
  std::map<Hash, Weight> by_request;
  Weight free = 0;  // has not voted, or does not respond
  Weight silent = 0;
  bool goes_on = false;
};

// Explains a split of fast votes for the number of `order`, and what ends it.
[[nodiscard]] std::string why_split(const Network& network, const std::vector<Commitment>& reports,
                                    const RequestOrder& order);

}  // namespace zef::client
