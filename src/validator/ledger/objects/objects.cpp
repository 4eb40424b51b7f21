#include "ledger/objects/objects.h"

#include "base/log.h"
#include "base/mutant.h"

namespace zef::ledger {

std::unexpected<Error> corrupt_object(std::string_view key, std::string_view what) {
  const bool tracks_votes = key.starts_with(directory_of(group_key(0))) || key.ends_with("/head") ||
                            key == ballot_key() || key == format_key();
  return fail(
      ErrorKind::corrupt,
      fmt::format("{}: {}. Nothing was changed{}", key, what,
                  tracks_votes && !mutant("advises_restoring_the_map")
                      ? ". Do not restore it from a copy: an older version can make the key sign twice "
                        "(docs/incidents/alerts.md#store-damaged)"
                      : "; restore this object, and no other, from a copy of the store (never a whole .pack file). "
                        "See docs/incidents/alerts.md#store-damaged"));
}

std::unexpected<Error> stale_object(std::string_view key, std::string_view what) {
  return fail(ErrorKind::corrupt, fmt::format("{}: {}. The store was rolled back or has lost a write: reconnect the "
                                              "right store, or replace the key (docs/incidents/lost-store.md)",
                                              key, what));
}

Task<Result<std::optional<store::Object>>> get_object(store::ObjectStore& store, std::string key,
                                                      std::optional<store::Range> range) {
  auto got = co_await store.get(key, range);
  if (!got) co_return store_error(key, std::move(got.error()));
  co_return std::move(*got);
}

Task<Result<std::optional<store::Tag>>> write_version(store::ObjectStore& store, std::string key, store::Content bytes,
                                                      std::optional<store::Tag> tag) {
  if (tag) {
    auto put = co_await store.put_if_match(key, std::move(bytes), std::move(*tag));
    if (!put) co_return store_error(key, std::move(put.error()));
    if (auto* updated = std::get_if<store::Updated>(&*put)) co_return std::move(updated->tag);
  } else {
    auto put = co_await store.put_if_absent(key, std::move(bytes));
    if (!put) co_return store_error(key, std::move(put.error()));
    if (auto* created = std::get_if<store::Created>(&*put)) co_return std::move(created->tag);
  }
  co_return std::nullopt;
}

Task<Result<bool>> write_object(store::ObjectStore& store, std::string key, store::Content bytes,
                                std::optional<store::Tag> tag) {
  ZEF_CO_TRY_ASSIGN(const auto& written,
                    co_await write_version(store, std::move(key), std::move(bytes), std::move(tag)));
  co_return written.has_value();
}

Task<Result<bool>> create_object(store::ObjectStore& store, std::string key, store::Content bytes) {
  return write_object(store, std::move(key), std::move(bytes), std::nullopt);
}

Task<Result<std::vector<std::string>>> list_objects(store::ObjectStore& store, std::string prefix, std::string after,
                                                    std::size_t limit) {
  auto keys = co_await store.list(prefix, std::move(after), limit);
  if (!keys) co_return store_error(prefix, std::move(keys.error()));
  co_return std::move(*keys);
}

Task<Result<void>> put_unless(store::ObjectStore& store, std::string key, store::Content bytes,
                              std::function<Result<bool>(ByteView)> keep) {
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const bool created, co_await create_object(store, key, bytes));
    if (created) co_return Result<void>{};
    ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, key));
    if (!got) continue;
    ZEF_CO_TRY_ASSIGN(const bool kept, keep(got->bytes));
    if (kept) co_return Result<void>{};
    ZEF_CO_TRY_ASSIGN(const bool replaced, co_await write_object(store, key, bytes, got->tag));
    if (replaced) co_return Result<void>{};
  }
}

Task<Result<void>> repair_object(store::ObjectStore& store, std::string key, store::Content intact) {
  const auto put = [&] {
    return put_unless(store, key, intact, [&](ByteView present) { return std::ranges::equal(present, *intact); });
  };
  ZEF_CO_TRY_ASSIGN(const auto& replaced, co_await allowing_damage(put()));
  if (!replaced) {  // unreadable, so it has no tag to replace
    (void)co_await store.del(key);
    ZEF_CO_TRY(co_await put());
  }
  log::warning("worker", "{} was damaged or missing, and has been repaired", key);
  co_return Result<void>{};
}

Task<Result<Bytes>> get_book(store::ObjectStore& store, std::string key, std::optional<store::Range> range) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, key, range));
  if (!got) co_return corrupt_object(key, "missing, although a checkpoint refers to it");
  co_return std::move(got->bytes);
}

Task<Result<void>> RetryBudget::retry(Error error) {
  if (error.kind != ErrorKind::unavailable || executor_ == nullptr || ++tries_ > tries_max)
    co_return std::unexpected(std::move(error));
  co_await sleep_for(*executor_, delays_.take());
  co_return Result<void>{};
}

Task<Result<Bytes>> next_existing(Executor& executor, store::ObjectStore& store, ReadAhead& objects, std::string key,
                                  std::string_view if_missing) {
  auto got = co_await objects.next();
  for (RetryBudget retries(&executor); !got; got = co_await store.get(key))
    ZEF_CO_TRY(co_await retries.retry(store_error(key, got.error()).error()));
  if (!*got) co_return corrupt_object(key, if_missing);
  co_return std::move((*got)->bytes);
}

}  // namespace zef::ledger
