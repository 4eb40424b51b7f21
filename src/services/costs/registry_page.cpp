#include "costs/registry_page.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/unix_time.h"
#include "codec/bcs.h"
#include "crypto/sha256.h"

namespace zef::costs {
namespace {

constexpr std::uint32_t page_version = 1;
constexpr std::uint64_t hour_ms = 3'600'000;
constexpr std::uint64_t day_ms = 24 * hour_ms;
constexpr std::uint64_t hours_kept_ms = 3 * day_ms;
constexpr std::uint64_t days_kept_ms = 400 * day_ms;
constexpr std::uint64_t silent_kept_ms = 7 * day_ms;
constexpr std::size_t periods_max = 4096;  // of all roles; clocks that jump could make more

}  // namespace

std::string RegistryPage::key_of(std::string_view role, std::string_view name) {
  const crypto::Hash hash = crypto::sha256(to_bytes(fmt::format("{}/{}", role, name)));
  static_assert(count == 16);
  return fmt::format("{}{:x}", prefix, hash.bytes[0] % count);
}

RegistryPage::RegistryPage() {
  for (const Measure& measure : measures) stored_.names.emplace_back(measure.name);
}

Result<RegistryPage> RegistryPage::decode(std::string_view key, ByteView bytes) {
  const auto version = codec::decode<std::uint32_t>(bytes.first(std::min<std::size_t>(bytes.size(), 4)));
  if (version && *version > page_version)
    return fail(ErrorKind::refused,
                fmt::format("{} was written by a newer release (format version {})", key, *version));
  auto stored = codec::decode<Stored>(bytes);
  if (!stored || stored->version != page_version) return fail(ErrorKind::corrupt, fmt::format("{} is damaged", key));
  RegistryPage page;
  page.stored_ = std::move(*stored);
  for (const Measure& measure : measures)
    if (std::ranges::find(page.stored_.names, measure.name) == page.stored_.names.end())
      page.stored_.names.emplace_back(measure.name);
  return page;
}

Bytes RegistryPage::encode(const ProcessId& nonce) const {
  Stored stored = stored_;
  stored.nonce = nonce;
  return codec::encode(stored);
}

std::vector<std::uint64_t> RegistryPage::to_row(const Usage& used) const {
  std::vector<std::uint64_t> row(stored_.names.size());
  for (const auto& [name, member] : measures) {
    const auto at = std::ranges::find(stored_.names, name);
    row[static_cast<std::size_t>(at - stored_.names.begin())] = used.*member;
  }
  return row;
}

Usage RegistryPage::from_row(const std::vector<std::uint64_t>& row) const {
  Usage used;
  for (const auto& [name, member] : measures) {
    const auto at = static_cast<std::size_t>(std::ranges::find(stored_.names, name) - stored_.names.begin());
    if (at < row.size()) used.*member = row[at];
  }
  return used;
}

void RegistryPage::note(const ProcessInfo& process, const Usage& reported) {
  const std::uint64_t now = to_unix_ms(process.seen);
  auto known = std::ranges::find(stored_.processes, process.id, &Process::id);
  const Usage before = known == stored_.processes.end() ? reported : from_row(known->used);
  add(process.role, now - now % hour_ms, 1, to_row(since(before, process.used)));
  if (known == stored_.processes.end()) known = stored_.processes.emplace(known);
  *known = {.id = process.id,
            .role = process.role,
            .name = process.name,
            .began_ms = to_unix_ms(process.began),
            .seen_ms = now,
            .ended = process.ended,
            .facts = {process.facts.begin(), process.facts.end()},
            .used = to_row(process.used)};
  forget_old(now);
}

void RegistryPage::add(const std::string& role, std::uint64_t from_ms, std::uint32_t hours,
                       const std::vector<std::uint64_t>& more) {
  auto period = std::ranges::find_if(stored_.history, [&](const Period& one) {
    return one.from_ms == from_ms && one.hours == hours && one.role == role;
  });
  if (period == stored_.history.end())
    period = stored_.history.insert(period, {.role = role, .from_ms = from_ms, .hours = hours, .used = {}});
  if (period->used.size() < more.size()) period->used.resize(more.size());
  for (std::size_t i = 0; i < more.size(); ++i) period->used[i] += more[i];
}

void RegistryPage::forget_old(std::uint64_t now_ms) {
  const auto older_than = [now_ms](std::uint64_t time, std::uint64_t age) { return time + age <= now_ms; };
  // All hours of a day are folded into it at once, so that readers never see a partly folded day.
  std::vector<Period> hours;
  std::erase_if(stored_.history, [&](const Period& period) {
    const bool moves = period.hours == 1 && older_than(period.from_ms - period.from_ms % day_ms, hours_kept_ms);
    if (moves) hours.push_back(period);
    return moves;
  });
  for (const Period& hour : hours) add(hour.role, hour.from_ms - hour.from_ms % day_ms, 24, hour.used);
  std::erase_if(stored_.history, [&](const Period& period) { return older_than(period.from_ms, days_kept_ms); });
  std::ranges::sort(stored_.history, {}, [](const Period& period) { return std::pair(period.from_ms, period.role); });
  if (stored_.history.size() > periods_max)
    stored_.history.erase(stored_.history.begin(), stored_.history.end() - periods_max);

  std::erase_if(stored_.processes, [&](const Process& one) { return older_than(one.seen_ms, silent_kept_ms); });
  while (stored_.processes.size() > processes_max)
    stored_.processes.erase(std::ranges::min_element(stored_.processes, {}, &Process::seen_ms));
}

std::vector<ProcessInfo> RegistryPage::processes() const {
  std::vector<ProcessInfo> all;
  for (const Process& one : stored_.processes)
    all.push_back({.id = one.id,
                   .role = one.role,
                   .name = one.name,
                   .began = from_unix_ms(one.began_ms),
                   .seen = from_unix_ms(one.seen_ms),
                   .ended = one.ended,
                   .facts = {one.facts.begin(), one.facts.end()},
                   .used = from_row(one.used)});
  return all;
}

std::vector<UsagePeriod> RegistryPage::history() const {
  std::vector<UsagePeriod> all;
  for (const Period& one : stored_.history)
    all.push_back({.role = one.role,
                   .from = from_unix_ms(one.from_ms),
                   .length = std::chrono::hours(one.hours),
                   .used = from_row(one.used)});
  return all;
}

}  // namespace zef::costs
