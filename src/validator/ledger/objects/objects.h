// Reads and writes the objects of a validator's store, with validation and errors that name the key. Thread rule: that
// of the store.
#pragma once

#include <fmt/core.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "ledger/objects/blocked.h"
#include "ledger/objects/corrupt.h"
#include "ledger/objects/ids.h"
#include "ledger/objects/parallel.h"
#include "ledger/objects/read_ahead.h"
#include "store/errors.h"

namespace zef::ledger {

inline constexpr std::size_t requests_in_flight = 16;  // the usual width of parallel store requests

// Advises restoring the object only if no older version of it can hide a vote.
[[nodiscard]] std::unexpected<Error> corrupt_object(std::string_view key, std::string_view what);
// For an object that is older than other objects prove it to be.
[[nodiscard]] std::unexpected<Error> stale_object(std::string_view key, std::string_view what);

[[nodiscard]] inline std::unexpected<Error> store_error(std::string_view key, store::StoreError error) {
  Error out = store::to_error(std::move(error));
  out.message = fmt::format("{}: {}", key, out.message);
  out.object = key;
  return std::unexpected(std::move(out));
}

// Turns a decoder's error into corrupt_object().
template <class T>
[[nodiscard]] Result<T> in_object(std::string_view key, Result<T> decoded) {
  if (!decoded) return corrupt_object(key, decoded.error().message);
  return decoded;
}

template <class T>
[[nodiscard]] Result<T> decode_object(std::string_view key, ByteView bytes) {
  return in_object(key, decode_stored<T>(bytes));
}

template <class T>
[[nodiscard]] store::Content encode_object(const T& value) {
  return store::content(codec::encode(value));
}

// The store's calls, with errors that name the key. A put returns false if its condition does not hold.
Task<Result<std::optional<store::Object>>> get_object(store::ObjectStore& store, std::string key,
                                                      std::optional<store::Range> range = std::nullopt);
Task<Result<bool>> create_object(store::ObjectStore& store, std::string key, store::Content bytes);
// Replaces the version `tag`, or creates the object if there is no tag. write_version returns the new tag.
Task<Result<bool>> write_object(store::ObjectStore& store, std::string key, store::Content bytes,
                                std::optional<store::Tag> tag);
Task<Result<std::optional<store::Tag>>> write_version(store::ObjectStore& store, std::string key, store::Content bytes,
                                                      std::optional<store::Tag> tag);
Task<Result<std::vector<std::string>>> list_objects(store::ObjectStore& store, std::string prefix, std::string after,
                                                    std::size_t limit);

// Empty if the object does not exist.
template <class T>
Task<Result<std::optional<T>>> read_object(store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, key));
  if (!got) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(auto& value, decode_object<T>(key, got->bytes));
  co_return std::optional<T>(std::move(value));
}
// Creates the object, or replaces it by compare-and-set unless `keep` returns true for the present bytes.
Task<Result<void>> put_unless(store::ObjectStore& store, std::string key, store::Content bytes,
                              std::function<Result<bool>(ByteView)> keep);
// Rewrites a damaged or missing immutable object with its verified contents, and logs the repair.
Task<Result<void>> repair_object(store::ObjectStore& store, std::string key, store::Content intact);
// A book that a checkpoint lists, or a range of it. corrupt if it is missing.
Task<Result<Bytes>> get_book(store::ObjectStore& store, std::string key, std::optional<store::Range> range);

// A value and the version of its object.
template <class T>
struct Versioned {
  T value;
  store::Tag tag;
};

template <class Id>
[[nodiscard]] Id random_id(Rng& rng) {
  Id id;
  rng.fill(id.bytes);
  return id;
}

// Limits and paces the retries of an idempotent operation after transient errors.
class RetryBudget {
 public:
  // Without an executor it cannot wait, so the first error is final.
  explicit RetryBudget(Executor* executor) : executor_(executor) {}
  // Waits before the next try. Returns the error instead if it is permanent, or no tries are left.
  Task<Result<void>> retry(Error error);

 private:
  static constexpr int tries_max = 12;  // about half a minute
  Executor* executor_;
  int tries_ = 0;
  Backoff delays_{std::chrono::milliseconds(40), std::chrono::milliseconds(2560)};
};

// Repeats `attempt`, which returns a Task<Result<T>>, until it succeeds or RetryBudget gives up.
template <class Attempt>
auto patiently(Executor* executor, Attempt attempt) -> decltype(attempt()) {
  for (RetryBudget retries(executor);;) {
    auto result = co_await attempt();
    if (result) co_return result;
    ZEF_CO_TRY(co_await retries.retry(std::move(result.error())));
  }
}
// The next of `objects`, whose key is `key`, with retries. corrupt, for the reason `if_missing`, if it does not exist.
Task<Result<Bytes>> next_existing(Executor& executor, store::ObjectStore& store, ReadAhead& objects, std::string key,
                                  std::string_view if_missing);

// Moves an error about a damaged object into the inner result.
template <class T>
Task<Result<Result<T>>> allowing_damage(Task<Result<T>> task) {
  Result<T> result = co_await std::move(task);
  if (!result && !is_damage(result.error())) co_return Result<Result<T>>(std::unexpect, std::move(result.error()));
  co_return Result<Result<T>>(std::in_place, std::move(result));
}

}  // namespace zef::ledger
