#include "measurements/raw_flood.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "files/descriptor.h"

namespace zef::measurements {
namespace {

struct FloodSocket {
  files::Descriptor descriptor;
  std::size_t sent = 0;
};

FloodSocket connect_to(const sockaddr_in& to) {
  FloodSocket socket{files::Descriptor(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0))};
  sockaddr_in from{};
  from.sin_family = AF_INET;
  from.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1);
  // A failure shows when the socket is written to.
  (void)::bind(socket.descriptor.get(), reinterpret_cast<const sockaddr*>(&from), sizeof from);
  (void)::connect(socket.descriptor.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to);
  return socket;
}

void run_flood(const std::stop_token& stop, const sockaddr_in& to, const RawFlood::Plan& plan) {
  constexpr std::size_t piece_bytes = 256U << 10;
  const std::string& bytes = *plan.bytes;
  std::vector<char> discarded(plan.reads ? 4U << 20 : 0);
  std::vector<FloodSocket> sockets;
  while (sockets.size() < plan.connections) sockets.push_back(connect_to(to));
  while (!stop.stop_requested()) {
    for (FloodSocket& socket : sockets) {
      if (plan.reads) (void)::recv(socket.descriptor.get(), discarded.data(), discarded.size(), MSG_TRUNC);
      if (socket.sent == bytes.size()) continue;
      const ssize_t sent = ::send(socket.descriptor.get(), bytes.data() + socket.sent,
                                  std::min(piece_bytes, bytes.size() - socket.sent), MSG_NOSIGNAL);
      if (sent >= 0)
        socket.sent += static_cast<std::size_t>(sent);
      else if (errno != EAGAIN && plan.repeats)
        socket = connect_to(to);
      else if (errno != EAGAIN)
        socket.sent = bytes.size();
      if (plan.repeats && socket.sent == bytes.size()) socket.sent = 0;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

}  // namespace

RawFlood::RawFlood(const net::Address& server, Plan plan) {
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(server.port);
  if (::inet_pton(AF_INET, server.host.c_str(), &to.sin_addr) == 1)
    thread_ = std::jthread(run_flood, to, std::move(plan));
}

}  // namespace zef::measurements
