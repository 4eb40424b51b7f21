#include "daemon/server_flags.h"

#include <fmt/core.h>

#include "files/files.h"
#include "files/private_file.h"
#include "net/tls_keys.h"

namespace zef::daemon {

using namespace terminal;

void StoreFlags::add_to(CLI::App& app) {
  app.add_option("--store", url,
                 "The validator's object store: file:///absolute/path, s3://..., azure://... or gcs://... "
                 "(docs/object-stores.md)")
      ->required()
      ->check(not_empty());
  app.add_option("--store-threads", threads, "For disk calls")->check(CLI::Range(1, 64))->capture_default_str();
}

void LogFlags::add_form_to(CLI::App& app) {
  app.add_option("--log-level", level, "What is logged")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}))
      ->capture_default_str();
  app.add_option("--log-format", format, "text, or json: each line an object")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
}

void LogFlags::add_to(CLI::App& app) {
  add_form_to(app);
  app.add_option("--log-to", keep, "store: zef logs finds them there, too; or stderr only")
      ->check(CLI::IsMember({"store", "stderr"}))
      ->capture_default_str();
  app.add_option("--log-spool", spool,
                 "Folder for what is not in the store yet, so that the next process here ships it if this one dies");
  app.add_option("--log-days", days, "How long logs stay in the store; 0: for ever")
      ->check(CLI::Range(0, 36'500))
      ->capture_default_str();
}

Result<std::string> read_private_line(const std::filesystem::path& path) {
  constexpr std::uint64_t bytes_max = 4096;
  ZEF_TRY(files::open_private_file(path));
  ZEF_TRY_ASSIGN(const auto& text, files::read_file(path, bytes_max));
  return std::string(as_text(text).substr(0, as_text(text).find_first_of("\r\n")));
}

void HttpFlags::add_to(CLI::App& app, const std::string& whom) {
  app.add_option("--listen", listen, whom + "; port 0: any")->capture_default_str();
  app.add_option("--socket", socket, "A Unix socket for the same, in place of a port");
  app.add_option("--certificate", certificate.certificate,
                 "With TLS: a PEM file with its certificate and those of its authorities. It is read again when it "
                 "changes");
  app.add_option("--certificate-key", certificate.key, "Its key (PEM, mode 0600)");
}

Result<HttpFlags::Place> HttpFlags::open(Executor& executor) const {
  Place place;
  if (certificate.certificate.empty() != certificate.key.empty())
    return fail(ErrorKind::invalid_input, "--certificate and --certificate-key go together: give both");
  place.door.socket = socket;
  if (!certificate.key.empty()) {
    if (!socket.empty())
      return fail(ErrorKind::invalid_input, "--socket has no TLS: leave out --certificate, or give --listen");
    ZEF_TRY_ASSIGN(auto& keys, net::TlsKeys::open(executor, certificate));
    place.door.tls = std::move(keys);
  }
  if (!socket.empty()) return place;
  ZEF_TRY_ASSIGN(auto& address, listen_address("--listen", listen));
  place.address = std::move(address);
  return place;
}

std::string HttpFlags::Place::address_text(const net::Address& real) const {
  return door.socket.empty() ? net::to_string(real) : door.socket.string();
}
std::string HttpFlags::Place::url(const net::Address& real) const {
  if (!door.socket.empty()) return "http://localhost";  // as curl --unix-socket wants it
  return (door.tls ? "https://" : "http://") + net::to_string(real);
}
bool HttpFlags::Place::in_clear_for_all() const {
  const std::string& host = address.host;
  return door.socket.empty() && !door.tls && !host.starts_with("127.") && host != "::1" && host != "localhost";
}

Result<net::Address> listen_address(std::string_view flag, const std::string& text) {
  auto address = net::parse_listen_address(text);
  if (!address) address.error().message = fmt::format("{}: {}", flag, address.error().message);
  return address;
}

}  // namespace zef::daemon
