// How a wallet is opened that another process may have open. Plain values.
#pragma once

#include <functional>

#include "base/executor.h"
#include "base/result.h"

namespace zef::wallet {

struct WalletUse {
  Duration wait_max{};                                 // for the other process to end; blocks
  bool only_look = false;                              // then open it read-only; operations fail
  std::function<void(const Error& in_use)> on_wait{};  // called once, before the wait starts
};

}  // namespace zef::wallet
