#include "setup/new_stores.h"

#include "daemon/store_access.h"
#include "daemon/store_setup.h"
#include "ledger/objects.h"
#include "store/open_store.h"

namespace zef::setup {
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
    if (!error) location = {real.string(), ""};
  }
  if (!location.path.ends_with('/')) location.path += '/';
  return location;
}

Result<void> check_empty_and_fit(const std::string& url) {
  constexpr std::size_t listed_max = 1000;
  if (url.starts_with("memory:")) return terminal::invalid_usage("a memory: store ends with its process");
  daemon::StoreAccess access;
  ZEF_TRY(access.reach(url));
  ZEF_TRY_ASSIGN(const auto& keys, access.run(ledger::list_objects(access.store(), "", "", listed_max)));
  for (const std::string& key : keys)
    if (!key.starts_with("probe"))  // left by an interrupted check
      return fail(ErrorKind::refused,
                  fmt::format("this location is not empty (it holds '{}'): name a new bucket, prefix or directory",
                              terminal::visible(key)));
  return daemon::check_new_store({.url = url});
}

}  // namespace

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

Result<void> check_empty_store(const char* flag, const std::string& url) {
  return terminal::attributed_to(flag, check_empty_and_fit(url));
}

}  // namespace zef::setup
