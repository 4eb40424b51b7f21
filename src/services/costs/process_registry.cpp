#include "costs/process_registry.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/backoff.h"
#include "base/concurrent.h"
#include "base/log.h"
#include "ledger/objects/objects.h"
#include "ledger/pool.h"
#include "store/errors.h"

namespace zef::costs {
namespace {

constexpr int tries_max = 8;                                // when others write the same page
constexpr Duration silence_max = std::chrono::minutes(25);  // two news missed

// The wall clock may have been set while the process ran. Its running time comes from the monotonic clock.
void correct_start(ProcessInfo& process) {
  constexpr Duration drift_max = std::chrono::minutes(1);
  const WallTime began = process.seen - std::chrono::milliseconds(process.used.run_ms);
  if (std::chrono::abs(began - process.began) > drift_max) process.began = began;
}

}  // namespace

Usage asked_of_store(const store::StoreMetrics& asked) {
  return {.puts = asked.put.requests,
          .gets = asked.get.requests,
          .lists = asked.list.requests,
          .deletes = asked.del.requests,
          .failed = asked.put.failures + asked.get.failures + asked.list.failures + asked.del.failures,
          .bytes_written = asked.bytes_written,
          .bytes_read = asked.bytes_read};
}

ProcessRecord::ProcessRecord(Executor& executor, Rng& rng, store::ObjectStore& store, Options options)
    : executor_(executor),
      rng_(rng),
      store_(store),
      options_(std::move(options)),
      key_(RegistryPage::key_of(options_.role, options_.name)),
      began_(executor.now()) {
  rng.fill(me_.id.bytes);
  me_.role = options_.role;
  me_.name = options_.name;
  me_.began = executor.wall_now();
}

Task<> ProcessRecord::run() {
  Backoff pauses(options_.first, options_.every);
  for (;;) {
    co_await flush();
    co_await sleep_for(executor_, pauses.take(rng_));
  }
}

Task<void> ProcessRecord::end(Duration time_max) {
  scope_.clear();
  page_.reset();  // a write of it may be in flight
  me_.ended = true;
  co_await spawn_and_wait(executor_, scope_, flush(), time_max);
}

Task<bool> ProcessRecord::read_page() {
  if (page_) co_return true;
  auto got = co_await store_.get(key_);
  if (!got) co_return false;
  tag_.reset();
  page_.emplace();
  if (!*got) co_return true;
  tag_ = std::move((*got)->tag);
  auto decoded = RegistryPage::decode(key_, (*got)->bytes);
  if (!decoded && decoded.error().kind == ErrorKind::refused) {
    given_up_ = true;
    log::info("costs", "this process will not record its resource usage: {}", decoded.error().message);
    page_.reset();
    co_return false;
  }
  if (decoded)
    page_ = std::move(*decoded);
  else
    log::warning("costs", "{}; replacing it, which discards the resource usage recorded in it",
                 decoded.error().message);
  co_return true;
}

Task<void> ProcessRecord::flush() {
  Backoff pauses(std::chrono::milliseconds(50), std::chrono::seconds(2));
  for (int tries = 0; tries < tries_max && !given_up_; ++tries) {
    if (!co_await read_page()) co_return;
    me_.seen = executor_.wall_now();
    me_.used = options_.usage ? options_.usage() : Usage{};
    me_.used.run_ms = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(executor_.now() - began_).count());
    if (me_.role == single_role) me_.used.wakes = 1;
    if (me_.role == single_role || ledger::is_pool_worker(me_.name)) {
      me_.used.hosted_ms = me_.used.run_ms;
      me_.used.hosted_cpu_us = me_.used.cpu_us;
    }
    RegistryPage next = *page_;
    next.note(me_, reported_);
    auto bytes = store::content(next.encode(ledger::random_id<ProcessId>(rng_)));
    auto written = co_await ledger::write_version(store_, key_, std::move(bytes), tag_);
    page_.reset();
    if (!written) co_return;
    if (*written) {
      page_ = std::move(next);
      tag_ = std::move(*written);
      reported_ = me_.used;
      co_return;
    }
    co_await sleep_for(executor_, pauses.take(rng_));
  }
}

Task<Result<Registry>> read_registry(store::ObjectStore& store) {
  const auto keys = co_await store.list(std::string(RegistryPage::prefix), "", RegistryPage::count * 2);
  if (!keys) co_return std::unexpected(store::to_error(keys.error()));
  Registry all;
  for (const std::string& key : *keys) {
    const auto got = co_await store.get(key);
    if (!got) co_return std::unexpected(store::to_error(got.error()));
    if (!*got) continue;
    const auto page = RegistryPage::decode(key, (*got)->bytes);
    if (!page) {
      log::warning("costs", "{}; skipping the resource usage recorded in it", page.error().message);
      continue;
    }
    std::ranges::move(page->processes(), std::back_inserter(all.processes));
    std::ranges::move(page->history(), std::back_inserter(all.history));
  }
  std::ranges::for_each(all.processes, correct_start);
  std::ranges::sort(all.processes, [](const ProcessInfo& a, const ProcessInfo& b) {
    return std::tie(a.role, a.name, b.began, a.id) < std::tie(b.role, b.name, a.began, b.id);
  });
  const auto order = [](const UsagePeriod& period) { return std::tuple(period.from, period.length, period.role); };
  std::ranges::sort(all.history, {}, order);
  std::vector<UsagePeriod> joined;
  for (UsagePeriod& period : all.history) {
    if (!joined.empty() && order(joined.back()) == order(period))
      joined.back().used += period.used;
    else
      joined.push_back(std::move(period));
  }
  all.history = std::move(joined);
  co_return all;
}

Registry without_future(Registry all, WallTime now) {
  const WallTime latest = now + silence_max;
  std::erase_if(all.processes, [latest](const ProcessInfo& process) { return process.seen > latest; });
  std::erase_if(all.history, [latest](const UsagePeriod& period) { return period.from > latest; });
  return all;
}

bool seems_alive(const ProcessInfo& process, WallTime now) {
  return !process.ended && std::chrono::abs(now - process.seen) < silence_max;
}

}  // namespace zef::costs
