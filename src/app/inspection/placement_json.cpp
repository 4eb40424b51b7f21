#include "inspection/placement_json.h"

#include <map>

namespace zef::inspection {
namespace {

// An idle controller reads the shard map once a minute, so it would miss an operator's moves for that long. Workers
// report their shards every second; a higher epoch of a shard means a later owner.
std::vector<ledger::WorkerId> current_shard_owners(const controller::Fleet& fleet) {
  std::vector<ledger::WorkerId> owners;
  std::vector<std::uint64_t> epochs;
  for (const ledger::ShardEntry& entry : fleet.map().entries) {
    owners.push_back(entry.owner);
    epochs.push_back(entry.epoch);
  }
  for (const controller::FleetMember& member : fleet.members()) {
    if (!member.report) continue;
    for (const ledger::peer::ShardReport& owned : member.report->shards) {
      const std::size_t shard = owned.shard.value();
      if (shard >= owners.size() || owned.epoch <= epochs[shard]) continue;
      owners[shard] = member.head.worker;
      epochs[shard] = owned.epoch;
    }
  }
  return owners;
}

}  // namespace

codec::Json placement_json(const controller::Fleet& fleet, const controller::ControllerStatus& status) {
  codec::Json workers = codec::Json::array();
  codec::Json owners = codec::Json::array();
  std::map<ledger::WorkerId, std::size_t> indices;
  for (const ledger::WorkerId& owner : current_shard_owners(fleet)) {
    if (owner == ledger::WorkerId{}) {
      owners.push_back(nullptr);
      continue;
    }
    const auto [index, is_new] = indices.emplace(owner, indices.size());
    if (is_new) workers.push_back(owner.hex());
    owners.push_back(index->second);
  }
  codec::Json moving = codec::Json::array();
  for (const controller::Move& move : status.moves) moving.push_back(move.shard.value());
  return {{"workers", std::move(workers)},
          {"owners", std::move(owners)},
          {"moving", std::move(moving)},
          {"wanted", status.wanted},
          {"because", status.because}};
}

}  // namespace zef::inspection
