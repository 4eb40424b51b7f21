// Asynchronous HTTP/1.1 requests: what the object stores of other companies speak. Connections are kept and used again
// for up to five minutes, but not after a status of 500 or above.
//
// The failure `never_sent` means that not one byte of the request left, so it certainly had no effect; anything else
// may have been received, and may take effect even later. A request that may have been received is never sent again by
// this module if it is a PUT or POST. (GET, HEAD and DELETE are idempotent: libcurl repeats them when a connection that
// was used before turns out to be closed.)
//
// Thread rule: a client and its tasks belong to one executor; transfers run on one thread of the client's own, and
// their outcomes are posted. It may be destroyed with transfers in flight: they are cut off, and tasks that still wait
// are never resumed (their owner drops them). The executor must outlive the client. Redirects are not followed, and
// responses are not decompressed. Proxies are used only with ClientOptions::external_url.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"

namespace zef::http {

enum class Method { get, head, put, post, del };

[[nodiscard]] std::string_view name_of(Method method);

// The host that a request for `url` reaches, in lower case and with the brackets of IPv6; "" if the URL is invalid.
[[nodiscard]] std::string host_of(const std::string& url);

struct Header {
  std::string name;
  std::string value;
};

// The bytes [from, from + length) of a resource.
struct Window {
  std::uint64_t from = 0;
  std::uint64_t length = 0;
};

struct Request {
  Method method = Method::get;
  std::string url;  // percent-encoded already: it is sent as it is
  std::vector<Header> headers;
  std::shared_ptr<const Bytes> body;      // of a PUT or POST; null for an empty body
  std::optional<Duration> total_timeout;  // else the client's
  // What the caller's Range header asks for. A body of status 200 or 206 holds only that part, even if the server sends
  // more, and any other body is cut at 64 KiB.
  std::optional<Window> window = {};
};

struct Response {
  int status = 0;
  std::vector<Header> headers;
  Bytes body;
  Duration retry_after = {};  // what the Retry-After header states, from zero to a year
  Bytes beginning = {};       // the first 64 bytes that the server sent as its body, also outside the window

  // The first header of that name, in any case of letters; "" if there is none.
  [[nodiscard]] std::string_view header(std::string_view name) const;
};

enum class TransferErrorKind {
  never_sent,  // no connection, no name, no time left before the first byte
  untrusted,   // never sent either: the server's certificate is not trusted, so trying again will not help
  unknown,     // it may have been received
  too_large,   // the response exceeds the limit
};

struct TransferError {
  TransferErrorKind kind;
  std::string message;  // for people
};

using TransferResult = std::expected<Response, TransferError>;

struct ClientOptions {
  std::string ca_file;  // who is trusted, PEM; "": who the machine trusts
  Duration connect_timeout = std::chrono::seconds(3);
  // Of a whole request, connecting and waiting for its turn included; each megabyte of a body, in either direction,
  // that has moved buys another second.
  Duration total_timeout = std::chrono::seconds(20);
  // A connection that was idle for longer is not used again: servers close theirs after 5 s and more, and a request
  // that meets the closing is `unknown`.
  Duration idle_max = std::chrono::seconds(4);
  std::uint32_t connections_max = 64;  // more requests wait for their turn
  std::size_t body_max = std::size_t{64} << 20;
  // The URL of the client's only server, if that may be outside the organisation. The client then trusts SSL_CERT_FILE,
  // unless `ca_file` is set, and libcurl applies the proxy variables, unless the URL names this machine.
  // Stores, credential services, KMSs and Kubernetes leave it empty, and are reached directly.
  std::string external_url = {};
  bool also_system_cas = true;  // beside SSL_CERT_FILE
  // Refuses private addresses (base/private_address.h). A proxy resolves names itself, and must then do the same.
  bool public_only = false;
};

class Client {
 public:
  [[nodiscard]] static Result<std::unique_ptr<Client>> make(Executor& executor, ClientOptions options = {});
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client();

  [[nodiscard]] Task<TransferResult> send(Request request);

 private:
  class Transfers;
  Client(Executor& executor, std::unique_ptr<Transfers> transfers);

  Executor& executor_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // read and written on the executor's thread only
  std::unique_ptr<Transfers> transfers_;
};

}  // namespace zef::http
