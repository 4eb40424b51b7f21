// What a scenario and a seed put into a simulated network (world.h): its participants, and their genesis accounts.
//
// Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "sim/genesis.h"
#include "sim/shared_accounts.h"
#include "sim/world.h"

namespace zef::sim {

class WorldPlan {
 public:
  static constexpr std::size_t accounts_per_user = 3;
  static constexpr std::size_t accounts_per_attacker = 6;
  static constexpr std::size_t careless_owners = 3;      // in worlds with several committees
  static constexpr std::size_t generated_accounts = 12;  // the first may have a long history; the last are nearly empty
  static constexpr std::size_t equivocators = 1;
  static constexpr std::size_t reward_account = 2;  // of all validators, in worlds with copies

  explicit WorldPlan(WorldOptions options) : options_(std::move(options)) {}

  [[nodiscard]] const WorldOptions& options() const { return options_; }
  [[nodiscard]] std::size_t users() const {
    if (options_.users > 0) return options_.users;
    return groups() || rounds() ? 1 : std::clamp<std::size_t>(options_.operations / 40, 4, 24);
  }
  [[nodiscard]] bool calm() const { return options_.scenario == "calm"; }
  [[nodiscard]] bool cooling() const {
    return options_.scenario == "cooling" || (contention() && options_.seed % 7 == 0);
  }
  [[nodiscard]] bool contention() const { return options_.scenario == "contention"; }
  [[nodiscard]] bool groups() const {
    return options_.scenario == "groups" || contention() || (options_.scenario == "cooling" && options_.seed % 7 > 1);
  }
  [[nodiscard]] bool rounds() const { return options_.scenario == "rounds"; }
  [[nodiscard]] bool copies() const {
    return options_.scenario == "copies" || contention() || (options_.seed % 3 == 0 && !rounds() && !groups());
  }
  // Without scripted attackers and careless owners.
  [[nodiscard]] bool is_small() const { return rounds() || (groups() && options_.seed % (contention() ? 10 : 5) != 0); }
  // Also without the generated client and the shop.
  [[nodiscard]] bool is_bare() const { return rounds() || (contention() && is_small()); }
  [[nodiscard]] bool stops_outgoing() const { return options_.seed % 11 > 6; }
  [[nodiscard]] bool beyond_f() const { return options_.scenario == "beyond_f"; }
  [[nodiscard]] std::size_t attackers() const { return calm() || is_small() ? 0 : 2; }
  [[nodiscard]] Byzantine byzantine() const {
    if (beyond_f()) return Byzantine::beyond_f;
    // Some worlds have no faulty validator, whose weight would excuse most splits of fast votes.
    const bool all_honest =
        !groups() && (options_.scenario == "copies" ? options_.seed % 2 == 1 : options_.seed % 5 == 4);
    return calm() || all_honest ? Byzantine::none : Byzantine::up_to_f;
  }

  // The accounts of the genesis: users', attackers', groups', careless owners', the wallet's, equivocators', and the
  // generated client's or the spoiler's.
  [[nodiscard]] std::size_t first_shared() const {
    return users() * accounts_per_user + attackers() * accounts_per_attacker;
  }
  [[nodiscard]] std::size_t first_careless() const { return first_shared() + (groups() ? GroupPlan::accounts : 0); }
  [[nodiscard]] std::size_t wallet_account() const {
    return first_careless() + (!is_small() ? careless_owners : contention() ? 1 : 0);
  }
  [[nodiscard]] std::size_t first_equivocator() const { return wallet_account() + 1; }
  [[nodiscard]] std::size_t first_generated() const { return first_equivocator() + equivocators; }

  // Also sets `group_plan`, in worlds with shared accounts.
  [[nodiscard]] SimGenesis draw_genesis(SimRng& rng, std::optional<GroupPlan>& group_plan) const;

 private:
  WorldOptions options_;
};

}  // namespace zef::sim
