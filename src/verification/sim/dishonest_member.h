// A member of most groups who tries to spend without enough approvals, to read orders of groups that it does not belong
// to, and to spoil the rounds of the others, with their order files or with approvals for a rival request. It knows each account's state, and can trick honest members
// into signing for another group, number or network.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "net/rpc.h"
#include "sim/committees.h"
#include "sim/group_judge.h"
#include "sim/members.h"
#include "sim/round_archive.h"

namespace zef::sim {

class DishonestMember {
 public:
  struct World {
    Schedule& schedule;
    Network& network;
    const Committees& committees;
    const std::vector<net::Address>& validators;  // of all epochs
    const std::vector<protocol::Uid>& accounts;   // that honest members share
    protocol::Uid dormant;                        // the personal account of honest member 0
    protocol::Uid malformed;                      // owned by Members::group_with_repeated_key()
    Members& members;
    GroupJudge& judge;
    Journal& journal;
  };
  DishonestMember(World world, RoundArchive::Accomplices accomplices, SimRng rng);
  DishonestMember(const DishonestMember&) = delete;
  DishonestMember& operator=(const DishonestMember&) = delete;
  ~DishonestMember();

  void start() { scope_.spawn(live()); }
  void stop() { scope_.clear(); }
  void receive(const client::ApprovedAttempt& file);
  // A forged group order that fits the standing, whether or not the account is shared.
  [[nodiscard]] protocol::RequestOrder invent_order(const protocol::Standing& standing);

 private:
  using OptionalRound = std::optional<protocol::Round>;  // of the attempt that is approved; empty for a fast order

  Task<void> live();
  void act();
  [[nodiscard]] protocol::Request theft_from(const protocol::Uid& account);
  // The approvals of all signers, up to the threshold. The judge learns of none that honest members give here.
  [[nodiscard]] protocol::Approvals tricked(const protocol::NetworkId& network, const protocol::Group& group,
                                            const protocol::Request& request, OptionalRound round) const;
  [[nodiscard]] protocol::Approvals own_approvals(const protocol::Group& group, const protocol::Request& request,
                                                  std::size_t copies, OptionalRound round);
  [[nodiscard]] protocol::Approvals forge(const protocol::Group& group, const protocol::Request& request,
                                          OptionalRound round);
  [[nodiscard]] protocol::RequestOrder order_with(const protocol::Request& request, protocol::Approvals approved) const;
  void use_repeated_key();
  void replay_as_owner();
  void pry(const protocol::Group& group, const protocol::Request& request);
  void send_forged(const protocol::Group& group, const protocol::Request& request);
  Task<void> spoil(protocol::Query query);
  Task<void> relay_pending(protocol::Group group, protocol::Request request);
  void propose_rival(const protocol::Group& group, const protocol::Request& request);
  Task<void> collect_standings(protocol::Uid account);
  void show_fewest(const protocol::Uid& account, protocol::Epoch left, std::vector<protocol::SignedStanding> standings);
  // To each validator with this chance. Refusals are counted under that name.
  void send(const protocol::Query& query, const char* refusals, std::uint64_t chance = 1'000'000);
  Task<void> count_refusals(protocol::Query query, const char* name, std::vector<std::size_t> validators);
  [[nodiscard]] const protocol::NetworkId& network() const { return world_.committees.rules().id; }

  World world_;
  SimRng rng_;
  SimExecutor& process_;
  HostileClient client_;
  RoundArchive archive_;
  std::unordered_map<RequestKey, int, RequestKeyHash> rivals_;  // how many the honest members have approved
  TaskScope scope_;
};

}  // namespace zef::sim
