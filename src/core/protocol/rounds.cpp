#include "protocol/rounds.h"

#include <algorithm>

#include "base/mutant.h"

namespace zef::protocol {

std::vector<PublicKey> ending_members(const Network& network, Epoch epoch) {
  std::vector<PublicKey> keys;
  if (network.newest().epoch <= epoch) return keys;
  const Committee& newest = network.newest().committee;
  const Committee& own = network.in(epoch).committee;
  for (const ValidatorInfo& seat : newest.validators())
    if (newest.is_member(seat.public_key) || mutant("vacant_seat_ends_instances")) keys.push_back(seat.public_key);
  for (const ValidatorInfo& seat : own.validators())
    if (own.is_member(seat.public_key) && !newest.is_member(seat.public_key)) keys.push_back(seat.public_key);
  return keys;
}

Proposers proposers_of(Round round, std::size_t participants, std::span<const PublicKey> members) {
  if (round == Round(0) || members.empty() || mutant("shared_rounds") || mutant("confirm_needs_certificate"))
    return {.delegate = true, .members = members};
  const std::size_t leader = round.value() % participants;
  const std::size_t cycle = round.value() / participants;
  const std::size_t phase = (leader + cycle) % 3;
  if (phase == 1) return {.delegate = true, .members = {}};
  if (phase == 2 || mutant("no_exclusive_member_round")) return {.delegate = false, .members = members};
  return {.delegate = false, .members = members.subspan((participants * (cycle / 3) + leader) % members.size(), 1)};
}

std::chrono::seconds round_duration(Round round) {
  constexpr std::uint32_t doublings_max = 6;
  constexpr std::uint32_t seconds_max = 60;
  return std::chrono::seconds(std::min(1U << std::min(round.value(), doublings_max), seconds_max));
}

}  // namespace zef::protocol
