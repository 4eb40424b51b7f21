#include "ledger/public_urls.h"

#include "ledger/objects/copies.h"

namespace zef::ledger {

Task<Result<PublicUrls>> read_public_urls(store::ObjectStore& store) {
  const auto urls = co_await read_copied<PublicUrls>(nullptr, store, public_urls_key);
  if (urls) co_return urls->value_or(PublicUrls{});
  if (!is_damage(urls.error())) co_return std::unexpected(urls.error());
  co_return fail(
      ErrorKind::corrupt,
      fmt::format("{}: damaged, lost or stale: set the URLs again with 'zef store publish'", public_urls_key));
}

Task<Result<void>> write_public_urls(store::ObjectStore& store, PublicUrls urls) {
  ZEF_CO_TRY(co_await write_copy(store, public_urls_key, codec::encode(urls)));
  co_return co_await put_unless(store, public_urls_key, encode_object(urls), [](ByteView) { return false; });
}

}  // namespace zef::ledger
