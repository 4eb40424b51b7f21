// The "placement" object of a controller's /status.json, from which the web UI draws the shard map.
#pragma once

#include "codec/json.h"
#include "controller/fleet.h"

namespace zef::inspection {

// workers: the ids of the shards' owners. owners: for each shard, an index into `workers`, or null if it has no owner.
// moving: the shards that are being moved. wanted, because: the autoscaler's target number of workers, and its reason.
[[nodiscard]] codec::Json placement_json(const controller::Fleet& fleet, const controller::ControllerStatus& status);

}  // namespace zef::inspection
