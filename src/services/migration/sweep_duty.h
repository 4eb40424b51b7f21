// A healer's duties after an epoch (docs/reference/epoch-rules.md, H12 and H13). A member sweeps, and publishes that in its
// report. An outgoing validator reads those reports, until they show that it may stop.
//
// Thread rule: the executor's thread.
#pragma once

#include "migration/healer.h"

namespace zef::migration {

void add_sweep_duty(Healer& healer);

}  // namespace zef::migration
