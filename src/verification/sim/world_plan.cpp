#include "sim/world_plan.h"

namespace zef::sim {

using namespace protocol;

namespace {

constexpr std::size_t poor_accounts = 3;
constexpr std::uint64_t epochs_chance = 333'000;  // to have several committees, one after the other

// Mostly few: large committees find the same bugs, more slowly.
std::size_t validators_by(SimRng& rng, bool fewest) {
  if (fewest) return rng.chance(150'000) ? 5 : 4;
  return rng.chance(100'000) ? rng.between(8, 10) : rng.between(4, 7);
}

}  // namespace

SimGenesis WorldPlan::draw_genesis(SimRng& rng, std::optional<GroupPlan>& group_plan) const {
  SimGenesis made = make_genesis(
      rng, options_.validators ? options_.validators : validators_by(rng, groups() || cooling() || rounds()),
      first_generated() + generated_accounts, byzantine());
  for (std::size_t i = first_shared(); i < made.genesis.accounts.size(); ++i) {
    GenesisAccount& account = made.genesis.accounts[i];
    const bool poor = i + poor_accounts >= made.genesis.accounts.size();
    account.balance = Amount(poor ? rng.pick(20) : 50'000);
    if (i > first_generated() && !rounds()) account.owner = made.genesis.accounts[first_generated()].owner;
  }
  if (copies()) {
    made.genesis.accounts[reward_account].balance = Amount(100);
    for (ValidatorInfo& validator : made.genesis.validators) validator.reward_account = Uid::genesis(reward_account);
  }
  const bool chosen = rng.chance(epochs_chance) || options_.scenario == "epochs" || cooling() || groups() || rounds();
  if (chosen && !beyond_f()) plan_committees(rng, made, byzantine());
  if (groups()) group_plan.emplace(rng, made, first_shared());
  return made;
}

}  // namespace zef::sim
