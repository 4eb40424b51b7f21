// The HTTP requests of `zef drill flood`, each aimed at one limit of the server (docs/security.md). Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "drills/raw_flood.h"

namespace zef::drills {

struct HttpAttack {
  std::string name;
  RawFlood::Plan plan;
};
[[nodiscard]] std::vector<HttpAttack> http_attacks();

}  // namespace zef::drills
