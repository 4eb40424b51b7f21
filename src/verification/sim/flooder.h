// A client that floods validators for as long as it exists. It generates queries of every kind, measures their responses,
// and repeats the largest, the slowest or any other, on one connection or many, with or without reading. It knows no
// particular query or limit, and ignores retry delays.
//
// Thread rule: the simulation's thread.
#pragma once

#include "net/rpc.h"
#include "sim/generator.h"
#include "sim/journal.h"
#include "sim/network.h"

namespace zef::sim {

// The oracle for connections: no response may exceed a limit at which the transport closes its connection.
void forbid_overflows(Network& network, Journal& journal);

class Flooder {
 public:
  struct World {
    Schedule& schedule;
    Network& network;
    Site site;
    std::vector<net::Address> validators;
    Duration pause;  // between a response and the next query in its place; it bounds the CPU time of a run
    Journal& journal;
  };
  // Starts at once.
  Flooder(World world, Generator generator, SimRng rng);
  ~Flooder() { process_.kill(); }
  Flooder(const Flooder&) = delete;
  Flooder& operator=(const Flooder&) = delete;

 private:
  struct Probe {
    Bytes query;
    std::size_t response_bytes = 0;
    Duration wait{};
  };
  Task<> run();
  Task<> explore(net::RpcClient& validator);
  [[nodiscard]] Bytes choose();
  Task<> feint(net::RpcClient& validator, std::size_t kind);
  Task<> repeat(net::RpcClient& validator, Bytes query);
  Task<> send_unread(net::Address validator, Bytes query, std::size_t count);

  World world_;
  Generator generator_;
  SimRng rng_;
  SimExecutor& process_;
  std::unique_ptr<net::Transport> transport_;
  std::map<std::size_t, Probe> smallest_;                  // by kind
  std::map<std::pair<std::size_t, bool>, Probe> largest_;  // by kind, and whether the query is much smaller
  TaskScope scope_;                                        // last: its task uses everything above
};

}  // namespace zef::sim
