#include "logs/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <tuple>

#include "ledger/objects/read_ahead.h"
#include "store/errors.h"

namespace zef::logs {
namespace {

constexpr std::size_t read_keys_per_list = 1000;
constexpr std::size_t reads_in_flight = 16;

// The time so much earlier or later, as text.
std::string shifted(const std::string& time, Duration by) {
  const auto parsed = parse_time(time);
  return parsed ? log::to_text(*parsed + by) : time;
}

void keep_first(Result<void>& outcome, Result<void> next) {
  if (outcome && !next) outcome = std::move(next);
}

}  // namespace

Task<Result<void>> LogReader::list(std::size_t source, const std::string& since, std::vector<Part>& parts) {
  const std::string last = wanted_.until.empty() ? "" : shifted(wanted_.until, chunk_time_max);
  for (std::string after = since.empty() ? "" : key_before(since);;) {
    const auto keys = co_await sources_[source].store->list(std::string(prefix), after, read_keys_per_list);
    if (!keys) co_return std::unexpected(store::to_error(keys.error()));
    for (const std::string& key : *keys) {
      auto chunk = parse_key(key);
      if (!chunk) continue;
      if (!last.empty() && chunk->newest > last) co_return Result<void>{};
      if (wanted_.may_be_in(chunk->name) && !finished_.contains({source, chunk->name}))
        parts.push_back({std::move(chunk->newest), source, std::move(chunk->name), std::nullopt});
    }
    if (keys->size() < read_keys_per_list) co_return Result<void>{};
    after = keys->back();
  }
}

void LogReader::list_spool(std::size_t source, std::vector<Part>& parts, Result<void>& outcome) const {
  if (sources_[source].spool.empty()) return;
  auto spooled = read_spool(sources_[source].spool);
  if (!spooled) return keep_first(outcome, std::unexpected(spooled.error()));
  for (SpooledLines& one : *spooled) {
    if (!wanted_.may_be_in(one.name) || one.lines.empty()) continue;
    const std::size_t last = one.lines.rfind('\n', one.lines.size() - 2) + 1;  // npos + 1 is 0
    parts.push_back({std::string(time_of(std::string_view(one.lines).substr(last))), source, std::move(one.name),
                     std::move(one.lines)});
  }
}

Task<Result<void>> LogReader::read(std::string since) {
  since = std::max(since, wanted_.since);
  Result<void> outcome;
  // Spools first: what is shipped between the two looks is then in both, and counts once.
  std::vector<Part> spooled;
  for (std::size_t i = 0; i < sources_.size(); ++i) list_spool(i, spooled, outcome);
  std::vector<Part> parts;
  for (std::size_t i = 0; i < sources_.size(); ++i) keep_first(outcome, co_await list(i, since, parts));

  std::set<std::pair<std::size_t, ChunkName>> stored = finished_;
  std::vector<std::vector<std::string>> keys(sources_.size());
  const auto by_time = [](const Part& part) { return std::tie(part.newest, part.source, part.name); };
  std::ranges::sort(parts, {}, by_time);
  for (const Part& part : parts) {
    stored.emplace(part.source, part.name);
    keys[part.source].push_back(key_of({part.newest, part.name}));
  }
  for (Part& part : spooled)
    if (!stored.contains({part.source, part.name})) parts.push_back(std::move(part));
  std::ranges::sort(parts, {}, by_time);

  std::vector<std::unique_ptr<ledger::ReadAhead>> objects;
  for (std::size_t i = 0; i < sources_.size(); ++i)
    objects.push_back(std::make_unique<ledger::ReadAhead>(
        executor_, *sources_[i].store, [&its = keys[i]](std::uint64_t at) { return its[at]; }, 0, keys[i].size(),
        reads_in_flight));
  for (const Part& part : parts) {
    // Whatever follows has no line that is older than this.
    emit_before(shifted(part.newest, -chunk_time_max));
    if (part.lines) {
      take(part, *part.lines);
      continue;
    }
    const std::string key = key_of({part.newest, part.name});
    const auto object = co_await objects[part.source]->next();
    if (!object) {
      keep_first(outcome, std::unexpected(store::to_error(object.error())));
      continue;
    }
    finished_.emplace(part.source, part.name);
    if (!*object) continue;  // too old: it was deleted a moment ago
    if (const auto lines = unpack((*object)->bytes))
      take(part, *lines);
    else
      keep_first(outcome, fail(ErrorKind::corrupt, fmt::format("skipped {}: {}", key, lines.error().message)));
  }
  emit_before("");
  co_return outcome;
}

void LogReader::take(const Part& part, std::string_view lines) {
  std::size_t& reported = bytes_emitted_[{part.source, part.name}];
  while (reported < lines.size()) {
    const std::size_t end = std::min(lines.find('\n', reported), lines.size());
    const std::string_view line = lines.substr(reported, end - reported);
    reported = end + 1;
    if (const std::string_view time = time_of(line); !time.empty())
      waiting_.push_back({std::string(time), lines_read_++, part.source, std::string(line)});
  }
}

void LogReader::emit_before(const std::string& time) {
  std::ranges::sort(waiting_, {}, [](const Line& line) { return std::tie(line.time, line.order); });
  const auto end = time.empty() ? waiting_.end() : std::ranges::lower_bound(waiting_, time, {}, &Line::time);
  for (auto line = waiting_.begin(); line != end; ++line) {
    const auto json = codec::Json::parse(line->raw, nullptr, false);
    if (json.is_object() && wanted_.matches(json)) on_line_(sources_[line->source].label, line->raw, json);
  }
  waiting_.erase(waiting_.begin(), end);
}

}  // namespace zef::logs
