#include "daemon/server_flags.h"

#include "base/text.h"
#include "codec/text.h"
#include "files/files.h"
#include "files/private_file.h"
#include "net/tls_keys.h"

namespace zef::daemon {

using namespace terminal;

void StoreFlags::add_to(CLI::App& app) {
  add_nonempty(app, "--store", url,
               "URL of the validator's object store: file:///absolute/path, s3://, azure:// or gcs:// "
               "(docs/operate/object-stores.md)")
      ->required();
  add_ranged(app, "--store-threads", threads, 1, 64, "Number of threads for disk I/O on a file:// store");
}

void LogFlags::add_form_to(CLI::App& app) {
  add_level_option(app, "--log-level", level, "Lowest severity that the process logs");
  add_choice(app, "--log-format", format, {"text", "json"},
             "Format of log lines on stderr. The json format writes one object per line");
}

void LogFlags::add_to(CLI::App& app) {
  add_form_to(app);
  add_choice(app, "--log-to", keep, {"store", "stderr"},
             "Destination of the service log. It always goes to stderr, and with 'store' also to the object store, "
             "where 'zef logs' reads it");
  app.add_option("--log-spool", spool,
                 "Directory that buffers log lines until they reach the store, so that the next process can ship them "
                 "after a crash. Default: buffer in memory");
  add_ranged(app, "--log-days", days, 0, 36'500, "Days for which service logs stay in the store. 0: never delete them");
}

Result<std::vector<std::string>> read_private_lines(const std::filesystem::path& path) {
  constexpr std::uint64_t bytes_max = 4096;
  ZEF_TRY(files::open_private_file(path));
  ZEF_TRY_ASSIGN(const auto& bytes, files::read_file(path, bytes_max));
  const auto text = codec::plain_text(as_text(bytes));
  if (!text) return invalid_usage("{}: {}", path.string(), text.error());
  std::vector<std::string> lines;
  for (const std::string_view line : split(*text, '\n'))
    if (!trimmed(line).empty()) lines.emplace_back(trimmed(line));
  if (lines.empty()) return invalid_usage("{} is empty: write the secret into it", path.string());
  return lines;
}

void HttpFlags::add_to(CLI::App& app, const std::string& purpose) {
  app.add_option("--listen", listen, purpose + ", as HOST:PORT. Port 0: any free port");
  app.add_option("--socket", socket, "Path of a Unix socket to listen on instead of --listen");
  add_certificate_options(app, certificate, "HTTPS");
}

Result<void> HttpFlags::check_tokens_are_protected() const {
  if (private_network || !socket.empty() || !certificate.certificate.empty()) return {};
  ZEF_TRY_ASSIGN(const auto& address, listen_address("--listen", listen));
  if (is_loopback(address.host)) return {};
  return invalid_usage(
      "--listen {} would receive tokens in clear text: add --certificate, listen on 127.0.0.1, or pass "
      "--private-network if only an ingress or a trusted cluster can reach this port",
      listen);
}

Result<HttpFlags::Listener> HttpFlags::open(Executor& executor) const {
  Listener listener;
  if (certificate.certificate.empty() != certificate.key.empty())
    return invalid_usage("--certificate and --certificate-key must be used together");
  listener.listener.socket = socket;
  if (!certificate.key.empty()) {
    if (!socket.empty()) return invalid_usage("--socket does not support TLS: remove --certificate, or use --listen");
    ZEF_TRY_SET(listener.listener.tls, net::TlsKeys::open(executor, certificate));
  }
  if (!socket.empty()) return listener;
  ZEF_TRY_SET(listener.address, listen_address("--listen", listen));
  return listener;
}

std::string HttpFlags::Listener::address_text(const net::Address& real) const {
  return listener.socket.empty() ? net::to_string(real) : listener.socket.string();
}
std::string HttpFlags::Listener::url(const net::Address& real) const {
  if (!listener.socket.empty()) return "http://localhost";  // as curl --unix-socket wants it
  return (listener.tls ? "https://" : "http://") + net::to_string(real);
}

Result<net::Address> listen_address(std::string_view flag, const std::string& text) {
  return attributed_to(flag, net::parse_listen_address(text));
}

void add_tls_option(CLI::App& app, std::filesystem::path& tls) {
  app.add_option(
         "--tls", tls,
         "Directory with the validator's ca.pem and this process's NAME.pem and NAME.key (see 'zef keys certificates')")
      ->required();
}

void add_certificate_options(CLI::App& app, net::PublicTlsFiles& files, const std::string& use) {
  app.add_option("--certificate", files.certificate,
                 "PEM file with the certificate chain for " + use + ". The file is reloaded when it changes");
  app.add_option("--certificate-key", files.key,
                 "PEM file, with mode 0600, that holds the private key for --certificate");
}

void add_level_option(CLI::App& app, std::string name, std::string& level, std::string help) {
  add_choice(app, std::move(name), level, {"debug", "info", "warning", "error"}, std::move(help));
}

log::Level level_named(std::string_view name) {
  for (const log::Level level : {log::Level::debug, log::Level::warning, log::Level::error})
    if (name == log::name_of(level)) return level;
  return log::Level::info;
}

}  // namespace zef::daemon
