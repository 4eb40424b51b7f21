#include "net/http_socket.h"

#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>

namespace zef::net {

HttpSocket::HttpSocket(Protocol::socket socket, const TlsContext* tls, bool has_time_limit)
    : plain_(std::move(socket)),
      tls_(tls == nullptr ? nullptr : std::make_unique<TlsSession>(*tls, TlsSession::Role::server)),
      has_time_limit_(has_time_limit) {}

template <class Handler>
void HttpSocket::read_plain(asio::mutable_buffer into, Handler handler) {
  if (has_time_limit_) return plain_.async_read_some(into, std::move(handler));
  plain_.socket().async_read_some(into, std::move(handler));
}

void HttpSocket::read(asio::mutable_buffer into, Done done) {
  if (!tls_) return read_plain(into, std::move(done));
  if (may_have_more_)
    return asio::post(get_executor(),
                      [this, into, done = std::move(done)]() mutable { decrypt(into, std::move(done)); });
  // The caller's buffer also receives the ciphertext, so that an idle connection has none of its own.
  read_plain(into, [this, into, done = std::move(done)](const ErrorCode& error, std::size_t size) mutable {
    if (error) return done(error, 0);
    tls_->feed({static_cast<const std::uint8_t*>(into.data()), size});
    decrypt(into, std::move(done));
  });
}

void HttpSocket::decrypt(asio::mutable_buffer into, Done done) {
  if (!established_) {
    const auto finished = tls_->handshake();
    established_ = may_have_more_ = finished.value_or(false);
    return send_output(finished ? ErrorCode() : asio::error::connection_aborted, 0, std::move(done));
  }
  const auto size = tls_->read({static_cast<std::uint8_t*>(into.data()), into.size()});
  if (!size) return done(asio::error::eof, 0);
  may_have_more_ = *size > 0 && tls_->has_input();
  tls_->release_buffers();
  done({}, *size);
}

void HttpSocket::write_some(Done done) {
  const std::span<const asio::const_buffer> buffers = writing_;
  if (!tls_) return plain_.async_write_some(buffers, std::move(done));
  Bytes record(std::min(asio::buffer_size(buffers), record_bytes_max));
  asio::buffer_copy(asio::buffer(record), buffers);
  encrypt(record, std::move(done));
}

void HttpSocket::encrypt(ByteView record, Done done) {
  const bool written = established_ && tls_->write(record).has_value();
  send_output(written ? ErrorCode() : asio::error::connection_aborted, written ? record.size() : 0, std::move(done));
}

bool HttpSocket::seal(std::string& bytes) {
  if (!tls_) return true;
  Bytes records;
  for (std::size_t at = 0; at < bytes.size(); at += record_bytes_max) {
    if (!established_ || !tls_->write(as_bytes(std::string_view(bytes).substr(at, record_bytes_max)))) return false;
    tls_->take_output(records);
  }
  tls_->release_buffers();
  bytes = as_text(records);
  return true;
}

void HttpSocket::end(Done done) {
  if (!established_) return done({}, 0);
  tls_->shutdown();
  send_output({}, 0, std::move(done));
}

void HttpSocket::send_output(ErrorCode outcome, std::size_t size, Done done) {
  Bytes output;
  tls_->take_output(output);
  tls_->release_buffers();
  const auto buffer = asio::buffer(output);  // moving the vector leaves its bytes in place
  asio::async_write(
      plain_, buffer,
      [output = std::move(output), outcome, size, done = std::move(done)](const ErrorCode& error, std::size_t) mutable {
        done(error ? error : outcome, error ? 0 : size);
      });
}

}  // namespace zef::net
