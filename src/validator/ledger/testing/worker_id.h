#pragma once

#include "ledger/objects/ids.h"

namespace zef::ledger::testing {

inline WorkerId worker_id(std::uint8_t fill) {
  WorkerId id;
  id.bytes.fill(fill);
  return id;
}

}  // namespace zef::ledger::testing
