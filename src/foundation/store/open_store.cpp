#include "store/open_store.h"

#include <fmt/core.h>

#include <algorithm>

#include "store/azure_store.h"
#include "store/s3_store.h"

namespace zef::store {
namespace {

constexpr std::string_view file_scheme = "file://";
constexpr std::string_view slow_scheme = "slow://";
constexpr std::string_view s3_scheme = "s3://";
constexpr std::string_view azure_scheme = "azure://";
constexpr std::string_view gcs_scheme = "gcs://";

Result<void> check_file_path(std::string_view url, std::string_view path) {
  if (!path.starts_with('/'))
    return fail(ErrorKind::invalid_input,
                fmt::format("store \"{}\": use an absolute path with three slashes, as in file:///var/lib/zef", url));
  if (path.find_first_of("?#%") != std::string_view::npos)
    return fail(ErrorKind::invalid_input,
                fmt::format("store \"{}\": '?', '#' and '%' are not allowed in paths; use another directory", url));
  if (std::ranges::any_of(path, [](char c) { return static_cast<unsigned char>(c) < ' '; }))
    return fail(ErrorKind::invalid_input, "store: control characters are not allowed in paths");
  return {};
}

}  // namespace

Result<void> check_store_url(std::string_view url) {
  if (url == "memory:") return {};
  if (const auto directory = directory_of_store(url)) return check_file_path(url, *directory);
  if (url.starts_with(azure_scheme)) {
    ZEF_TRY(parse_azure_location(url));
    return {};
  }
  if (is_remote_store(url)) {
    ZEF_TRY(url.starts_with(s3_scheme) ? parse_s3_url(url) : parse_gcs_url(url));
    return {};
  }
  return fail(ErrorKind::invalid_input,
              fmt::format("store \"{}\": not a store URL; use file:///absolute/path, s3://bucket/prefix, "
                          "azure://container/prefix, gcs://bucket/prefix or memory:",
                          url.substr(0, url.find('?'))));
}

std::string part_of_store(std::string_view url, std::string_view part) {
  const std::string_view location = directory_of_store(url) ? url : url.substr(0, url.find('?'));
  return fmt::format("{}{}{}{}", location, location.ends_with('/') ? "" : "/", part, url.substr(location.size()));
}

bool is_remote_store(std::string_view url) {
  return url.starts_with(s3_scheme) || url.starts_with(azure_scheme) || url.starts_with(gcs_scheme);
}

bool limits_writes_per_object(std::string_view url) {
  return url.starts_with(gcs_scheme) || (url.starts_with(s3_scheme) && url.contains(".r2.cloudflarestorage.com"));
}

bool is_slow_store(std::string_view url) { return url.starts_with(slow_scheme); }

std::optional<std::string_view> directory_of_store(std::string_view url) {
  for (const std::string_view scheme : {file_scheme, slow_scheme})
    if (url.starts_with(scheme)) return url.substr(scheme.size());
  return std::nullopt;
}

Result<std::unique_ptr<ObjectStore>> open_store(Executor& executor, std::string_view url, const OpenOptions& options) {
  ZEF_TRY(check_store_url(url));
  if (url == "memory:") return make_memory_store(executor);
  if (const auto directory = directory_of_store(url))
    return make_file_store(executor, std::string(*directory), options.file);
  if (url.starts_with(azure_scheme)) {
    ZEF_TRY_ASSIGN(auto& parsed, parse_azure_url(url));
    return make_azure_store(executor, std::move(parsed));
  }
  ZEF_TRY_ASSIGN(auto& parsed, url.starts_with(s3_scheme) ? parse_s3_url(url) : parse_gcs_url(url));
  return make_s3_store(executor, std::move(parsed));
}

}  // namespace zef::store
