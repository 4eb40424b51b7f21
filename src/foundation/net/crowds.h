// Selects the connection that a full server evicts: the oldest of the address that has the most. One address thus
// cannot lock out the others, and if all connections share an address, as behind a load balancer, none is evicted. An
// IPv6 /64 counts as one address.
//
// Thread rule: one thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "net/rpc.h"

namespace zef::net {

// Returns the key under which a peer "address:port" is counted: its IPv4 address, or its IPv6 /64.
[[nodiscard]] std::string crowd_of(const std::string& peer);

class EvictionPolicy {
 public:
  // `peer` is the value of Connection::peer().
  void add(const std::string& peer, ConnectionId id);
  void remove(const std::string& peer, ConnectionId id);
  // Returns the connection to evict for a new one from `peer`. Empty if no address has at least two connections more
  // than the peer's, in which case the policy evicts none.
  [[nodiscard]] std::optional<ConnectionId> who_gives_way_to(const std::string& peer) const;

 private:
  std::map<std::string, std::set<ConnectionId>> connections_;  // by address; older connections have lower ids
  std::set<std::pair<std::size_t, std::string>> sizes_;
};

}  // namespace zef::net
