// What the scenario `groups` adds to a world: shared accounts with their honest members (treasury.h), a dishonest member
// (dishonest_member.h), and in some seeds an honest validator whose store stays below format 4 across an epoch change.
//
// Thread rule: the simulation's thread.
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "sim/dishonest_member.h"
#include "sim/front.h"
#include "sim/treasury.h"
#include "sim/validator.h"

namespace zef::sim {

// What is decided with the genesis.
struct GroupPlan {
  // Genesis accounts, from `first` on: three for treasuries, of which the last is shared later; the unused personal
  // account of honest member 0; and one whose group is malformed.
  static constexpr std::size_t treasuries = 3;
  static constexpr std::size_t accounts = treasuries + 2;
  // Gives those accounts their owners. The committees must be planned.
  GroupPlan(SimRng& rng, SimGenesis& made, std::size_t first_account);

  [[nodiscard]] protocol::Uid dormant() const { return protocol::Uid::genesis(first + treasuries); }
  [[nodiscard]] protocol::Uid malformed() const { return protocol::Uid::genesis(first + treasuries + 1); }

  std::size_t first;
  Members members;
  std::vector<protocol::Group> groups;  // of the treasuries
};

class SharedAccounts {
 public:
  struct World {
    User::World clients;
    const Committees& committees;
    const std::vector<net::Address>& validators;  // of all epochs
    GroupPlan& plan;
    GroupJudge& judge;
  };
  SharedAccounts(World world, RoundArchive::Accomplices accomplices, SimRng rng);

  // The Byzantine validator names the dishonest member's forgeries in its standings.
  void collude_with(Front& front);
  void start();
  [[nodiscard]] bool idle() const;
  // Reports each account whose members are not idle.
  void report_unfinished() const;
  void order_once_more();
  void stop_attacks() { dishonest_.stop(); }

 private:
  Treasury& add(const client::ChainState& chain, const protocol::Group& group);

  World world_;
  SimRng rng_;
  std::vector<protocol::Uid> accounts_;
  std::deque<Treasury> treasuries_;
  DishonestMember dishonest_;
};

}  // namespace zef::sim
