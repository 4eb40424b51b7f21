#include "ledger/public_urls.h"

#include "ledger/objects.h"

namespace zef::ledger {
namespace {

constexpr const char* public_urls_key = "public";

}  // namespace

Task<Result<PublicUrls>> read_public_urls(store::ObjectStore& store) {
  auto got = co_await store.get(public_urls_key);
  if (!got) co_return store_error(public_urls_key, std::move(got.error()));
  if (!*got) co_return PublicUrls{};
  co_return decode_object<PublicUrls>(public_urls_key, (*got)->bytes);
}

Task<Result<void>> write_public_urls(store::ObjectStore& store, PublicUrls urls) {
  const store::Content bytes = store::content(codec::encode(urls));
  for (;;) {
    auto made = co_await store.put_if_absent(public_urls_key, bytes);
    if (!made) co_return store_error(public_urls_key, std::move(made.error()));
    if (std::holds_alternative<store::Created>(*made)) co_return Result<void>{};
    auto there = co_await store.get(public_urls_key);
    if (!there) co_return store_error(public_urls_key, std::move(there.error()));
    if (!*there) continue;
    auto changed = co_await store.put_if_match(public_urls_key, bytes, std::move((*there)->tag));
    if (!changed) co_return store_error(public_urls_key, std::move(changed.error()));
    if (std::holds_alternative<store::Updated>(*changed)) co_return Result<void>{};
  }
}

}  // namespace zef::ledger
