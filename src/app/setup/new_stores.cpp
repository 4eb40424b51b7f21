#include "setup/new_stores.h"

#include "daemon/store_access.h"
#include "daemon/store_setup.h"
#include "ledger/objects.h"

namespace zef::setup {
namespace {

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

Result<void> check_empty_store(const char* flag, const std::string& url) {
  return terminal::attributed_to(flag, check_empty_and_fit(url));
}

}  // namespace zef::setup
