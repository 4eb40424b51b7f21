#include "measurements/https_poster.h"

#include <fmt/core.h>

#include <array>

#include "net/loop_impl.h"
// Beast after Asio, which the module net compiles once.
#include <boost/asio/write.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

namespace zef::measurements {

using net::ErrorCode;
using net::Tcp;
using net::TlsSession;
namespace asio = net::asio;

struct HttpsPoster::Link {
  Link(net::Loop& loop, const net::TlsContext& context)
      : socket(loop.impl().io), tls(context, TlsSession::Role::client) {}

  static Result<void> checked(const ErrorCode& error) {
    return error ? fail(ErrorKind::unavailable, error.message()) : Result<void>();
  }
  Result<void> flush() {
    Bytes output;
    tls.take_output(output);
    ErrorCode error;
    asio::write(socket, asio::buffer(output), error);
    return checked(error);
  }
  Task<Result<void>> receive() {
    ZEF_CO_TRY(checked(co_await from_callback<ErrorCode>(
        [this](auto done) { socket.async_wait(Tcp::socket::wait_read, std::move(done)); })));
    ErrorCode error;
    const std::size_t size = socket.read_some(asio::buffer(scratch), error);
    tls.feed(ByteView(scratch).first(size));
    co_return checked(error);
  }
  Result<void> decrypt(std::string& text) {
    while (tls.has_input()) {
      ZEF_TRY_ASSIGN(const std::size_t size, tls.read(scratch));
      if (size == 0) break;
      text += as_text(ByteView(scratch).first(size));
    }
    return {};
  }

  static inline thread_local std::array<std::uint8_t, 16U << 10> scratch;
  Tcp::socket socket;
  TlsSession tls;
};

HttpsPoster::HttpsPoster(net::Loop& loop, const net::TlsContext& context, net::Address server)
    : loop_(loop), context_(context), server_(std::move(server)) {}
HttpsPoster::HttpsPoster(HttpsPoster&&) noexcept = default;
HttpsPoster::~HttpsPoster() = default;

Task<Result<void>> HttpsPoster::connect() {
  link_ = std::make_unique<Link>(loop_, context_);
  ErrorCode error;
  const Tcp::endpoint endpoint(asio::ip::make_address(server_.host, error), server_.port);
  if (!error) link_->socket.connect(endpoint, error);
  if (!error) link_->socket.set_option(Tcp::no_delay(true), error);
  ZEF_CO_TRY(Link::checked(error));
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const bool finished, link_->tls.handshake());
    if (finished) co_return Result<void>();  // its last message leaves with the request
    ZEF_CO_TRY(link_->flush());
    ZEF_CO_TRY(co_await link_->receive());
  }
}

Task<Result<HttpsPoster::Response>> HttpsPoster::exchange(const std::string& request) {
  namespace http = boost::beast::http;
  if (!link_) ZEF_CO_TRY(co_await connect());
  ZEF_CO_TRY(link_->tls.write(as_bytes(request)));
  ZEF_CO_TRY(link_->flush());
  http::response_parser<http::string_body> parser;
  parser.eager(true);
  for (std::string text; !parser.is_done();) {
    ZEF_CO_TRY(co_await link_->receive());
    ZEF_CO_TRY(link_->decrypt(text));
    ErrorCode error;
    if (!text.empty()) text.erase(0, parser.put(asio::buffer(text), error));
    if (error != http::error::need_more) ZEF_CO_TRY(Link::checked(error));
  }
  co_return Response{parser.get().result_int(), std::move(parser.get().body())};
}

Task<Result<HttpsPoster::Response>> HttpsPoster::post(std::string_view path, ByteView body) {
  const std::string request =
      fmt::format("POST {} HTTP/1.1\r\nHost: {}\r\nAccept: application/octet-stream\r\nContent-Length: {}\r\n\r\n{}",
                  path, to_string(server_), body.size(), as_text(body));
  for (bool is_reused = link_ != nullptr;; is_reused = false) {
    auto response = co_await exchange(request);
    if (!response) link_.reset();
    if (response || !is_reused) co_return response;
  }
}

}  // namespace zef::measurements
