#include "daemon/store_location.h"

#include <sys/stat.h>

#include <filesystem>

#include "store/open_store.h"
#include "terminal/command.h"

namespace zef::daemon {
namespace {

struct Location {
  std::string path;      // ends with '/'
  std::string settings;  // may select another endpoint or account
  friend bool operator==(const Location&, const Location&) = default;
};

Location location_of(const std::string& url) {
  const std::size_t query = std::min(url.find('?'), url.size());
  Location location{url.substr(0, query), url.substr(query)};
  if (const auto directory = store::directory_of_store(url)) {
    std::error_code error;
    const auto real = std::filesystem::weakly_canonical(*directory, error);
    if (!error) location = {"file://" + real.string(), ""};
  }
  if (!location.path.ends_with('/')) location.path += '/';
  return location;
}

std::string bucket_of(const Location& location) {
  return location.path.substr(0, location.path.find('/', location.path.find("//") + 2));
}

// The file system or the bucket: what a snapshot or a restore usually covers.
std::string volume_of(const std::string& url) {
  if (const auto directory = store::directory_of_store(url)) {
    struct stat info{};
    std::filesystem::path path(*directory);
    while (::stat(path.c_str(), &info) != 0 && path.has_relative_path()) path = path.parent_path();
    return std::to_string(info.st_dev);
  }
  const Location location = location_of(url);
  std::string volume = bucket_of(location);
  for (const char* name : {"endpoint=", "account="})
    for (const std::string& setting :
         terminal::split_value(location.settings.substr(location.settings.empty() ? 0 : 1), '&'))
      if (setting.starts_with(name)) volume += "&" + setting;
  return volume;
}

}  // namespace

std::string canonical_url(const std::string& url) {
  const Location location = location_of(url);
  return location.path + location.settings;
}

bool is_same_store(const std::string& one, const std::string& other) { return location_of(one) == location_of(other); }

bool stores_overlap(const std::string& one, const std::string& other) {
  if (one.empty() || other.empty()) return false;
  const Location first = location_of(one), second = location_of(other);
  return first.settings == second.settings &&
         (first.path.starts_with(second.path) || second.path.starts_with(first.path));
}

Result<void> check_anchor_is_apart(const std::string& anchor, const std::string& store) {
  if (!stores_overlap(anchor, store)) return {};
  return terminal::invalid_usage(
      "--anchor overlaps the store, so a backup would roll back both: name another bucket or disk");
}

std::string rollback_risk(const std::string& anchor, const std::string& store) {
  if (anchor.empty())
    return "there is no external anchor, so the key could sign twice on a restored backup of the store";
  if (volume_of(anchor) != volume_of(store)) return "";
  return fmt::format("the anchor is {}, so the key could sign twice if both are restored together",
                     store::is_remote_store(store) ? "in the store's own bucket" : "on the store's own device");
}

std::string anchor_in_bucket_of(const std::string& anchor, const std::string& store) {
  if (!store::is_remote_store(store) || !store::is_remote_store(anchor) || volume_of(anchor) == volume_of(store))
    return "";
  const Location of_anchor = location_of(anchor), of_store = location_of(store);
  const auto name_of = [](const std::string& bucket) {
    return bucket.substr(bucket.find(':'));
  };  // s3: reaches gcs: too
  const std::string bucket = bucket_of(of_anchor);
  if (name_of(bucket) != name_of(bucket_of(of_store))) return "";
  return bucket_of(of_store) + of_anchor.path.substr(bucket.size()) + of_store.settings;
}

}  // namespace zef::daemon
