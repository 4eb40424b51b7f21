#include "gateway/page.h"

#include <algorithm>

#include "codec/json.h"

namespace zef::gateway {
namespace {

constexpr std::string_view home_file = "page/page.html";
// The one inline script of web/page.html. If it changes, the browser tests fail and print the new hash.
constexpr std::string_view inline_script = "'sha256-k9WAWzhqGkJ1eyIX5TRhaG+6tGDrqzPoHBv2FlL+Ysk='";

std::string_view type_of(std::string_view file) {
  if (file.ends_with(".html")) return "text/html; charset=utf-8";
  if (file.ends_with(".css")) return "text/css; charset=utf-8";
  if (file.ends_with(".txt")) return "text/plain; charset=utf-8";
  return "text/javascript; charset=utf-8";
}

// Nothing from other hosts, and no script but the page's own. Queries go to the gateways, which an open page must be able
// to follow to new hosts.
std::string policy(const PageOptions& options) {
  std::string text = "default-src 'none'; script-src 'self' " + std::string(inline_script) +
                     "; style-src 'self'; img-src data:; connect-src 'self'";
  const auto allow = [&text](const std::string& url) {
    // A source with a path covers what is below that path only if it ends with a slash.
    const bool needs_slash = std::ranges::count(url, '/') > 2 && !url.ends_with('/');
    if (!url.empty()) text += " " + url + (needs_slash ? "/" : "");
  };
  if (options.gateways.empty()) text += " https: http:";
  for (const std::string& gateway : options.gateways) allow(gateway);
  allow(options.faucet);
  return text + "; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
}

}  // namespace

std::optional<net::Page> page_at(std::string_view path, const PageOptions& options) {
  if (options.genesis.empty()) {
    if (path != "/") return std::nullopt;
    return net::Page{.body =
                         "This is a Zefchain gateway. /v1/openapi.json describes its API.\nStart it with --genesis to "
                         "serve the web UI too.\n"};
  }
  if (path == "/page/gateways.json") {
    codec::Json json{{"network", options.network}, {"gateways", options.gateways}, {"operator", options.operator_view}};
    if (!options.faucet.empty()) json["faucet"] = options.faucet;
    return net::Page{.content_type = "application/json", .body = json.dump()};
  }
  if (!path.starts_with('/')) return std::nullopt;
  // Relative URLs resolve only from the root.
  if (path.substr(1) == home_file) return net::Page{.status = 308, .body = {}, .headers = {{"Location", "../"}}};
  const std::string_view name = path == "/" ? home_file : path.substr(1);
  const auto file = std::ranges::find(data_files, name, &DataFile::name);
  if (file == data_files.end()) return std::nullopt;
  net::Page page{.content_type = std::string(type_of(name)), .body = std::string(file->text)};
  page.headers = {{"Content-Security-Policy", policy(options)}, {"Referrer-Policy", "no-referrer"}};
  return page;
}

}  // namespace zef::gateway
