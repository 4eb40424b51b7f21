// How commands find and open the object stores of validators.
#pragma once

#include "daemon/store_access.h"
#include "localnet/network_directory.h"
#include "terminal/command.h"

namespace zef::cli {

struct NamedStore {
  std::string name;  // "validator-0"; empty, like `spool`, outside a local network
  std::string url;
  std::filesystem::path spool;
};

// The stores that --dir and --validator (nothing: all), or --store, refer to.
[[nodiscard]] inline Result<std::vector<NamedStore>> named_stores(const std::filesystem::path& dir,
                                                                  std::optional<std::uint64_t> validator,
                                                                  const std::string& url) {
  if (dir.empty() == url.empty())
    return terminal::invalid_usage("specify either a local network with --dir or a validator's store with --store");
  if (dir.empty()) return std::vector<NamedStore>{{"", url, {}}};
  ZEF_TRY_ASSIGN(const auto& directory, localnet::NetworkDirectory::view(dir));
  const std::uint64_t count = directory.settings.validators;
  if (validator >= count)
    return terminal::invalid_usage("--validator {}: this network has validators 0 to {}", *validator, count - 1);
  std::vector<NamedStore> stores;
  for (std::uint64_t i = 0; i < count; ++i)
    if (validator.value_or(i) == i)
      stores.push_back({fmt::format("validator-{}", i), directory.store_url(i), directory.log_spool_path(i)});
  return stores;
}

using daemon::StoreAccess;

}  // namespace zef::cli
