#include "net/tls.h"

#include <fmt/core.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <map>

#include "base/check.h"
#include "files/private_file.h"

namespace zef::net {
namespace {

// What OpenSSL 3 allocates, rounded up.
constexpr std::size_t record_buffer_bytes = 18U << 10;
constexpr std::size_t handshake_bytes_max = 64U << 10;  // two record buffers and one for messages
constexpr std::size_t hello_bytes_max = 192U << 10;  // a ClientHello may announce 128 KiB, and buffers grow by a third

std::string last_openssl_reason() {
  if (ERR_SYSTEM_ERROR(ERR_peek_error())) return std::strerror(ERR_GET_REASON(ERR_peek_error()));
  const unsigned long code = ERR_peek_last_error();
  if (ERR_GET_REASON(code) == ERR_R_PEM_LIB) return "not a complete, unencrypted PEM file of the expected kind";
  const char* const reason = ERR_reason_error_string(code);
  return reason ? reason : "unknown reason";
}

Result<void> check_key_mode(const std::filesystem::path& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0)
    return fail(ErrorKind::not_found, fmt::format("cannot read the key {}: {}", path.string(), std::strerror(errno)));
  if ((status.st_mode & 077) != 0 && !files::open_private_file(path)) {  // which accepts a mounted secret
    return fail(ErrorKind::refused, fmt::format("other users can read the key {} (mode {:o}): run chmod 600 on it",
                                                path.string(), status.st_mode & 0777));
  }
  return {};
}

Result<void> load_own(SSL_CTX* context, const std::filesystem::path& certificate, const std::filesystem::path& key) {
  ERR_clear_error();
  if (SSL_CTX_use_certificate_chain_file(context, certificate.c_str()) != 1) {
    return fail(ErrorKind::not_found,
                fmt::format("cannot read the certificate {}: {}", certificate.string(), last_openssl_reason()));
  }
  if (SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context) != 1) {
    return fail(ErrorKind::invalid_input, fmt::format("the key {} cannot be used with the certificate {}: {}",
                                                      key.string(), certificate.string(), last_openssl_reason()));
  }
  return {};
}

SSL_CTX* new_context(int oldest_version) {
  SSL_CTX* const raw = SSL_CTX_new(TLS_method());
  ZEF_CHECK(raw);
  ZEF_CHECK(SSL_CTX_set_min_proto_version(raw, oldest_version) == 1);
  // Internal connections are few and long, and need no resumption.
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(raw, 0);
  SSL_CTX_set_mode(raw, SSL_MODE_RELEASE_BUFFERS);
  // An encrypted key must not make OpenSSL ask the terminal.
  SSL_CTX_set_default_passwd_cb(raw, [](char*, int, int, void*) { return -1; });
  return raw;
}

// A client context's application data: the newest session of each server. A ticket is used once.
using Tickets = std::map<std::string, std::unique_ptr<SSL_SESSION, decltype(&SSL_SESSION_free)>>;

Tickets* tickets_of(const SSL_CTX* context) { return static_cast<Tickets*>(SSL_CTX_get_app_data(context)); }

// Keeps a copy, since OpenSSL invalidates the session of a connection that breaks.
int keep_ticket(SSL* ssl, SSL_SESSION* session) {
  constexpr std::size_t servers_max = 1024;
  Tickets* const tickets = tickets_of(SSL_get_SSL_CTX(ssl));
  const auto* const server = static_cast<const std::string*>(SSL_get_app_data(ssl));
  if (tickets != nullptr && server != nullptr && tickets->size() < servers_max)
    tickets->insert_or_assign(*server, Tickets::mapped_type(SSL_SESSION_dup(session), SSL_SESSION_free));
  return 0;
}

}  // namespace

Result<std::shared_ptr<TlsContext>> TlsContext::load(const TlsFiles& files) {
  ZEF_TRY(check_key_mode(files.key));
  std::shared_ptr<TlsContext> context(new TlsContext(new_context(TLS1_3_VERSION)));
  SSL_CTX_set_verify(context->context_, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_verify_depth(context->context_, 1);
  ERR_clear_error();
  if (SSL_CTX_load_verify_locations(context->context_, files.ca.c_str(), nullptr) != 1) {
    return fail(ErrorKind::not_found,
                fmt::format("cannot read the CA certificate {}: {}", files.ca.string(), last_openssl_reason()));
  }
  ZEF_TRY(load_own(context->context_, files.certificate, files.key));
  return context;
}

Result<std::shared_ptr<TlsContext>> TlsContext::load(const PublicTlsFiles& files) {
  ZEF_TRY(check_key_mode(files.key));
  std::shared_ptr<TlsContext> context(new TlsContext(new_context(TLS1_3_VERSION)));
  SSL_CTX_set_num_tickets(context->context_, 1);  // a resumed session still has a key exchange of its own
  ZEF_TRY(load_own(context->context_, files.certificate, files.key));
  return context;
}

std::shared_ptr<TlsContext> TlsContext::for_clients() {
  std::shared_ptr<TlsContext> context(new TlsContext(new_context(TLS1_2_VERSION)));  // load balancers may end at 1.2
  SSL_CTX_set_verify(context->context_, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_default_verify_paths(context->context_);
  SSL_CTX_set_session_cache_mode(context->context_, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
  SSL_CTX_sess_set_new_cb(context->context_, keep_ticket);
  SSL_CTX_set_app_data(context->context_, new Tickets());
  return context;
}

TlsContext::~TlsContext() {
  delete tickets_of(context_);
  SSL_CTX_set_app_data(context_, nullptr);  // sessions may keep the context
  SSL_CTX_free(context_);
}

// OpenSSL's memory BIOs zero what they allocate and free, and are slow to empty, so a session has buffers of its own.
BIO* TlsSession::new_bio() {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "zef");
    ZEF_CHECK(made);
    BIO_meth_set_read_ex(made, [](BIO* bio, char* into, std::size_t room, std::size_t* size) {
      TlsSession& session = *static_cast<TlsSession*>(BIO_get_data(bio));
      *size = std::min(room, session.incoming_.size() - session.consumed_);
      std::copy_n(session.incoming_.begin() + static_cast<std::ptrdiff_t>(session.consumed_), *size, into);
      session.consumed_ += *size;
      BIO_clear_retry_flags(bio);
      if (*size == 0) BIO_set_retry_read(bio);  // no input means "later", not "end"
      return *size > 0 ? 1 : 0;
    });
    BIO_meth_set_write_ex(made, [](BIO* bio, const char* from, std::size_t size, std::size_t* written) {
      append(static_cast<TlsSession*>(BIO_get_data(bio))->outgoing_, as_bytes(std::string_view(from, size)));
      *written = size;
      return 1;
    });
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  BIO* const bio = BIO_new(method);
  ZEF_CHECK(bio);
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  return bio;
}

TlsSession::TlsSession(const TlsContext& context, Role role, const std::string& host)
    : ssl_(SSL_new(context.context_)), wants_host_(!host.empty()) {
  ZEF_CHECK(ssl_);
  if (wants_host_ && X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl_), host.c_str()) != 1) {  // no IP address
    ZEF_CHECK(SSL_set1_host(ssl_, host.c_str()) == 1 && SSL_set_tlsext_host_name(ssl_, host.c_str()) == 1);
  }
  BIO* const bio = new_bio();
  SSL_set_bio(ssl_, bio, bio);
  if (role == Role::client)
    SSL_set_connect_state(ssl_);
  else
    SSL_set_accept_state(ssl_);
}

TlsSession::~TlsSession() { SSL_free(ssl_); }

void TlsSession::resume(std::string server) {
  server_ = std::move(server);
  SSL_set_app_data(ssl_, &server_);
  if (Tickets* const tickets = tickets_of(SSL_get_SSL_CTX(ssl_)))
    if (const auto ticket = tickets->extract(server_)) SSL_set_session(ssl_, ticket.mapped().get());
}

bool TlsSession::is_resumed() const { return SSL_session_reused(ssl_) == 1; }

void TlsSession::feed(ByteView cipher) {
  incoming_.erase(incoming_.begin(), incoming_.begin() + static_cast<std::ptrdiff_t>(std::exchange(consumed_, 0)));
  append(incoming_, cipher);
}

Result<bool> TlsSession::handshake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_);
  library_bytes_ = library_bytes_max();
  if (result == 1) return true;
  if (SSL_get_error(ssl_, result) == SSL_ERROR_WANT_READ) return false;
  return std::unexpected(explain());
}

Result<std::size_t> TlsSession::read(std::span<std::uint8_t> out) {
  ERR_clear_error();
  std::size_t got = 0;
  const int result = SSL_read_ex(ssl_, out.data(), out.size(), &got);
  library_bytes_ = library_bytes_max();
  if (result == 1) return got;
  switch (SSL_get_error(ssl_, result)) {
    case SSL_ERROR_WANT_READ: return 0;
    case SSL_ERROR_ZERO_RETURN: return fail(ErrorKind::unavailable, "closed by the peer");
    default: return std::unexpected(explain());
  }
}

Result<void> TlsSession::write(ByteView plain) {
  while (!plain.empty()) {
    ERR_clear_error();
    std::size_t wrote = 0;
    if (SSL_write_ex(ssl_, plain.data(), std::min<std::size_t>(plain.size(), INT_MAX), &wrote) != 1)
      return std::unexpected(explain());
    plain = plain.subspan(wrote);
  }
  return {};
}

void TlsSession::shutdown() {
  ERR_clear_error();
  SSL_shutdown(ssl_);
}

void TlsSession::take_output(Bytes& out) {
  if (out.capacity() == 0) return out.swap(outgoing_);
  append(out, outgoing_);
  outgoing_.clear();
}

bool TlsSession::has_input() const { return consumed_ < incoming_.size() || SSL_has_pending(ssl_) == 1; }

// Among many connections, a new buffer is also faster than a kept one, which has left the CPU's caches.
void TlsSession::release_buffers() {
  if (outgoing_.empty()) outgoing_ = Bytes();
  if (consumed_ < incoming_.size()) return;
  incoming_ = Bytes();
  consumed_ = 0;
}

std::size_t TlsSession::library_bytes_max() const {
  if (SSL_in_init(ssl_) == 1) {
    // Until it has answered, OpenSSL allocates what the peer's next message announces.
    std::array<std::uint8_t, 1> unused{};
    return (SSL_get_finished(ssl_, unused.data(), 0) == 0 ? hello_bytes_max : 0) + handshake_bytes_max;
  }
  // The second condition: the header of a record has been read, and its body is awaited.
  const bool in_record = SSL_has_pending(ssl_) == 1 || std::string_view(SSL_rstate_string(ssl_)) != "RH";
  return in_record ? record_buffer_bytes : 0;
}

std::string TlsSession::peer_name() const {
  X509* const certificate = SSL_get0_peer_certificate(ssl_);
  if (!certificate) return {};
  char name[256];
  const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof name);
  return size > 0 ? std::string(name, static_cast<std::size_t>(size)) : std::string();
}

Error TlsSession::explain() const {
  std::string message = "TLS: " + last_openssl_reason();
  const long verified = SSL_get_verify_result(ssl_);
  if (verified != X509_V_OK)
    message += fmt::format(" (the peer's certificate: {})", X509_verify_cert_error_string(verified));
  const bool unknown = verified == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
                       verified == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
                       verified == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT;
  if (unknown && wants_host_)
    message += "; SSL_CERT_FILE names a file of CA certificates to trust instead of the system's";
  return {ErrorKind::refused, message, ErrorCause::tls_failed};
}

}  // namespace zef::net
