// Listening at an address of this machine, with errors for people. For this module only.
#pragma once

#include <filesystem>

#include "base/result.h"
#include "net/asio.h"
#include "net/loop.h"
#include "net/transport.h"

namespace zef::net {

// After an accept failed for lack of descriptors or memory.
inline constexpr Duration accept_retry_delay = std::chrono::milliseconds(100);

[[nodiscard]] std::string peer_of(const Tcp::socket& socket);  // "address:port"; never empty
[[nodiscard]] Address to_address(const Tcp::endpoint& endpoint);
// Errors: io, with a remedy for a busy port or an address that is not ours.
[[nodiscard]] Result<Tcp::acceptor> open_acceptor(Loop& loop, const Address& address);
// Listens on a Unix socket, replacing a stale one that a crash left. Errors: io.
[[nodiscard]] Result<Local::acceptor> open_local_acceptor(Loop& loop, const std::filesystem::path& path);
[[nodiscard]] Address address_of(const Tcp::acceptor& acceptor);  // with the real port

}  // namespace zef::net
