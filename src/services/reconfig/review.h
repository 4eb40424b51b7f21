// What operators should know before they vote on an epoch: its changes, its hazards, and what rules it out. The results are
// sentences, which may quote names and addresses from a proposal: escape them before printing. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "protocol/epochs.h"
#include "reconfig/descriptor.h"

namespace zef::reconfig {

// `now`: protocol::same_again() of the current epoch. Its addresses are empty where they are unknown.
[[nodiscard]] std::vector<std::string> differences(const protocol::NewEpoch& now, const protocol::NewEpoch& next);

// What the operators may accept knowingly.
[[nodiscard]] std::vector<std::string> hazards_of(const protocol::NewEpoch& next);

// Whether the key had weight in an earlier epoch, and has none in the newest.
[[nodiscard]] bool is_retired(const protocol::Network& newest, const protocol::PublicKey& key);
// Refuses an epoch that the protocol allows, but that no operator should draft or approve. Errors: refused.
[[nodiscard]] Result<void> check_admissible(const protocol::Network& newest, const protocol::NewEpoch& next);

// Whether the seat at this index has weight, and a new key or a new reward account.
[[nodiscard]] bool reward_needs_review(const protocol::NewEpoch& now, const protocol::NewEpoch& next,
                                       std::size_t index);
// Refuses fees that the seat's operator may be unable to spend. `owner`: of its reward account, or nothing if that is
// closed. `descriptor`: the seat's, or nullptr. `is_named`: the drafter has chosen the account, and so vouches for it.
[[nodiscard]] Result<void> check_reward(const protocol::Network& newest, const protocol::Seat& seat,
                                        const std::optional<protocol::PublicKey>& owner,
                                        const ValidatorDescriptor* descriptor, bool is_named);

}  // namespace zef::reconfig
