#include "protocol/vacant_seats.h"

#include <algorithm>

#include "base/mutant.h"

namespace zef::protocol {

bool earns_without_weight(const NewEpoch& next, const Seat& seat) {
  return std::ranges::none_of(next.seats, [&](const Seat& member) {
    return member.validator.weight > 0 && member.validator.reward_account == seat.validator.reward_account;
  });
}

void reassign_vacant_shares(NewEpoch& next) {
  if (mutant("removed_validator_earns")) return;
  std::vector<Uid> members;
  for (const Seat& seat : next.seats)
    if (seat.validator.weight > 0) members.push_back(seat.validator.reward_account);
  if (members.empty()) return;  // check_next refuses such a committee
  std::size_t reassigned = 0;
  for (Seat& seat : next.seats)
    if (earns_without_weight(next, seat)) seat.validator.reward_account = members[reassigned++ % members.size()];
}

void restore_vacant_shares(const Network& newest, NewEpoch& next) {
  for (std::size_t index = 0; index < next.seats.size(); ++index) {
    ValidatorInfo& vacant = next.seats[index].validator;
    if (vacant.weight > 0) continue;
    for (std::uint64_t epoch = 0; epoch <= newest.epoch.value(); ++epoch) {
      const auto& then = newest.in(Epoch(epoch)).committee.validators();
      if (index < then.size() && (then[index].weight > 0 || epoch == 0))
        vacant.reward_account = then[index].reward_account;
    }
  }
}

}  // namespace zef::protocol
