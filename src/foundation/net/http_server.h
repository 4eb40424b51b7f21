// A small HTTP/1.1 server, for status endpoints that respond at once, and for APIs with deferred or streamed responses.
//
// Every byte that is read or kept counts against a limit of Options (docs/concepts/security.md); at a limit, the address that uses
// the most gives way (http_clients.h). An exception in a handler closes that connection only. Requests are handled on the
// loop's thread: as long as pages come, the process is alive.
//
// Thread rule: the loop's thread. The loop outlives the server.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/loop.h"
#include "net/tls_keys.h"
#include "net/transport.h"

namespace zef::net {

struct Page {
  unsigned status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers{};  // add to or replace the default ones
};

struct HttpRequest {
  std::string method;                          // "GET"
  std::string target;                          // as it was sent: path and query
  std::map<std::string, std::string> headers;  // names in lower case; a line feed separates different values
  std::string body;
  std::string peer{};  // "address:port"; empty: it came by a Unix socket

  [[nodiscard]] std::string header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string() : found->second;
  }
};

// The start of a stream of server-sent events. A client that loses it reconnects after `retry`.
[[nodiscard]] Page event_stream_page(Duration retry = std::chrono::seconds(2));
[[nodiscard]] bool wants_event_stream(const HttpRequest& request);

// A streamed response, which ends when this is destroyed.
class HttpStream {
 public:
  virtual ~HttpStream() = default;
  virtual void send(std::string_view text) = 0;
  // False once the peer is gone, or has not read for so long that HttpServer::Options::unsent_bytes_max wait.
  [[nodiscard]] virtual bool open() const = 0;
};

// Responds to one request, by one call of either method. If destroyed before that, it closes the connection.
class HttpAnswer {
 public:
  virtual ~HttpAnswer() = default;
  // An EventSource gives up on any status but 200, so a request that wants_event_stream() gets an empty stream with a
  // retry delay in place of 503 or 504.
  virtual void send(Page page) = 0;
  // The page's body, if it has one, is the beginning. The connection ends with the response.
  [[nodiscard]] virtual std::unique_ptr<HttpStream> begin(Page page) = 0;
};

// How to get in, if not in clear by a port.
struct ListenerOptions {
  std::filesystem::path socket{};  // a Unix socket, in place of the address
  std::shared_ptr<TlsKeys> tls{};
};

class HttpServer {
 public:
  struct Options {
    std::size_t connections_max = 64;  // beyond, another one is closed, or the new one gets 503
    std::uint32_t head_bytes_max = 16U << 10;
    std::uint64_t body_bytes_max = 0;
    std::uint64_t bodies_bytes_max = 64U << 20;  // of all connections together: buffers, requests and unsent responses
    std::size_t unsent_bytes_max = 256U << 10;   // of a streamed response
    Duration idle_max = std::chrono::seconds(30);  // to send a request, or to read a response
    // Between a response and the first byte of the next request. A load balancer must be the one to close an idle
    // connection, or it may send a request into the closing; common ones wait for up to 600 s.
    Duration keep_alive_max = std::chrono::seconds(620);
    ListenerOptions door{};
  };
  // `path` is as it was asked, without what follows a '?'. Only GET and HEAD are answered.
  using Pages = std::function<Page(std::string_view path)>;
  struct Handler {
    // HEAD is answered like GET, and the server leaves the body out.
    std::function<void(HttpRequest request, std::unique_ptr<HttpAnswer> answer)> on_request;
    // The page for what cannot be read as a request, or is too long.
    std::function<Page(unsigned status, std::string_view why)> refuse;
  };

  // Errors: io (a busy port), with a remedy.
  [[nodiscard]] static Result<std::unique_ptr<HttpServer>> listen(Loop& loop, const Address& address, Pages pages,
                                                                  const Options& options);
  [[nodiscard]] static Result<std::unique_ptr<HttpServer>> serve(Loop& loop, const Address& address, Handler handler,
                                                                 const Options& options);
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;
  ~HttpServer();  // closes everything; responses and streams that are left do nothing

  // Accepts no more connections, and closes each open one after its next response.
  void stop_listening();
  [[nodiscard]] Address address() const;  // with the real port; empty: it listens at a Unix socket

 private:
  struct State;
  explicit HttpServer(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace zef::net
