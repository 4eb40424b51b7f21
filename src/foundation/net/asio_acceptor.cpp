#include "net/asio_acceptor.h"

#include <fmt/core.h>
#include <sys/un.h>

#include "net/loop_impl.h"

namespace zef::net {
namespace {

Error listen_error(const Address& address, const ErrorCode& code) {
  if (code == asio::error::address_in_use) {
    return {ErrorKind::io, fmt::format("port {} of {} is in use: choose another port or stop the process that holds it",
                                       address.port, address.host)};
  }
  if (code == boost::system::errc::address_not_available) {
    return {
        ErrorKind::io,
        fmt::format("{} is not an address of this machine: choose one of its addresses, or 127.0.0.1", address.host)};
  }
  if (code == asio::error::access_denied) {
    return {ErrorKind::io, fmt::format("port {} of {} may not be used by this user: choose one above 1023",
                                       address.port, address.host)};
  }
  return {ErrorKind::io, fmt::format("cannot listen on {}: {}", to_string(address), code.message())};
}

// Blocks for a DNS name: listening is a matter of start-up.
Result<Tcp::endpoint> local_endpoint(Loop& loop, const Address& address) {
  ErrorCode error;
  const auto ip = asio::ip::make_address(address.host, error);
  if (!error) return Tcp::endpoint(ip, address.port);
  Tcp::resolver resolver(loop.impl().io);
  const auto found = resolver.resolve(address.host, std::to_string(address.port), Tcp::resolver::passive, error);
  if (error || found.empty()) {
    return fail(ErrorKind::io,
                fmt::format("{} is not a name or address of this machine ({})", address.host, error.message()));
  }
  return found.begin()->endpoint();
}

}  // namespace

Address to_address(const Tcp::endpoint& endpoint) { return {endpoint.address().to_string(), endpoint.port()}; }

Result<Tcp::acceptor> open_acceptor(Loop& loop, const Address& address) {
  ZEF_TRY_ASSIGN(const auto& endpoint, local_endpoint(loop, address));
  Tcp::acceptor acceptor(loop.impl().io);
  ErrorCode error;
  acceptor.open(endpoint.protocol(), error);
  // A restarted process takes its port back at once; a port that another process listens at stays busy all the same.
  if (!error) acceptor.set_option(Tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error) return std::unexpected(listen_error(address, error));
  return acceptor;
}

Result<Local::acceptor> open_local_acceptor(Loop& loop, const std::filesystem::path& path) {
  if (path.native().size() >= sizeof(sockaddr_un::sun_path))
    return fail(ErrorKind::io, fmt::format("the path {} is too long for a socket: {} bytes at most", path.string(),
                                           sizeof(sockaddr_un::sun_path) - 1));
  const Local::endpoint endpoint(path.native());
  Local::acceptor acceptor(loop.impl().io);
  ErrorCode error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.bind(endpoint, error);
  std::error_code ignored;
  if (error == asio::error::address_in_use && std::filesystem::is_socket(path, ignored)) {
    Local::socket probe(loop.impl().io);
    ErrorCode refused;
    probe.connect(endpoint, refused);
    if (refused == asio::error::connection_refused && std::filesystem::remove(path, ignored))
      acceptor.bind(endpoint, error);
  }
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error == asio::error::address_in_use)
    return fail(ErrorKind::io, fmt::format("{} is in use: choose another path, or stop the process that listens on it",
                                           path.string()));
  if (error) return fail(ErrorKind::io, fmt::format("cannot listen on {}: {}", path.string(), error.message()));
  return acceptor;
}

std::string peer_of(const Tcp::socket& socket) {
  ErrorCode error;
  const Tcp::endpoint endpoint = socket.remote_endpoint(error);
  return error ? "a disconnected peer" : to_string(to_address(endpoint));
}

Address address_of(const Tcp::acceptor& acceptor) {
  ErrorCode error;
  return to_address(acceptor.local_endpoint(error));
}

}  // namespace zef::net
