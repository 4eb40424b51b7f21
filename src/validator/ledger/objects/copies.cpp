#include "ledger/objects/copies.h"

#include "base/mutant.h"
#include "ledger/objects/checksummed.h"

namespace zef::ledger {
namespace {

struct ObjectCopy {
  std::string key;
  Bytes bytes;
  static constexpr auto fields = codec::fields<&ObjectCopy::key, &ObjectCopy::bytes>;
};

std::string copy_key(const std::string& key) { return std::string(copies_prefix) + key; }

}  // namespace

Task<Result<void>> write_copy(store::ObjectStore& store, std::string key, Bytes bytes) {
  const ObjectCopy copy{std::move(key), std::move(bytes)};
  return put_unless(store, copy_key(copy.key), encode_checksummed(copy), [](ByteView) { return false; });
}

Task<Result<void>> ensure_copy(store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, key));
  if (!got) co_return Result<void>{};
  ZEF_CO_TRY(co_await create_object(store, copy_key(key), encode_checksummed(ObjectCopy{key, std::move(got->bytes)})));
  co_return Result<void>{};
}

Task<Result<std::optional<Bytes>>> read_copy(store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, copy_key(key)));
  auto copy = got ? decode_checksummed<ObjectCopy>(got->bytes) : std::nullopt;
  co_return copy && copy->key == key ? std::optional(std::move(copy->bytes)) : std::nullopt;
}

Task<Result<std::optional<Bytes>>> get_copied(Executor* executor, store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(auto& read, co_await both(executor, read_copy(store, key), get_object(store, key)));
  auto& [copy, got] = read;
  if (copy && (!got || got->bytes != *copy) && !mutant("copy_ignored"))
    co_return corrupt_object(key, got ? "differs from " + copy_key(key) : "missing");
  co_return got ? std::optional(std::move(got->bytes)) : std::nullopt;
}

Task<Result<std::optional<Bytes>>> find_repair(store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(auto& copy, co_await allowing_damage(read_copy(store, key)));
  if (!copy || !*copy) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await allowing_damage(get_object(store, key)));
  if (got && *got && (*got)->bytes == **copy) co_return std::nullopt;
  co_return std::move(*copy);
}

}  // namespace zef::ledger
