// Which accounts validators have in which epochs, as each says itself: who sweeps (sweeper.h) compares.
//
// Thread rule: the executor's thread. The driver outlives it.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "client/quorum_driver.h"
#include "client/verdict.h"

namespace zef::client {

// By place in the newest committee; nothing: it has left it, or does not say.
using Census = std::vector<std::optional<std::set<Uid>>>;

// A census holds every UID that it lists, so a large network is listed a few shards at a time.
struct CensusScope {
  std::size_t first = 0;  // shards
  std::size_t end = shard_count;
  std::vector<std::string> skipped{};  // validators, by name; they count as silent
};
// Covers all shards with scopes of about `accounts_max` accounts, or of one shard.
[[nodiscard]] std::vector<CensusScope> split_shards(std::uint64_t accounts, std::uint64_t accounts_max);
inline constexpr std::uint64_t census_accounts_max = 50'000;

// Open accounts that stand earlier than that epoch. Who goes on listing long after a quorum has finished is not waited for.
[[nodiscard]] Task<Census> take_census(QuorumDriver& quorum, Epoch before, CensusScope scope = {});
// The sizes of those lists, in constant memory.
[[nodiscard]] Task<std::vector<std::optional<std::uint64_t>>> count_accounts(QuorumDriver& quorum, Epoch before);

// Accounts with a bound (E5) or a disclosed order (E12) in the newest epoch. The lists of members that have just left
// follow those of the committee. A validator of an earlier release may list none.
[[nodiscard]] Task<Census> take_census_of_bound(QuorumDriver& quorum, CensusScope scope = {});

// As take_census(), of one validator, which need not be in the committee; nothing: it does not say.
[[nodiscard]] Task<std::optional<std::set<Uid>>> list_accounts(QuorumDriver& quorum, ValidatorConnection& validator,
                                                               Epoch before, CensusScope scope = {});

// What was executed opens accounts a moment later: until the validator has no effect under way, or for some seconds.
[[nodiscard]] Task<void> wait_for_effects(QuorumDriver& quorum, ValidatorConnection& validator);

// The same; also sets the number of accounts that the validator claims to have, if it responds.
[[nodiscard]] Task<void> wait_for_effects(QuorumDriver& quorum, ValidatorConnection& validator,
                                          std::uint64_t& accounts);

// Of those that name the account.
[[nodiscard]] Weight weight_of(QuorumDriver& quorum, const Census& census, const Uid& account);

}  // namespace zef::client
