// Real connections over TCP, plain or with mutual TLS 1.3. See transport.h for what they promise; the loop outlives
// transports, listeners and connections.
//
// Plain: the public port and clients; an Address with `tls` has TLS there, whose server alone shows a certificate. TLS:
// the internal ports; a peer without a certificate of the same CA is closed and logged before the listener's owner sees
// the connection (a connecting client may learn it only by on_closed). Certificates are read again when their files
// change.
#pragma once

#include <memory>

#include "base/result.h"
#include "net/certificates.h"
#include "net/loop.h"
#include "net/transport.h"

namespace zef::net {

[[nodiscard]] std::unique_ptr<Transport> make_tcp_transport(Loop& loop);
// That listens with TLS too. Fails like the one below.
[[nodiscard]] Result<std::unique_ptr<Transport>> make_tcp_transport(Loop& loop, const PublicTlsFiles& files);

// A stream socket that is connected already, as one of a pair between two processes. `peer`: for logs.
[[nodiscard]] std::unique_ptr<Connection> adopt_socket(Loop& loop, int descriptor, std::string peer);

// Fails when the files are missing, damaged, do not belong together, or the key may be read by others.
[[nodiscard]] Result<std::unique_ptr<Transport>> make_tls_transport(Loop& loop, const TlsFiles& files);

}  // namespace zef::net
