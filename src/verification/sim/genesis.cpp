#include "sim/genesis.h"

#include <fmt/core.h>

#include <algorithm>

namespace zef::sim {

using namespace protocol;

namespace {

KeySeed new_seed(SimRng& rng) {
  KeySeed seed;
  rng.fill(seed);
  return seed;
}

}  // namespace

SimGenesis make_genesis(SimRng& rng, std::size_t validators, std::size_t accounts, Byzantine byzantine) {
  SimGenesis made;
  Genesis& genesis = made.genesis;
  genesis.network_name = "simulated";
  rng.fill(genesis.nonce.bytes);
  const bool weighted = rng.chance(250'000);
  for (std::size_t i = 0; i < validators; ++i) {
    made.validator_keys.push_back(crypto::SigningKey::from_seed(new_seed(rng)));
    ValidatorInfo& info = genesis.validators.emplace_back();
    info.name = fmt::format("validator-{}", i);
    info.public_key = made.validator_keys.back().public_key();
    info.weight = weighted ? rng.between(1, 3) : 1;
    info.reward_account = Uid::genesis(rng.pick(accounts));
  }
  genesis.fees = {.base = 3,
                  .per_byte = 0,
                  .per_remote_effect = 2,
                  .per_creation = 20,
                  .per_instance_account = 10,
                  .min_credit = Amount(2)};
  for (std::size_t i = 0; i < accounts; ++i) {
    made.account_seeds.push_back(new_seed(rng));
    const std::uint64_t balance = rng.chance(200'000) ? rng.between(300, 3000) : rng.between(100'000, 1'000'000);
    genesis.accounts.push_back(
        {.owner = crypto::SigningKey::from_seed(made.account_seeds.back()).public_key(), .balance = Amount(balance)});
  }
  ZEF_CHECK(check_genesis(genesis).has_value());

  std::vector<PlannedSeat>& seats = made.committees.emplace_back();
  for (std::size_t i = 0; i < validators; ++i) {
    seats.push_back({i, genesis.validators[i].weight});
    made.indexes.push_back(i);
  }
  made.byzantine.assign(validators, false);
  if (byzantine == Byzantine::none) return made;
  const Committee committee(genesis);
  if (byzantine == Byzantine::beyond_f) {
    unsigned __int128 weight = 0;
    for (std::size_t i = 0; weight <= committee.faulty_max(); ++i) {
      made.byzantine[i] = true;
      weight += genesis.validators[i].weight;
    }
    return made;
  }
  unsigned __int128 room = committee.faulty_max();
  for (std::size_t tries = 0; tries < validators; ++tries) {
    const std::size_t i = rng.pick(validators);
    if (made.byzantine[i] || genesis.validators[i].weight > room) continue;
    made.byzantine[i] = true;
    room -= genesis.validators[i].weight;
  }
  return made;
}

namespace {

// Wallets need at most f Byzantine weight, and more than f weight from the previous committee.
bool is_good(const SimGenesis& made, const std::vector<PlannedSeat>& before, const std::vector<PlannedSeat>& next) {
  std::uint64_t total = 0;
  std::uint64_t byzantine = 0;
  std::uint64_t stays = 0;
  for (const PlannedSeat& seat : next) {
    total += seat.weight;
    if (made.byzantine[seat.validator]) byzantine += seat.weight;
    const auto same = [&](const PlannedSeat& old) { return old.validator == seat.validator && old.weight > 0; };
    if (std::ranges::any_of(before, same)) stays += seat.weight;
  }
  const std::uint64_t faulty_max = (total - 1) / 3;
  return total >= 4 && byzantine <= faulty_max && stays > faulty_max;
}

}  // namespace

void plan_committees(SimRng& rng, SimGenesis& made, Byzantine byzantine) {
  const std::uint64_t changes = rng.chance(500'000) ? 1 : rng.chance(750'000) ? 2 : 3;
  const std::uint64_t replaced = rng.between(150'000, 700'000);
  for (std::uint64_t change = 0; change < changes; ++change) {
    const std::vector<PlannedSeat> before = made.committees.back();
    const std::size_t known = made.byzantine.size();
    for (int attempt = 0; attempt < 50; ++attempt) {
      std::vector<PlannedSeat> next = before;
      const auto join = [&](std::size_t index, std::uint64_t weight) {
        next[index] = {made.byzantine.size(), weight};
        made.byzantine.push_back(byzantine == Byzantine::up_to_f && rng.chance(250'000));
        made.indexes.push_back(index);
      };
      for (std::size_t index = 0; index < before.size(); ++index)
        if (rng.chance(replaced)) join(index, std::max<std::uint64_t>(before[index].weight, 1));
      if (rng.chance(150'000)) next[rng.pick(next.size())].weight = 0;
      if (rng.chance(200'000)) {
        next.emplace_back();
        join(next.size() - 1, 1);
      }
      if (is_good(made, before, next)) {
        made.committees.push_back(std::move(next));
        break;
      }
      made.byzantine.resize(known);
      made.indexes.resize(known);
    }
  }
  while (made.validator_keys.size() < made.byzantine.size())
    made.validator_keys.push_back(crypto::SigningKey::from_seed(new_seed(rng)));
}

}  // namespace zef::sim
