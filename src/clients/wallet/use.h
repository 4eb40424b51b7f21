// How a wallet is opened that another process may have open. Plain values.
#pragma once

#include "base/executor.h"

namespace zef::wallet {

struct WalletUse {
  Duration wait_max{};     // for the other process to end; blocks
  bool only_look = false;  // then go on beside it: looking works, operations fail
};

}  // namespace zef::wallet
