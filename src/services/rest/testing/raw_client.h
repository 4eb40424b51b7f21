// Sends raw bytes to an HTTP server at a Unix socket, for fuzzers.
#pragma once

#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <filesystem>
#include <string>

#include "base/check.h"
#include "files/descriptor.h"
#include "net/loop.h"

namespace zef::rest::testing {

// Turns the loop, after `also`, until nothing more is ready. Returns what the server has sent by then.
inline std::string exchange(net::Loop& loop, const std::filesystem::path& socket, ByteView bytes,
                            const std::function<void()>& also = {}) {
  const files::Descriptor client(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  socket.string().copy(address.sun_path, sizeof address.sun_path - 1);
  ZEF_CHECK(::connect(client.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  std::string response;
  // Two pieces, so that the parser has to resume.
  for (const ByteView piece : {bytes.first(bytes.size() / 2), bytes.subspan(bytes.size() / 2)}) {
    (void)::send(client.get(), piece.data(), piece.size(), MSG_NOSIGNAL);
    do {
      if (also) also();
    } while (loop.turn(Duration::zero()));
    std::array<char, 4096> part{};
    for (ssize_t size = 0; (size = ::recv(client.get(), part.data(), part.size(), 0)) > 0;)
      response.append(part.data(), static_cast<std::size_t>(size));
  }
  ZEF_CHECK(response.empty() || response.starts_with("HTTP/1."));
  return response;
}

}  // namespace zef::rest::testing
