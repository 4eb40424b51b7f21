// The network of unit tests, with injected faults.
#pragma once

#include "net/memory_connection.h"
#include "net/memory_network.h"

namespace zef::net::testing {

class MemoryNetwork : public net::MemoryNetwork {
 public:
  using net::MemoryNetwork::MemoryNetwork;

  // Breaks the connections to a listening address, and returns their number. Undelivered frames are lost, and both
  // sides get `unavailable`.
  std::size_t cut(const Address& address) {
    std::size_t count = 0;
    for (const auto& [listening, weak] : std::vector(state_->ends)) {
      const auto end = weak.lock();
      if (!end || end->closed() || listening != address) continue;
      end->close({ErrorKind::unavailable, "the connection was cut"});
      ++count;
    }
    return count / 2;
  }

  // New connections to a denied address fail. Existing ones continue.
  void deny(const Address& address, bool denied = true) {
    if (denied)
      state_->denied.insert(address);
    else
      state_->denied.erase(address);
  }

  // Connections to a frozen address deliver nothing, and new ones time out.
  void freeze(const Address& address, bool frozen = true) {
    if (frozen) {
      state_->frozen.insert(address);
      return;
    }
    state_->frozen.erase(address);
    for (const auto& [listening, weak] : state_->ends)
      if (const auto end = weak.lock(); end && listening == address) end->wake();
  }

  // The latency of frames. With zero, the default, a post delivers them.
  void set_delay(Duration delay) { state_->delay = delay; }
};

}  // namespace zef::net::testing
