// `zef drill flood`: untrusted clients attack one validator's ports in turn, while ordinary clients measure their latency.
//
// Thread rule: the loop's thread.
#pragma once

#include "drills/drill_stage.h"

namespace zef::drills {

[[nodiscard]] Task<DrillResult> flood(DrillStage& stage);

}  // namespace zef::drills
