#include "daemon/single_note.h"

#include <fmt/core.h>

#include "ledger/identity/store_id.h"
#include "store/errors.h"
#include "store/watched_store.h"
#include "terminal/command.h"

namespace zef::daemon {
namespace {

constexpr const char* conflicts_key = "conflicts";
constexpr const char* scrub_request_key = "scrub-request";
constexpr const char* single_note_key = "single-process";
constexpr std::uint64_t single_note_ms_max = 9'000'000'000'000;  // WallTime ends soon after

// Of two processes that write at once, either may win.
Task<Result<void>> replace_note(store::ObjectStore& store, const char* key, std::string text) {
  if (const auto deleted = co_await store.del(key); !deleted)
    co_return std::unexpected(store::to_error(deleted.error()));
  const auto put = co_await store.put_if_absent(key, store::content(to_bytes(text)));
  if (!put) co_return std::unexpected(store::to_error(put.error()));
  co_return Result<void>{};
}

// Empty if there is none.
Task<Result<std::string>> read_note(store::ObjectStore& store, const char* key) {
  const auto found = co_await store.get(key);
  if (!found) co_return std::unexpected(store::to_error(found.error()));
  co_return std::string(*found ? as_text((*found)->bytes) : "");
}

}  // namespace

Task<Result<void>> write_single_note(store::ObjectStore& store, SingleNote note) {
  const auto ms = note.started.time_since_epoch() / std::chrono::milliseconds(1);
  return replace_note(store, single_note_key, fmt::format("{} {}", ms, note.metrics));
}

Task<Result<std::optional<SingleNote>>> read_single_note(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const std::string& text, co_await read_note(store, single_note_key));
  const std::size_t space = text.find(' ');
  const auto ms = parse_integer<std::uint64_t>(text.substr(0, space));
  if (space == std::string::npos || !ms || *ms > single_note_ms_max) co_return std::optional<SingleNote>();
  co_return std::optional(SingleNote{WallTime(std::chrono::milliseconds(*ms)), text.substr(space + 1)});
}

Task<Result<void>> note_conflicts(store::ObjectStore& store, std::uint64_t count) {
  ZEF_CO_TRY_ASSIGN(const std::uint64_t noted, co_await read_noted_conflicts(store));
  if (noted >= count) co_return Result<void>{};
  co_return co_await replace_note(store, conflicts_key, std::to_string(count));
}

Task<Result<std::uint64_t>> read_noted_conflicts(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const std::string& text, co_await read_note(store, conflicts_key));
  co_return parse_integer<std::uint64_t>(text).value_or(0);
}

Task<Result<std::string>> store_mark(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& id, co_await ledger::read_store_id(store));
  co_return id ? id->hex() : std::string("none");
}

Task<Result<void>> request_scrub(store::ObjectStore& store) {
  const auto put = co_await store.put_if_absent(scrub_request_key, store::content(to_bytes("1")));
  if (!put) co_return std::unexpected(store::to_error(put.error()));
  co_return Result<void>{};
}

Task<> serve_scrub_requests(Executor& executor, store::ObjectStore& store, std::function<void()> scrub) {
  for (;;) {
    const auto request = co_await store.get(scrub_request_key);
    if (request && *request && co_await store.del(scrub_request_key)) scrub();
    co_await sleep_for(executor, store::WatchedStore::poll_period);  // the read then replaces an idle store's test
  }
}

}  // namespace zef::daemon
