// Lists each validator's accounts by epoch. The lists are unverified, so the sweeper (sweeper.h) compares them.
// Thread rule: the executor's thread. The driver outlives the tasks.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "client/quorum/verdict.h"
#include "client/quorum_driver.h"

namespace zef::migration {

using namespace client;

// By validator index in the newest committee. Empty for a validator that has left or does not respond.
using Census = std::vector<std::optional<std::set<Uid>>>;

// A census holds every UID that it lists, so a large network is listed a few shards at a time.
struct CensusScope {
  std::size_t first = 0;  // shards
  std::size_t end = shard_count;
  std::vector<std::string> skipped{};  // validators, by name; they count as silent
  std::size_t shards_at_once = 32;     // for each validator
};
// Covers all shards with scopes of about `accounts_max` accounts, or of one shard.
[[nodiscard]] std::vector<CensusScope> split_shards(std::uint64_t accounts, std::uint64_t accounts_max);
inline constexpr std::uint64_t census_accounts_max = 50'000;

// Lists the open accounts in epochs below `before`. A validator still listing long after a quorum counts as silent.
[[nodiscard]] Task<Census> take_census(QuorumDriver& quorum, Epoch before, CensusScope scope = {});
// Those of them that are in memory or have an open vote.
[[nodiscard]] Task<Census> take_census_of_active(QuorumDriver& quorum, CensusScope scope);
// The sizes of the lists of take_census(), in constant memory.
[[nodiscard]] Task<std::vector<std::optional<std::uint64_t>>> count_accounts(QuorumDriver& quorum, Epoch before);

// The members of the previous committee that have no seat in the newest.
[[nodiscard]] std::vector<ValidatorConnection*> outgoing_members(QuorumDriver& quorum);
// Accounts with a bound (E5) or a disclosed order (E12) in the newest epoch. The lists of members that have just left
// follow those of the committee.
[[nodiscard]] Task<Census> take_census_of_bound(QuorumDriver& quorum, CensusScope scope = {});

// As take_census(), for one validator, which need not be a member. Returns nothing if it does not respond.
[[nodiscard]] Task<std::optional<std::set<Uid>>> list_accounts(QuorumDriver& quorum, ValidatorConnection& validator,
                                                               Epoch before, CensusScope scope = {});

// Waits up to `effect_time_max` until the validator has no effects in flight, since those may open accounts.
[[nodiscard]] Task<void> wait_for_effects(QuorumDriver& quorum, ValidatorConnection& validator);

// The same; also sets the number of accounts that the validator claims to have, if it responds.
[[nodiscard]] Task<void> wait_for_effects(QuorumDriver& quorum, ValidatorConnection& validator,
                                          std::uint64_t& accounts);

// Adds the members that the census did not hear.
void add_silent(QuorumDriver& quorum, const Census& census, std::vector<std::string>& silent);

// The weight of the validators that list the account.
[[nodiscard]] Weight weight_of(QuorumDriver& quorum, const Census& census, const Uid& account);

}  // namespace zef::migration
