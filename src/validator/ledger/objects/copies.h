// Checksummed copies of small objects whose absence is a valid state, so that nothing else would reveal their loss.
//
// Thread rule: that of the store.
#pragma once

#include "ledger/objects/objects.h"

namespace zef::ledger {

inline constexpr std::string_view copies_prefix = "copies/";

Task<Result<void>> write_copy(store::ObjectStore& store, std::string key, Bytes bytes);
// Copies the object, if it exists and has no copy yet.
Task<Result<void>> ensure_copy(store::ObjectStore& store, std::string key);

// Reads only the copy. Empty if it is missing or damaged.
Task<Result<std::optional<Bytes>>> read_copy(store::ObjectStore& store, std::string key);
// Reads the object and its copy, in parallel if there is an executor. A missing or damaged copy is ignored.
// Errors: corrupt (they differ), and those of the store.
Task<Result<std::optional<Bytes>>> get_copied(Executor* executor, store::ObjectStore& store, std::string key);
// The bytes of an intact copy, if the object is missing or differs from them. Only for objects that never change.
Task<Result<std::optional<Bytes>>> find_repair(store::ObjectStore& store, std::string key);

template <class T>
Task<Result<std::optional<T>>> read_copied(Executor* executor, store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await get_copied(executor, store, key));
  if (!bytes) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(auto& value, decode_object<T>(key, *bytes));
  co_return std::optional<T>(std::move(value));
}

}  // namespace zef::ledger
