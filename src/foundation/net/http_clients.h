// Decides which connection an HTTP server closes when it runs out of connections or memory. The address that has the most
// gives way, so one address cannot keep others out, and clients that keep the server waiting go first. Addresses are
// counted as in crowds.h.
//
// Pure; one thread. Each call takes logarithmic time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace zef::net {

class HttpClients {
 public:
  using Id = std::uint64_t;  // ascending as connections arrive

  // `peer`: "address:port". A new connection is waiting.
  void add(Id id, const std::string& peer);
  // These three ignore a connection that was removed.
  void remove(Id id);
  // Whether the server waits for the client to send or to read, as opposed to working for it or streaming to it.
  void set_waiting(Id id, bool waiting);
  // The memory that closing the connection would free.
  void set_bytes(Id id, std::uint64_t bytes);

  [[nodiscard]] std::size_t size() const { return connections_.size(); }
  // Nothing: the new connection has to be refused.
  [[nodiscard]] std::optional<Id> who_gives_way_to(const std::string& peer) const;
  // The largest connection of the address that holds the most; nothing if no connection holds anything.
  [[nodiscard]] std::optional<Id> who_holds_most() const;

 private:
  using Ranked = std::set<std::pair<std::uint64_t, Id>>;
  struct Source {
    std::set<Id> all;
    Ranked waiting;  // by the start of the wait
    Ranked sizes;
    std::uint64_t bytes = 0;
  };
  struct Entry {
    std::string address;
    std::uint64_t waiting_since = 0;  // in calls of set_waiting(); 0: it is not waiting
    std::uint64_t bytes = 0;
  };

  std::map<Id, Entry> connections_;
  std::map<std::string, Source> sources_;
  std::set<std::pair<std::uint64_t, std::string>> by_connections_;
  std::set<std::pair<std::uint64_t, std::string>> by_bytes_;
  Ranked waiting_;
  std::uint64_t waits_ = 0;
};

}  // namespace zef::net
