#include "daemon/single_note.h"

#include <fmt/core.h>

#include "ledger/store_id.h"
#include "store/errors.h"
#include "store/watched_store.h"
#include "terminal/command.h"

namespace zef::daemon {
namespace {

constexpr const char* scrub_request_key = "scrub-request";
constexpr const char* single_note_key = "single-process";
constexpr std::uint64_t single_note_ms_max = 9'000'000'000'000;  // WallTime ends soon after

}  // namespace

// Of two processes that start at once, either may win.
Task<Result<void>> write_single_note(store::ObjectStore& store, SingleNote note) {
  const auto ms = note.started.time_since_epoch() / std::chrono::milliseconds(1);
  if (const auto deleted = co_await store.del(single_note_key); !deleted)
    co_return std::unexpected(store::to_error(deleted.error()));
  const auto put =
      co_await store.put_if_absent(single_note_key, store::content(to_bytes(fmt::format("{} {}", ms, note.metrics))));
  if (!put) co_return std::unexpected(store::to_error(put.error()));
  co_return Result<void>{};
}

Task<Result<std::optional<SingleNote>>> read_single_note(store::ObjectStore& store) {
  const auto found = co_await store.get(single_note_key);
  if (!found) co_return std::unexpected(store::to_error(found.error()));
  const std::string text(*found ? as_text((*found)->bytes) : "");
  const std::size_t space = text.find(' ');
  const auto ms = parse_integer<std::uint64_t>(text.substr(0, space));
  if (space == std::string::npos || !ms || *ms > single_note_ms_max) co_return std::optional<SingleNote>();
  co_return std::optional(SingleNote{WallTime(std::chrono::milliseconds(*ms)), text.substr(space + 1)});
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
