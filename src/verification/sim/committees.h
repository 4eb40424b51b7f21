// Who sits where, in each epoch that was decided: what the checkers, and attackers, know at once. Thread rule: the
// simulation's thread.
#pragma once

#include <map>
#include <vector>

#include "sim/genesis.h"

namespace zef::sim {

class Committees {
 public:
  // `rules` learns of each epoch in the moment when it is decided.
  Committees(const protocol::Network& rules, const SimGenesis& genesis);

  [[nodiscard]] const protocol::Network& rules() const { return rules_; }
  // Of all validators in this world, the one at that place.
  [[nodiscard]] std::size_t member(protocol::Epoch epoch, protocol::ValidatorIndex seat) const;
  // With weight, by place.
  [[nodiscard]] std::vector<std::size_t> members(protocol::Epoch epoch) const;
  [[nodiscard]] std::uint64_t weight(protocol::Epoch epoch, std::size_t validator) const;  // 0: no member
  [[nodiscard]] bool is_member(std::size_t validator) const;                               // of the newest one
  // Of the newest epoch, and of the one before it.
  [[nodiscard]] std::vector<std::size_t> recent() const;

 private:
  const protocol::Network& rules_;
  std::map<protocol::PublicKey, std::size_t> by_key_;
};

}  // namespace zef::sim
