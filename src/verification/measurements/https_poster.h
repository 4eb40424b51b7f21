// One HTTPS connection to a server on this machine, for load generators that need thousands. It connects and writes
// with blocking calls, and is no general client (http/client.h is).
//
// Thread rule: the loop's thread, one request at a time. The loop and the context outlive it.
#pragma once

#include <memory>

#include "base/task.h"
#include "net/loop.h"
#include "net/tls.h"
#include "net/transport.h"

namespace zef::measurements {

class HttpsPoster {
 public:
  struct Response {
    unsigned status = 0;
    std::string body;
  };
  HttpsPoster(net::Loop& loop, const net::TlsContext& context, net::Address server);
  HttpsPoster(HttpsPoster&&) noexcept;
  ~HttpsPoster();

  // Sends and accepts binary data. Connects first, and again if the server has closed the connection.
  [[nodiscard]] Task<Result<Response>> post(std::string_view path, ByteView body);

 private:
  struct Link;
  Task<Result<void>> connect();
  Task<Result<Response>> exchange(const std::string& request);

  net::Loop& loop_;
  const net::TlsContext& context_;
  net::Address server_;
  std::unique_ptr<Link> link_;
};

}  // namespace zef::measurements
