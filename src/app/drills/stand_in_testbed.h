// A testbed with an S3 server in this process. Thread rule: the main thread.
#pragma once

#include <cstdlib>

#include "demo/testbed.h"
#include "drills/stand_in_store.h"

namespace zef::drills {

struct StandInTestbed : demo::Testbed {
  // Before open(): starts `stand_in`, and returns the URL for LocalNetworkOptions::store.
  [[nodiscard]] Result<std::string> start_stand_in_store() {
    ZEF_TRY(stand_in.listen());
    for (const std::string& setting : StandInStore::credentials())  // for the network's own store client too
      ::setenv(setting.substr(0, setting.find('=')).c_str(), setting.substr(setting.find('=') + 1).c_str(), 1);
    return stand_in.url(StandInStore::private_bucket);
  }

  StandInStore stand_in{loop};
};

}  // namespace zef::drills
