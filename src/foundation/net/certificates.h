// The internal network's own certificate authority: it signs one certificate for each process of a validator, so that
// workers, balancers and controllers know each other (mutual TLS). Files: ca.pem, ca.key, <name>.pem, <name>.key; PEM,
// Ed25519, valid for ten years by default; keys have mode 0600. Written aside, synced and renamed: a crash leaves no
// half file.
//
// Thread rule: blocking file access; call it at set-up, from any thread.
#pragma once

#include <chrono>
#include <filesystem>
#include <string_view>

#include "base/executor.h"
#include "base/result.h"

namespace zef::net {

struct TlsFiles {
  std::filesystem::path ca;           // certificates that are trusted to sign peers
  std::filesystem::path certificate;  // ours
  std::filesystem::path key;          // ours; refused when others than its owner may read it
};

// The certificate and key of a validator's public port. The file also holds the chain of CAs.
struct PublicTlsFiles {
  std::filesystem::path certificate;
  std::filesystem::path key;  // refused when others than its owner may read it
};

struct CertificateOptions {
  bool renew = false;  // one that exists is replaced, and its key
  std::chrono::days valid{3650};
};

// Creates the directory (0700) and a CA in it. An existing CA is kept.
[[nodiscard]] Result<void> make_internal_ca(const std::filesystem::path& dir);

// Makes a certificate for a process (its name: letters, digits, '.', '-', at most 63), signed by the CA in the
// directory, for both sides of a connection. One that exists is kept unless it is to be renewed.
[[nodiscard]] Result<TlsFiles> make_node_certificate(const std::filesystem::path& dir, std::string_view name,
                                                     const CertificateOptions& options = {});

// When the first certificate of a PEM file expires.
[[nodiscard]] Result<WallTime> end_of_certificate(const std::filesystem::path& certificate);

}  // namespace zef::net
