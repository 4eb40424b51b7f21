#include "store/exposure.h"

#include <fmt/core.h>

#include <array>
#include <optional>

#include "base/check.h"
#include "http/client.h"
#include "store/azure_store.h"
#include "store/s3_store.h"

namespace zef::store {
namespace {

struct Provider {
  std::string_view scheme;
  std::string_view how_to_close;
  std::string_view how_to_open;
};
constexpr std::array<Provider, 3> providers{
    {{"s3://", "remove public s3:GetObject access from the bucket's policy and ACLs",
      "allow public s3:GetObject in the bucket's policy, with Block Public Access off"},
     {"azure://", "set the container's public access to off", "set the container's public access to blob"},
     {"gcs://", "remove allUsers and allAuthenticatedUsers from the bucket's permissions",
      "give allUsers the role Storage Legacy Object Reader on the bucket"}}};

const Provider* provider_of(std::string_view url) {
  for (const Provider& provider : providers)
    if (url.starts_with(provider.scheme)) return &provider;
  return nullptr;
}

struct Address {
  std::string url;
  std::string ca_file;
};

std::optional<Address> address_of(std::string_view url, std::string_view key) {
  if (provider_of(url) == nullptr) return std::nullopt;
  const auto address = [key](const auto& options) -> std::optional<Address> {
    if (!options) return std::nullopt;
    return Address{location_of(*options, key).url(), options->ca_file};
  };
  if (url.starts_with("azure://")) return address(parse_azure_location(url));
  return address(url.starts_with("s3://") ? parse_s3_url(url) : parse_gcs_url(url));
}

}  // namespace

Task<Exposure> exposure_of(Executor& executor, std::string store_url, std::string key) {
  const auto address = address_of(store_url, key);
  if (!address) co_return Exposure::unknown;
  const auto client = http::Client::make(executor, {.ca_file = address->ca_file});
  if (!client) co_return Exposure::unknown;
  const auto answer = co_await (*client)->send({.url = address->url});
  if (!answer || answer->status == 429 || answer->status >= 500) co_return Exposure::unknown;
  co_return answer->status == 200 ? Exposure::open : Exposure::closed;
}

std::string too_open(std::string_view store_url) {
  const Provider* const provider = provider_of(store_url);
  ZEF_CHECK(provider != nullptr);
  return fmt::format("this store, with all the validator's data, is publicly readable: {}", provider->how_to_close);
}

std::string too_closed(std::string_view store_url) {
  const Provider* const provider = provider_of(store_url);
  ZEF_CHECK(provider != nullptr);
  return fmt::format("{} is not publicly readable: {} (ignore this if readers use a cache, or requester pays)",
                     store_url, provider->how_to_open);
}

}  // namespace zef::store
