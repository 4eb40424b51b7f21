#include "client/connection/download.h"

#include <fmt/core.h>

#include "client/connection/validator_connection.h"
#include "http/client.h"
#include "protocol/directory.h"

namespace zef::client {

Task<Result<Bytes>> download(Executor& executor, std::string gateway, std::string path, AllowedHosts hosts) {
  constexpr const char* bcs_type = "application/octet-stream";
  const std::string url = gateway + path;
  const http::ClientOptions options{.ca_file = {},
                                    .connect_timeout = net::Limits().connect_time_max,
                                    .total_timeout = cold_start_time_max,
                                    .body_max = protocol::download_bytes_max,
                                    .external_url = gateway,
                                    .also_system_cas = false,
                                    .public_only = hosts == AllowedHosts::public_only};
  ZEF_CO_TRY_ASSIGN(const auto& http, http::Client::make(executor, options));
  http::Request request;
  request.url = url;
  request.headers = {{"Accept", bcs_type}};
  http::TransferResult response = co_await http->send(std::move(request));
  if (!response) {
    const auto& [kind, message] = response.error();
    if (kind == http::TransferErrorKind::too_large)
      co_return fail(ErrorKind::refused, fmt::format("{} is longer than {} MiB", url, download_bytes_max >> 20));
    co_return fail(kind == http::TransferErrorKind::untrusted ? ErrorKind::refused : ErrorKind::unavailable, message);
  }
  const int status = response->status;
  if (status == 200 && response->header("content-type").starts_with(bcs_type)) co_return std::move(response->body);
  if (status == 408 || status == 429 || status >= 500)
    co_return fail(ErrorKind::unavailable,
                   fmt::format("{} returned HTTP status {}; try again, or use another gateway", url, status));
  const std::string_view advice = status >= 300 && status < 400
                                      ? "redirects are not followed, so use the final URL"
                                      : "check that this is the URL of an upgraded gateway that has the genesis";
  co_return fail(ErrorKind::invalid_input,
                 fmt::format("{} returned HTTP status {} without the network's data; {}", url, status, advice));
}

}  // namespace zef::client
