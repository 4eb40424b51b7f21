#include "http/transfer.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <string>
#include <utility>

#include "base/private_address.h"
#include "base/text.h"

namespace zef::http {
namespace {

constexpr std::size_t error_body_max = 64U << 10;
constexpr std::size_t beginning_bytes = 64;
constexpr long connection_seconds_max = 300;
constexpr long address_seconds_max = 5;
constexpr curl_off_t retry_after_seconds_max = 365L * 24 * 3600;

long milliseconds(Duration duration) {
  return std::max<long>(1, static_cast<long>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count()));
}

// Scheme and host only: paths are long, and queries may hold signatures.
std::string server_of(std::string_view url) {
  const UrlParts parts = split_url(url);
  return parts.scheme.empty() ? std::string(url) : fmt::format("{}://{}", parts.scheme, parts.authority);
}

// Whether libcurl finds a proxy for the URL's scheme in the environment.
bool has_proxy(std::string_view url) {
  const auto is_set = [](const char* name) {
    const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): no thread writes the environment
    return value != nullptr && *value != '\0';
  };
  return is_set("all_proxy") || is_set("ALL_PROXY") ||
         (url.starts_with("https:") ? is_set("https_proxy") || is_set("HTTPS_PROXY") : is_set("http_proxy"));
}

}  // namespace

bool CurlTransfer::prepare(Easy easy, const ClientOptions& options, bool may_use_proxy) {
  easy_ = std::move(easy);
  is_external_ = !options.external_url.empty();
  CURL* const handle = easy_.get();
  if (handle == nullptr || !set_headers()) return false;
  curl_easy_setopt(handle, CURLOPT_PRIVATE, this);
  curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, error_.data());
  curl_easy_setopt(handle, CURLOPT_URL, request_.url.c_str());
  curl_easy_setopt(handle, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(handle, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(handle, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  if (options.public_only && is_private_host(host_of(request_.url))) may_use_proxy = false;
  if (!may_use_proxy) curl_easy_setopt(handle, CURLOPT_PROXY, "");
  if (options.public_only && !(may_use_proxy && has_proxy(request_.url))) {  // a proxy's own address may be private
    curl_easy_setopt(handle, CURLOPT_OPENSOCKETFUNCTION, &CurlTransfer::open_public_socket);
    curl_easy_setopt(handle, CURLOPT_OPENSOCKETDATA, this);
  }
  curl_easy_setopt(handle, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(handle, CURLOPT_TCP_NODELAY, 1L);
  curl_easy_setopt(handle, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  if (!options.ca_file.empty()) {
    curl_easy_setopt(handle, CURLOPT_CAINFO, options.ca_file.c_str());
    if (!options.also_system_cas) curl_easy_setopt(handle, CURLOPT_CAPATH, nullptr);
    curl_easy_setopt(handle, CURLOPT_PROXY_CAINFO, options.ca_file.c_str());
  } else if (char* bundle = nullptr;
             curl_easy_getinfo(handle, CURLINFO_CAINFO, &bundle) == CURLE_OK && bundle != nullptr) {
    // The system's directory repeats its bundle, and with a directory libcurl parses the bundle for each connection.
    curl_easy_setopt(handle, CURLOPT_CAPATH, nullptr);
  }
  curl_easy_setopt(handle, CURLOPT_HTTPHEADER, headers_.get());
  curl_easy_setopt(handle, CURLOPT_HEADERFUNCTION, &CurlTransfer::on_header);
  curl_easy_setopt(handle, CURLOPT_HEADERDATA, this);
  curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, &CurlTransfer::on_body);
  curl_easy_setopt(handle, CURLOPT_WRITEDATA, this);
  curl_easy_setopt(handle, CURLOPT_PREREQFUNCTION, &CurlTransfer::on_connected);
  curl_easy_setopt(handle, CURLOPT_PREREQDATA, this);
  set_method();
  set_limits(options);
  return true;
}

bool CurlTransfer::set_headers() {
  // libcurl would wait for leave to send a body, and would name itself.
  request_.headers.push_back({"Expect", ""});
  request_.headers.push_back({"User-Agent", "zef"});
  request_.headers.push_back({"Accept", ""});
  for (const Header& header : request_.headers) {
    const std::string line = fmt::format("{}:{}{}", header.name, header.value.empty() ? "" : " ", header.value);
    curl_slist* const grown = curl_slist_append(headers_.get(), line.c_str());
    if (grown == nullptr) return false;
    if (!headers_) headers_.reset(grown);
  }
  return true;
}

void CurlTransfer::set_method() {
  CURL* const handle = easy_.get();
  switch (request_.method) {
    case Method::get: break;
    case Method::head: curl_easy_setopt(handle, CURLOPT_NOBODY, 1L); break;
    case Method::del: curl_easy_setopt(handle, CURLOPT_CUSTOMREQUEST, "DELETE"); break;
    case Method::put:
    case Method::post: {
      if (request_.method == Method::post) curl_easy_setopt(handle, CURLOPT_CUSTOMREQUEST, "POST");
      const std::size_t size = request_.body ? request_.body->size() : 0;
      curl_easy_setopt(handle, CURLOPT_UPLOAD, 1L);
      curl_easy_setopt(handle, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(size));
      // When a connection that was used before dies, libcurl sends the request again by itself. It must not: the first
      // one may have taken effect. It cannot when it would have to rewind a body and there is no seek function. A PUT
      // without a body would need no rewinding: it gets a connection of its own.
      curl_easy_setopt(handle, CURLOPT_READFUNCTION, &CurlTransfer::on_read);
      curl_easy_setopt(handle, CURLOPT_READDATA, this);
      if (size == 0) curl_easy_setopt(handle, CURLOPT_FRESH_CONNECT, 1L);
      break;
    }
  }
}

void CurlTransfer::set_limits(const ClientOptions& options) {
  CURL* const handle = easy_.get();
  body_max_ = options.body_max;
  curl_easy_setopt(handle, CURLOPT_CONNECTTIMEOUT_MS, milliseconds(options.connect_timeout));
  // Does not wait for the thread that still asks for the address of a server: nothing else would move meanwhile.
  curl_easy_setopt(handle, CURLOPT_QUICK_EXIT, 1L);
  const auto idle = std::chrono::duration_cast<std::chrono::seconds>(options.idle_max).count();
  curl_easy_setopt(handle, CURLOPT_MAXAGE_CONN, std::max<long>(1, static_cast<long>(idle)));
  // A server's name may move to another address.
  curl_easy_setopt(handle, CURLOPT_MAXLIFETIME_CONN, connection_seconds_max);
  curl_easy_setopt(handle, CURLOPT_DNS_CACHE_TIMEOUT, address_seconds_max);
}

// A large body may take its time, if it moves: 1 MB/s.
void CurlTransfer::moved(std::size_t bytes) { deadline_ += std::chrono::microseconds(bytes); }

int CurlTransfer::status() const {
  long code = 0;
  curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &code);
  return static_cast<int>(code);
}

Window CurlTransfer::part_to_keep() const {
  if (!request_.window) return {0, UINT64_MAX};
  if (status() == 200) return *request_.window;  // the server ignores ranges
  return {0, status() == 206 ? request_.window->length : error_body_max};
}

bool CurlTransfer::receive(ByteView bytes) {
  moved(bytes.size());
  append(response_.beginning, bytes.first(std::min(bytes.size(), beginning_bytes - response_.beginning.size())));
  Bytes& body = response_.body;
  const auto [from, length] = part_to_keep();
  const auto skipped = std::min<std::uint64_t>(from - std::min(from, body_received_), bytes.size());
  const auto kept = std::min<std::uint64_t>(bytes.size() - skipped, length - body.size());
  body_received_ += skipped + kept;
  too_large_ = body_received_ > body_max_;
  if (too_large_) return false;
  if (body.size() + kept > body.capacity()) body.reserve(std::min<std::uint64_t>(length, 2 * body.size() + kept));
  append(body, bytes.subspan(skipped, kept));
  window_full_ = skipped + kept < bytes.size();
  return !window_full_;
}

std::size_t CurlTransfer::on_body(char* data, std::size_t size, std::size_t count, void* self) {
  const ByteView bytes(reinterpret_cast<const std::uint8_t*>(data), size * count);
  return static_cast<CurlTransfer*>(self)->receive(bytes) ? bytes.size() : 0;
}

std::size_t CurlTransfer::on_header(char* data, std::size_t size, std::size_t count, void* self) {
  auto& transfer = *static_cast<CurlTransfer*>(self);
  const std::string_view line(data, size * count);
  // libcurl limits each line, but not their number. Interim responses and trailers count too.
  constexpr std::size_t header_bytes_max = 256U << 10;
  transfer.header_bytes_ += line.size();
  if (transfer.header_bytes_ > header_bytes_max) {
    transfer.too_large_ = true;
    return 0;
  }
  if (line.starts_with("HTTP/")) {  // a new response: the previous one was interim
    transfer.response_.headers.clear();
    // A load balancer that has been replaced may keep its connections open, and fail every request on them.
    if (transfer.status() >= 500) curl_easy_setopt(transfer.easy(), CURLOPT_FORBID_REUSE, 1L);
    return line.size();
  }
  if (const auto colon = line.find(':'); colon != std::string_view::npos)
    transfer.response_.headers.push_back(
        {std::string(trimmed(line.substr(0, colon))), std::string(trimmed(line.substr(colon + 1)))});
  return line.size();
}

std::size_t CurlTransfer::on_read(char* out, std::size_t size, std::size_t count, void* self) {
  auto& transfer = *static_cast<CurlTransfer*>(self);
  if (!transfer.request_.body) return 0;
  const Bytes& body = *transfer.request_.body;
  const std::size_t length = std::min(size * count, body.size() - transfer.body_sent_);
  if (length > 0) std::memcpy(out, body.data() + transfer.body_sent_, length);
  transfer.body_sent_ += length;
  transfer.moved(length);
  return length;
}

// It sees the very address to which libcurl connects, so a name cannot change in between.
curl_socket_t CurlTransfer::open_public_socket(void* self, curlsocktype /*purpose*/, curl_sockaddr* address) {
  if (!is_private_address(address->addr)) return ::socket(address->family, address->socktype, address->protocol);
  static_cast<CurlTransfer*>(self)->is_private_ = true;
  return CURL_SOCKET_BAD;
}

// Called when there is a connection, before the first byte of the request.
int CurlTransfer::on_connected(void* self, char* /*remote*/, char* /*local*/, int /*remote_port*/, int /*local_port*/) {
  static_cast<CurlTransfer*>(self)->may_be_sent_ = true;
  return CURL_PREREQFUNC_OK;
}

TransferError CurlTransfer::failure_of(CURLcode code) const {
  std::string what = error_[0] != '\0' ? error_.data() : curl_easy_strerror(code);
  if (code == CURLE_PEER_FAILED_VERIFICATION) {
    if (is_external_) what += " (SSL_CERT_FILE names a file of CA certificates to trust)";
  } else if (code == CURLE_COULDNT_RESOLVE_PROXY || what.contains('@')) {  // libcurl quotes the proxy's password
    what = "the proxy is unknown: set it as http://USER:PASSWORD@HOST:PORT, and percent-encode the password";
  }
  if (is_private_ && code == CURLE_COULDNT_CONNECT) what = private_address_refused;
  const std::string message = fmt::format("{}: {}", server_of(request_.url), what);
  if (too_large_)
    return {TransferErrorKind::too_large, fmt::format("{}: the response is too large", server_of(request_.url))};
  if (may_be_sent_) return {TransferErrorKind::unknown, message};
  switch (code) {
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_ISSUER_ERROR: return {TransferErrorKind::untrusted, message};
    default: return {TransferErrorKind::never_sent, message};
  }
}

void CurlTransfer::finish(CURLcode code) {
  if (code != CURLE_OK && !window_full_) {
    done_(std::unexpected(failure_of(code)));
    return;
  }
  response_.status = status();
  curl_off_t seconds = 0;
  curl_easy_getinfo(easy_.get(), CURLINFO_RETRY_AFTER, &seconds);
  response_.retry_after = std::chrono::seconds(std::clamp<curl_off_t>(seconds, 0, retry_after_seconds_max));
  done_(std::move(response_));
}

void CurlTransfer::fail(TransferErrorKind kind, std::string_view message) {
  done_(std::unexpected(TransferError{kind, fmt::format("{}: {}", server_of(request_.url), message)}));
}

}  // namespace zef::http
