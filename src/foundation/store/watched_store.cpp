#include "store/watched_store.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "base/concurrent.h"

namespace zef::store {
namespace {

std::string key_for_tests(Rng& rng) {
  std::array<std::uint8_t, 16> raw{};
  rng.fill(raw);
  return "probe-" + to_hex(raw);
}

constexpr std::size_t test_bytes_min = 4096;
constexpr std::size_t test_bytes_max = 1 << 20;

std::int64_t seconds(Duration time) { return std::chrono::duration_cast<std::chrono::seconds>(time).count(); }

// These errors concern one object or request, and show that the store is available.
bool store_is_well(const StoreError& error) {
  return error.kind == StoreErrorKind::corrupt || error.kind == StoreErrorKind::invalid;
}

}  // namespace

struct WatchedStore::Opened {
  Opened(Side& s, const Executor& e) : side(s), executor(e) { ++side.open; }
  Opened(const Opened&) = delete;
  Opened& operator=(const Opened&) = delete;
  ~Opened() {
    --side.open;
    // The loser of a hedged read is dropped when the winner succeeds. Nothing waits for the store then.
    const bool just_succeeded = side.since && side.since == side.succeeded && executor.now() - *side.since < timeout;
    if (completed || side.open > 0 || side.failures > 0 || !just_succeeded) return;
    side.since.reset();
    side.allowance = {};
  }
  Side& side;
  const Executor& executor;
  bool completed = false;
};

WatchedStore::WatchedStore(StoreRef inner, Executor& executor, Rng& rng)
    : ForwardingStore(std::move(inner)), executor_(executor), test_key_(key_for_tests(rng)) {}

template <class T>
Task<StoreResult<T>> WatchedStore::note(Side& side, std::size_t bytes, Task<StoreResult<T>> call) {
  if (!side.since) side.since = executor_.now();
  side.allowance = std::max<Duration>(side.allowance, std::chrono::microseconds(bytes));  // 1 MB/s
  if (!std::exchange(watching_, true)) scope_.spawn(watch());
  std::optional<Opened> opened(std::in_place, side, executor_);
  StoreResult<T> outcome = co_await std::move(call);
  opened->completed = true;
  opened.reset();
  if (outcome || store_is_well(outcome.error())) {
    succeeded(side);
  } else {
    ++side.failures;
    if (bytes > 0) side.failed_bytes = bytes;
    side.last = outcome.error();
  }
  co_return outcome;
}

void WatchedStore::succeeded(Side& side) {
  side.succeeded = executor_.now();
  side.since = side.open > 0 ? side.succeeded : std::nullopt;
  side.failures = 0;
  side.last.reset();
  if (side.open == 0) side.allowance = {};
  if (!reported_since_ || is_failing(reads_) || is_failing(writes_)) return;
  if (notify_)
    notify_(true, fmt::format("the store is available again after {} s", seconds(executor_.now() - *reported_since_)));
  reported_since_.reset();
}

bool WatchedStore::is_failing(const Side& side) const {
  return side.since && executor_.now() - *side.since >= timeout + side.allowance;
}

std::string WatchedStore::outage() const {
  const bool reads = is_failing(reads_);
  if (!reads && !is_failing(writes_)) return "";
  const Side& side = reads ? reads_ : writes_;
  const std::string_view what = !reads                                                   ? "has accepted no writes"
                                : side.last && side.last->kind == StoreErrorKind::denied ? "has refused requests"
                                                                                         : "has not responded";
  return fmt::format("the store {} for {} s{}: {}", what, seconds(executor_.now() - *side.since),
                     side.failures > 0 ? fmt::format(" ({} requests failed)", side.failures) : "",
                     side.last ? side.last->message : "requests get no response");
}

Task<> WatchedStore::watch() {
  std::optional<MonotonicTime> reported;
  while (reads_.since || writes_.since) {
    // Requests that succeed move `since` on, or take it away: mostly there is nothing to do here.
    if (!is_failing(reads_) && !is_failing(writes_)) {
      co_await sleep_for(executor_, timeout / 2);
      continue;
    }
    for (Side* const side : {&reads_, &writes_})
      if (is_failing(*side) && side->open == 0) co_await ask(*side);
    const std::string line = outage();
    if (line.empty()) continue;
    if (!reported_since_) reported.reset();
    if (!reported || executor_.now() - *reported >= report_every) {
      reported = executor_.now();
      if (!reported_since_) reported_since_ = is_failing(reads_) ? reads_.since : writes_.since;
      if (notify_) notify_(false, line);
    }
    co_await sleep_for(executor_, test_every);
  }
  watching_ = false;
}

std::string WatchedStore::refused_object() const {
  if (!refused_ || refused_->why.empty() || is_failing(refused_->key ? reads_ : writes_)) return "";
  return fmt::format("the store refuses to {}: {}", refused_->what(), refused_->why);
}

// `error`: null after a success, which resumes the watch after a rest.
void WatchedStore::note_refusal(const StoreError* error, std::optional<std::string> key) {
  if (!refused_ && error != nullptr && error->kind == StoreErrorKind::denied) refused_ = Refused{std::move(key), ""};
  if (refused_ && notify_ && !std::exchange(watching_refused_, true)) scope_.spawn(watch_refusal());
}

// It deletes only its own object, because another may have been written again since.
Task<std::optional<StoreError>> WatchedStore::repeat_refused() {
  if (refused_->key) {
    const auto read = co_await inner_->get(*refused_->key, Range{0, 1});
    co_return read ? std::nullopt : std::optional(read.error());
  }
  (void)co_await inner_->put_if_absent(test_key_, content(Bytes(1)));  // a lock protects only objects that exist
  const auto deleted = co_await inner_->del(test_key_);
  co_return deleted ? std::nullopt : std::optional(deleted.error());
}

Task<> WatchedStore::watch_refusal() {
  Side& side = refused_->key ? reads_ : writes_;
  std::optional<MonotonicTime> reported;
  for (Duration pause = timeout / 6;; pause = test_every) {
    co_await sleep_for(executor_, pause);
    const std::optional<StoreError> error = co_await repeat_refused();
    if (!error || store_is_well(*error)) break;
    if (error->kind != StoreErrorKind::denied || is_failing(side)) continue;
    if (refused_->why.empty()) {
      const MonotonicTime refused_at = executor_.now();
      co_await ask(side);
      if (side.succeeded < refused_at) continue;  // it refuses everything, which is an outage
    }
    refused_->why = error->message;
    if (reported && executor_.now() - *reported < report_every) continue;
    reported = executor_.now();
    if (const std::string line = refused_object(); !line.empty()) notify_(false, line);
  }
  if (!refused_->why.empty()) notify_(true, "the store no longer refuses to " + refused_->what());
  refused_.reset();
  watching_refused_ = false;
}

void WatchedStore::stop_watching() {
  scope_.clear();
  watching_ = watching_refused_ = false;
  reported_since_.reset();
  for (Side* const side : {&reads_, &writes_}) *side = Side{.open = side->open};
}

Task<> WatchedStore::probe_periodically() {
  for (;;) {
    co_await sleep_for(executor_, poll_period);
    const bool known = reads_.since || (reads_.succeeded && executor_.now() - *reads_.succeeded < poll_period);
    if (!known) co_await ask(reads_);
  }
}

// The outcome is noted like that of any request.
Task<> WatchedStore::test(Side& side) {
  if (&side == &reads_) {
    (void)co_await get(test_key_);
  } else {
    // Deletes first too: finding an earlier test's object would not prove that writes work.
    if (writes_.failures > 0) (void)co_await inner_->del(test_key_);
    // A full disk may still have room for less than what failed.
    const std::size_t size = std::clamp(writes_.failed_bytes, test_bytes_min, test_bytes_max);
    (void)co_await note(writes_, 0, inner_->put_if_absent(test_key_, content(Bytes(size))));
    (void)co_await del(test_key_);
  }
}

Task<> WatchedStore::ask(Side& side) { co_await spawn_and_wait(executor_, scope_, test(side), timeout); }

Task<std::string> WatchedStore::check() {
  if (std::string known = outage(); !known.empty()) co_return known;  // the watch asks every few seconds
  constexpr Duration fresh = std::chrono::seconds(1);
  if (!writes_.since && writes_.succeeded && executor_.now() - *writes_.succeeded < fresh) co_return "";
  const std::uint64_t failures = writes_.failures;
  const MonotonicTime asked = executor_.now();
  // Providers fail a few requests even while they are well.
  constexpr Duration pause = std::chrono::milliseconds(200);
  for (int tries_left = 2;; --tries_left) {
    co_await ask(writes_);
    if (writes_.succeeded && *writes_.succeeded >= asked) co_return "";
    const bool may_pass = writes_.last && writes_.last->kind != StoreErrorKind::denied;
    if (!may_pass || tries_left == 0 || executor_.now() - asked >= fresh) break;
    co_await sleep_for(executor_, pause);
  }
  if (std::string found = outage(); !found.empty()) co_return found;
  co_return fmt::format("the store accepts no writes: {}", writes_.failures > failures && writes_.last
                                                               ? writes_.last->message
                                                               : "a write gets no response");
}

Task<StoreResult<PutIfAbsent>> WatchedStore::put_if_absent(std::string key, Content bytes) {
  const std::size_t size = bytes->size();
  return note(writes_, size, inner_->put_if_absent(std::move(key), std::move(bytes)));
}
Task<StoreResult<PutIfAbsent>> WatchedStore::append(std::string key, Content bytes) {
  const std::size_t size = bytes->size();
  return note(writes_, size, inner_->append(std::move(key), std::move(bytes)));
}
Task<StoreResult<PutIfMatch>> WatchedStore::put_if_match(std::string key, Content bytes, Tag tag) {
  const std::size_t size = bytes->size();
  return note(writes_, size, inner_->put_if_match(std::move(key), std::move(bytes), std::move(tag)));
}
Task<StoreResult<std::optional<Object>>> WatchedStore::get(std::string key, std::optional<Range> range) {
  auto read = co_await note(reads_, 0, inner_->get(key, range));
  note_refusal(read ? nullptr : &read.error(), std::move(key));
  co_return read;
}
Task<StoreResult<std::monostate>> WatchedStore::del(std::string key) {
  auto deleted = co_await inner_->del(std::move(key));
  note_refusal(deleted ? nullptr : &deleted.error(), std::nullopt);
  co_return deleted;
}
Task<StoreResult<std::vector<std::string>>> WatchedStore::list(std::string prefix, std::string start_after,
                                                               std::size_t limit) {
  return note(reads_, 0, inner_->list(std::move(prefix), std::move(start_after), limit));
}
Task<StoreResult<std::monostate>> WatchedStore::check_settings() { return note(reads_, 0, inner_->check_settings()); }

}  // namespace zef::store
