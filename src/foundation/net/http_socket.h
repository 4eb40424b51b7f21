// The socket of one HTTP connection: TCP or Unix, in clear or with TLS, as one stream for Beast. For this module only.
//
// Thread rule: the loop's thread. One read and one write at a time; their handlers keep the socket alive.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "net/asio.h"
#include "net/tls.h"
// After Asio, which this module compiles once.
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/beast/core/basic_stream.hpp>

namespace zef::net {

class HttpSocket {
 public:
  using Protocol = asio::generic::stream_protocol;
  using Plain = boost::beast::basic_stream<Protocol>;
  using executor_type = Plain::executor_type;
  using Done = std::move_only_function<void(const ErrorCode&, std::size_t)>;

  // `tls`: nullptr for a connection in clear. Reads are quicker if they need not obey the time limit of plain().
  HttpSocket(Protocol::socket socket, const TlsContext* tls, bool has_time_limit = true);

  executor_type get_executor() { return plain_.get_executor(); }
  // With TLS it also completes with no bytes, after a step of the handshake or a part of a record, so that the caller can
  // count memory() again.
  void read(asio::mutable_buffer into, Done done);
  // Erases both types, so that the socket's write operation is instantiated once.
  template <class Buffers, class Handler>
  void async_write_some(const Buffers& buffers, Handler&& handler) {
    writing_.clear();
    for (auto it = asio::buffer_sequence_begin(buffers); it != asio::buffer_sequence_end(buffers); ++it)
      writing_.emplace_back(*it);
    write_some(std::forward<Handler>(handler));
  }
  // Turns plain text into what must be written to plain().socket(). Returns false if TLS has failed.
  [[nodiscard]] bool seal(std::string& bytes);
  // Sends the TLS close notification, if there is TLS.
  void end(Done done);

  // What is below TLS: time limits, and closing.
  [[nodiscard]] Plain& plain() { return plain_; }
  // What TLS holds beyond the state of an idle connection.
  [[nodiscard]] std::size_t memory() const { return tls_ ? tls_->buffered_bytes_max() : 0; }

 private:
  static constexpr std::size_t record_bytes_max = 16U << 10;

  template <class Handler>
  void read_plain(asio::mutable_buffer into, Handler handler);
  void write_some(Done done);
  void decrypt(asio::mutable_buffer into, Done done);
  void encrypt(ByteView record, Done done);
  void send_output(ErrorCode outcome, std::size_t size, Done done);

  Plain plain_;
  std::unique_ptr<TlsSession> tls_;
  std::vector<asio::const_buffer> writing_;  // of the write in progress
  bool has_time_limit_;
  bool established_ = false;
  bool may_have_more_ = false;  // the session has to be asked before the socket is
};

}  // namespace zef::net
