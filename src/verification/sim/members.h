// The people behind the groups of shared accounts: five honest members and a dishonest one.
//
// Thread rule: the simulation's thread.
#pragma once

#include <deque>
#include <vector>

#include "client/account/membership.h"
#include "sim/user.h"

namespace zef::sim {

class GroupJudge;

class Members {
 public:
  static constexpr std::size_t honest_count = 5;
  static constexpr std::size_t dishonest = honest_count;  // the index of that member

  explicit Members(SimRng& rng);

  [[nodiscard]] const crypto::SigningKey& key(std::size_t member) const { return keys_.at(member); }
  [[nodiscard]] crypto::SigningKey copy_of_key(std::size_t member) const;
  [[nodiscard]] client::Membership membership(std::size_t member, const protocol::Group& group) const;
  // Its honest members reach the threshold, and the dishonest one alone does not.
  [[nodiscard]] protocol::Group some_group(SimRng& rng) const;
  // A 2-of-3 group that lists the dishonest member twice, against S1. Its group key is usable.
  [[nodiscard]] protocol::Group group_with_repeated_key() const;
  // In random order.
  [[nodiscard]] std::vector<std::size_t> honest_in(const protocol::Group& group, SimRng& rng) const;

  // An order with the approvals of these members, who must reach the threshold. Without an attempt it is a fast order, as
  // release 0.5.0 writes them. The judge learns of each approval.
  [[nodiscard]] protocol::RequestOrder approve(GroupJudge& judge, const protocol::NetworkId& network,
                                               const std::vector<std::size_t>& members, const protocol::Group& group,
                                               const protocol::Request& request,
                                               const std::optional<protocol::Attempt>& attempt) const;

 private:
  std::vector<KeySeed> seeds_;
  std::deque<crypto::SigningKey> keys_;
};

}  // namespace zef::sim
