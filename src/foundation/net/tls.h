// TLS of one connection as a transformer of bytes: no socket here. Between processes of a validator, both sides must
// show a certificate that the CA signed. The name in it is for logs: any holder of a certificate of the CA belongs to
// the validator. At the public port only the server shows one, which names its host.
//
// Usage: feed() what the socket received; then handshake() until it is true, then read() until it gives 0; write() what
// is to be sent; after each of them take_output() and send that.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "net/certificates.h"

struct ssl_ctx_st;
struct ssl_st;
struct bio_st;

namespace zef::net {

// Keys and trust of this process. The contexts live as long as a session of theirs does.
class TlsContext {
 public:
  // refused: the key file may be read by others; not_found, corrupt, invalid_input (certificate and key differ).
  [[nodiscard]] static Result<std::shared_ptr<TlsContext>> load(const TlsFiles& files);
  // For a public server, with the same errors.
  [[nodiscard]] static Result<std::shared_ptr<TlsContext>> load(const PublicTlsFiles& files);
  // Of clients of such servers: trusts whom this machine trusts (OpenSSL's, or SSL_CERT_FILE and SSL_CERT_DIR).
  [[nodiscard]] static std::shared_ptr<TlsContext> for_clients();
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

 private:
  friend class TlsSession;
  explicit TlsContext(ssl_ctx_st* context) : context_(context) {}
  ssl_ctx_st* context_;
};

class TlsSession {
 public:
  enum class Role { client, server };
  // `host`: the name that a client expects; "": any certificate of the CA.
  TlsSession(const TlsContext& context, Role role, const std::string& host = {});
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // For a client of public servers, before the handshake: resumes the last session with `server`, and keeps its next ticket.
  void resume(std::string server);
  [[nodiscard]] bool is_resumed() const;

  void feed(ByteView cipher);
  // True when done; refused when a certificate or the peer's bytes are wrong.
  [[nodiscard]] Result<bool> handshake();
  // How many plain bytes were written to `out`; 0: nothing more for now. unavailable: the peer has finished; refused:
  // the peer refuses us, or sent what is not TLS.
  [[nodiscard]] Result<std::size_t> read(std::span<std::uint8_t> out);
  [[nodiscard]] Result<void> write(ByteView plain);
  void shutdown();                       // queues the close notification
  void take_output(Bytes& out);          // appends
  [[nodiscard]] bool has_input() const;  // that was fed and not read yet
  void release_buffers();                // those that are empty
  // An upper bound of the memory that the session holds now, beyond that of an idle one.
  [[nodiscard]] std::size_t buffered_bytes_max() const {
    return incoming_.capacity() + outgoing_.capacity() + library_bytes_;
  }
  // The common name in the peer's certificate; known after the handshake.
  [[nodiscard]] std::string peer_name() const;

 private:
  [[nodiscard]] Error explain() const;
  [[nodiscard]] bio_st* new_bio();
  [[nodiscard]] std::size_t library_bytes_max() const;

  ssl_st* ssl_;
  Bytes incoming_;
  std::size_t consumed_ = 0;  // of incoming_
  Bytes outgoing_;
  std::size_t library_bytes_ = 0;  // what OpenSSL may hold since its last input
  bool wants_host_;
  std::string server_;  // see resume()
};

}  // namespace zef::net
