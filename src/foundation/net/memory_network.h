// Connections inside one process, between the parts of `zef validator` and in tests: deterministic, in the order of the
// sends, on any Executor. Tests inject faults through testing/memory_transport.h.
//
// Thread rule: the executor's thread. The network outlives its transports, listeners and connections.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "base/executor.h"
#include "net/transport.h"

namespace zef::net {

class MemoryEnd;

class MemoryNetwork {
 public:
  explicit MemoryNetwork(Executor& executor);
  MemoryNetwork(const MemoryNetwork&) = delete;
  MemoryNetwork& operator=(const MemoryNetwork&) = delete;

  // All transports of a network reach the same addresses.
  [[nodiscard]] std::unique_ptr<Transport> transport();
  // A transport whose listeners also listen on `outer`, which must outlive it, unless their host is `inside_host`.
  // Its connections never leave the process.
  [[nodiscard]] std::unique_ptr<Transport> transport(Transport& outer);
  static constexpr const char* inside_host = "in-process.invalid";

  struct State {
    struct Listening {
      Limits limits;
      std::function<void(std::unique_ptr<Connection>)> on_accept;
    };
    explicit State(Executor& e) : executor(e) {}
    Executor& executor;
    std::map<Address, std::shared_ptr<Listening>> listeners;
    std::set<Address> denied;
    std::set<Address> frozen;
    std::vector<std::pair<Address, std::weak_ptr<MemoryEnd>>> ends;  // of both sides, with the listening address
    Duration delay = Duration::zero();
    std::uint16_t next_port = 40000;
  };

 protected:
  std::shared_ptr<State> state_;
};

}  // namespace zef::net
