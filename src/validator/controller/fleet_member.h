// What a Fleet keeps of one worker. For the files that implement Fleet only.
#pragma once

#include "controller/fleet.h"

namespace zef::controller {

struct Fleet::Member {
  FleetMember what;
  std::unique_ptr<net::RpcClient> client;
  bool asking = false;
  std::optional<MonotonicTime> reached;  // when it last accepted a connection while a report was overdue
  bool examining = false;
  bool gone = false;     // since its last report, its address refused connections or was another worker's
  bool damaged = false;  // its last health response named damage
};

}  // namespace zef::controller
