// What an operator sees of a validator: its workers, who serves what, and what troubles them.
//
// Thread rule: that of the fleet.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "codec/json.h"
#include "controller/fleet.h"
#include "localnet/fleet_access.h"

namespace zef::cli {

struct FleetView {
  std::vector<controller::FleetMember> members;  // by name
  std::map<ledger::WorkerId, std::size_t> owned;
  std::size_t orphans = 0;  // shards whose owner is not among the members, or nobody
  std::string leader;
  std::map<ledger::WorkerId, std::string> store_troubles;  // of those whose store does not answer, or takes no writes
  std::string leak;                                        // of the store, if everybody may read it

  // Shards that nobody serves who answers, and whose answers the store keeps.
  [[nodiscard]] std::size_t unserved() const {
    std::size_t count = orphans;
    for (const controller::FleetMember& member : members)
      if (!member.report || store_troubles.contains(member.head.worker)) count += owned.at(member.head.worker);
    return count;
  }
};

[[nodiscard]] std::vector<controller::FleetMember> by_name(std::vector<controller::FleetMember> members);
[[nodiscard]] FleetView view_of(const controller::Fleet& fleet, std::string leader);
// Looks twice, a second apart, so that rates are of this moment; asks each worker for the state of its store.
[[nodiscard]] Task<Result<FleetView>> look_at_fleet(localnet::FleetAccess& access);

[[nodiscard]] std::string state_of(const FleetView& view, const controller::FleetMember& member);
[[nodiscard]] std::uint64_t accounts_of(const worker::Report& report);
[[nodiscard]] codec::Json json_of(const FleetView& view);
[[nodiscard]] terminal::Table table_of(const FleetView& view);
// What else there is to say, a line each.
[[nodiscard]] std::vector<std::string> notes_on(const FleetView& view);

}  // namespace zef::cli
