// URLs of keys in cloud services, taken apart like those of stores (store/store_url.h). Pure; any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "store/store_url.h"

namespace zef::signer {

// scheme://place/name?setting=value; `name` comes without a '/' at its end, in StoreUrl::prefix.
[[nodiscard]] inline Result<store::StoreUrl> parse_key_url(std::string_view url,
                                                           std::span<const std::string_view> known) {
  auto parsed = store::parse_store_url(url, known);
  if (!parsed) {
    parsed.error().message = "the key's URL, taken apart like a store's: " + parsed.error().message;
    return parsed;
  }
  while (parsed->prefix.ends_with('/')) parsed->prefix.pop_back();
  if (const std::string endpoint = parsed->value("endpoint"); !endpoint.empty())
    if (auto good = store::check_endpoint(endpoint, false); !good) return std::unexpected(std::move(good.error()));
  return parsed;
}

}  // namespace zef::signer
