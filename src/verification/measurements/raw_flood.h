// Many connections that send prepared bytes to a server on this machine. They come from 127.0.0.2, so the
// server can tell them from ordinary clients.
//
// Thread rule: it has a thread of its own. Destroying it closes all connections.
#pragma once

#include <memory>
#include <string>
#include <thread>

#include "net/transport.h"

namespace zef::measurements {

class RawFlood {
 public:
  struct Plan {
    Plan(std::size_t count, std::string_view sent, bool repeating = false, bool reading = false)
        : connections(count), bytes(std::make_shared<const std::string>(sent)), repeats(repeating), reads(reading) {}
    std::size_t connections;
    std::shared_ptr<const std::string> bytes;  // that each connection sends, as far as the server takes them
    bool repeats;                              // sends them again and again, and reconnects when the server closes
    bool reads;                                // discards responses; otherwise they stay unread
  };
  RawFlood(const net::Address& server, Plan plan);

 private:
  std::jthread thread_;
};

}  // namespace zef::measurements
