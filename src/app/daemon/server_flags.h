// What the commands of server processes share.
//
// A server prints one line of JSON on stdout when it serves, {"ready":true,"client":"127.0.0.1:40001",...}, and logs to
// stderr. SIGTERM or SIGINT drains it; a second one ends it at once, which is always safe: nothing leaves a worker
// before it is durable.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "base/log.h"
#include "net/http_server.h"
#include "terminal/command.h"

namespace zef::daemon {

struct StoreFlags {
  std::string url;
  std::size_t threads = 4;
  void add_to(CLI::App& app);
};

struct LogFlags {
  std::string level = "info";
  std::string format = "text";
  std::string keep = "store";
  std::filesystem::path spool;
  std::uint64_t days = 30;
  void add_to(CLI::App& app);
  void add_form_to(CLI::App& app);  // of these, what a process without a store has: level and format
};

// Where a server of HTTP listens: a port, with or without TLS, or a Unix socket.
struct HttpFlags {
  std::string listen = "127.0.0.1:0";
  std::filesystem::path socket;
  net::PublicTlsFiles certificate;
  bool private_network = false;                            // the operator vouches for what plain HTTP crosses
  void add_to(CLI::App& app, const std::string& purpose);  // like "Address for the HTTP API"
  // For a server that receives tokens. Errors: invalid_input (other machines would send them in clear text).
  [[nodiscard]] Result<void> check_tokens_are_protected() const;

  struct Listener {
    net::Address address;
    net::ListenerOptions listener;
    [[nodiscard]] std::string url(const net::Address& real) const;           // "https://127.0.0.1:8080"
    [[nodiscard]] std::string address_text(const net::Address& real) const;  // "127.0.0.1:8080", or the socket's path
  };
  [[nodiscard]] Result<Listener> open(Executor& executor) const;
};

// The lines of a private file with a server's secrets, without blank lines and surrounding spaces. Errors: refused
// (others may read it), not_found, invalid_input (it has no secret).
[[nodiscard]] Result<std::vector<std::string>> read_private_lines(const std::filesystem::path& path);

// Of a flag like --listen, which the error names.
[[nodiscard]] Result<net::Address> listen_address(std::string_view flag, const std::string& text);

void add_tls_option(CLI::App& app, std::filesystem::path& tls);
void add_certificate_options(CLI::App& app, net::PublicTlsFiles& files, const std::string& use);
// --log-level, or a flag with the same values.
void add_level_option(CLI::App& app, std::string name, std::string& level, std::string help);
[[nodiscard]] log::Level level_named(std::string_view name);

}  // namespace zef::daemon
