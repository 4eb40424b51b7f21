#include "localnet/ports.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <fstream>
#include <set>

#include "files/descriptor.h"

namespace zef::localnet {
namespace {

// Leaves the port in TIME_WAIT. A server sets SO_REUSEADDR first and can bind it; the bind here cannot.
bool reserve_port(std::uint16_t port) {
  const files::Descriptor listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const files::Descriptor client(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in loopback{};
  loopback.sin_family = AF_INET;
  loopback.sin_port = htons(port);
  loopback.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const auto* address = reinterpret_cast<const sockaddr*>(&loopback);
  const int on = 1;
  return ::bind(listener.get(), address, sizeof loopback) == 0 &&
         ::setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
         ::listen(listener.get(), 1) == 0 && ::connect(client.get(), address, sizeof loopback) == 0 &&
         files::Descriptor(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC)).valid();  // this end closes first
}

}  // namespace

// Below the range from which the machine takes the ports of outgoing connections: one of these could sit on a
// balancer's port while it restarts.
Result<std::vector<std::uint16_t>> free_ports(std::size_t count, Rng& rng) {
  std::uint32_t first_outgoing = 32768;
  std::ifstream("/proc/sys/net/ipv4/ip_local_port_range") >> first_outgoing;
  constexpr std::uint32_t lowest = 10'000;
  const std::uint32_t end = first_outgoing > lowest + 1000 && first_outgoing < 65536 ? first_outgoing : 65535;
  std::set<std::uint16_t> chosen;
  for (std::size_t tries = 0; chosen.size() < count && tries < 100 * count + 1000; ++tries) {
    const auto port = static_cast<std::uint16_t>(lowest + rng.below(end - lowest));
    if (!chosen.contains(port) && reserve_port(port)) chosen.insert(port);
  }
  if (chosen.size() < count) return fail(ErrorKind::io, "cannot find enough free ports on 127.0.0.1");
  return std::vector<std::uint16_t>(chosen.begin(), chosen.end());
}

}  // namespace zef::localnet
