#include "ledger/formats.h"

#include <fmt/core.h>

#include "ledger/objects.h"

namespace zef::ledger {
namespace {

Result<StoreFormat> decode_format(ByteView bytes) {
  ZEF_TRY_ASSIGN(const auto& version, decode_object<std::uint32_t>(format_key(), bytes));
  if (version < static_cast<std::uint32_t>(StoreFormat::books) || version > static_cast<std::uint32_t>(newest_format))
    return fail(ErrorKind::refused, fmt::format("this store has format {}, and this program reads up to {}: use the "
                                                "release that the validator runs, or a later one",
                                                version, static_cast<std::uint32_t>(newest_format)));
  return static_cast<StoreFormat>(version);
}

}  // namespace

Task<Result<StoreFormat>> read_format(store::ObjectStore& store) {
  auto got = co_await store.get(format_key());
  if (!got) co_return store_error(format_key(), std::move(got.error()));
  if (!*got) co_return StoreFormat::places;
  co_return decode_format((*got)->bytes);
}

Task<Result<void>> raise_format(store::ObjectStore& store, StoreFormat to) {
  const store::Content bytes = store::content(codec::encode(static_cast<std::uint32_t>(to)));
  for (;;) {
    auto made = co_await store.put_if_absent(format_key(), bytes);
    if (!made) co_return store_error(format_key(), std::move(made.error()));
    if (std::holds_alternative<store::Created>(*made)) co_return Result<void>{};
    auto got = co_await store.get(format_key());
    if (!got) co_return store_error(format_key(), std::move(got.error()));
    if (!*got) continue;
    ZEF_CO_TRY_ASSIGN(const auto& now, decode_format((*got)->bytes));
    if (now >= to) co_return Result<void>{};
    auto put = co_await store.put_if_match(format_key(), bytes, std::move((*got)->tag));
    if (!put) co_return store_error(format_key(), std::move(put.error()));
    if (std::holds_alternative<store::Updated>(*put)) co_return Result<void>{};
  }
}

Task<Result<StoreFormat>> declare_format(store::ObjectStore& store, WorkerId self) {
  const auto format = co_await read_format(store);
  if (!format) co_return format;
  const std::string key = worker_format_key(self);
  const WorkerFormat mine{.began = static_cast<std::uint32_t>(*format)};
  auto put = co_await store.put_if_absent(key, store::content(codec::encode(mine)));
  if (!put) co_return store_error(key, std::move(put.error()));
  co_return format;
}

Task<Result<std::optional<WorkerFormat>>> read_worker_format(store::ObjectStore& store, WorkerId worker) {
  const std::string key = worker_format_key(worker);
  auto got = co_await store.get(key);
  if (!got) co_return store_error(key, std::move(got.error()));
  if (!*got) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(auto& format, decode_object<WorkerFormat>(key, (*got)->bytes));
  co_return format;
}

}  // namespace zef::ledger
