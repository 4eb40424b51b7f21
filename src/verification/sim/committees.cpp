#include "sim/committees.h"

#include <algorithm>

namespace zef::sim {

using namespace protocol;

Committees::Committees(const protocol::Network& rules, const SimGenesis& genesis) : rules_(rules) {
  for (std::size_t i = 0; i < genesis.validator_keys.size(); ++i)
    by_key_.emplace(genesis.validator_keys[i].public_key(), i);
}

std::size_t Committees::member(Epoch epoch, ValidatorIndex seat) const {
  return by_key_.at(rules_.in(epoch).committee.validators().at(seat.value()).public_key);
}

std::vector<std::size_t> Committees::members(Epoch epoch) const {
  std::vector<std::size_t> all;
  for (const ValidatorInfo& validator : rules_.in(epoch).committee.validators())
    if (validator.weight > 0) all.push_back(by_key_.at(validator.public_key));
  return all;
}

std::uint64_t Committees::weight(protocol::Epoch epoch, std::size_t validator) const {
  for (const protocol::ValidatorInfo& seat : rules_.in(epoch).committee.validators())
    if (by_key_.at(seat.public_key) == validator) return seat.weight;
  return 0;
}

bool Committees::is_member(std::size_t validator) const {
  return std::ranges::count(members(rules_.newest().epoch), validator) > 0;
}

std::vector<std::size_t> Committees::recent() const {
  const Epoch newest = rules_.newest().epoch;
  std::vector<std::size_t> all = members(newest);
  if (newest == first_epoch) return all;
  for (const std::size_t one : members(Epoch(newest.value() - 1)))
    if (std::ranges::count(all, one) == 0) all.push_back(one);
  return all;
}

}  // namespace zef::sim
