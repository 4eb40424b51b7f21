// The committee of each decided epoch, known at once to checkers and attackers. Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <vector>

#include "sim/genesis.h"

namespace zef::sim {

class Committees {
 public:
  // `rules` is updated as soon as an epoch is decided.
  Committees(const protocol::Network& rules, const SimGenesis& genesis);

  [[nodiscard]] const protocol::Network& rules() const { return rules_; }
  // Maps a committee index to a world-wide one.
  [[nodiscard]] std::size_t member(protocol::Epoch epoch, protocol::ValidatorIndex seat) const;
  // With weight, by index.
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
