// WAL replay. Each WAL of the lineages is read once, in slot order, with several GETs in flight. Replay checks each
// segment's worker, slot, record numbers and previous hash. It requires the final SEAL unless the wanted ranges end
// with hand-overs, in which case the worker may still be writing.
//
// A shard's records must be delivered in the order of its shard epochs, but each WAL mixes many shards. WALs are read
// in an order that suits all lineages, if one exists, as it does for successive generations of workers. A record that
// is read too early waits in memory until the shard's earlier spans are complete.
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/read_ahead.h"
#include "ledger/ownership/follow.h"
#include "ledger/ownership/takeover.h"
#include "ledger/wal/segment.h"

namespace zef::ledger {
namespace {

// Most segments are small, and a failover waits for them.
constexpr std::size_t segments_in_flight = 48;

struct WaitingRecord {
  ReadPosition position;
  Bytes body;
};

// Records of one shard at one epoch in one WAL: a closed lineage entry.
struct Span {
  LineageEntry line;
  std::uint32_t first_record = 0;  // in slot line.from; earlier records are in the checkpoint
  std::vector<WaitingRecord> waiting;
  bool read_to_end = false;
  bool handed_off = false;  // its last record is a hand-over, so its WAL may continue
  bool open = false;        // its end is ReplayOptions::open_ends
  [[nodiscard]] bool ends_with_seal_at(Slot slot) const { return line.to == slot && !handed_off && !open; }
};

struct ShardReplay {
  OwnedShard owned;
  std::vector<Span> spans;
  std::size_t current = 0;  // the first span that is not read to its end
};

// One WAL, with the spans that lie in it.
struct LogReplay {
  WorkerId worker;
  Slot to = 0;
  std::unordered_map<std::uint16_t, std::vector<std::pair<std::size_t, std::size_t>>> spans;  // shard -> (replay, span)
};

class Replay {
 public:
  Replay(std::vector<OwnedShard> shards, ReplayRecord deliver, const ReplayOptions& options);

  Task<Result<std::uint64_t>> run(Executor& executor, store::ObjectStore& store);

 private:
  void sort_logs();
  Task<Result<void>> read_log(Executor& executor, store::ObjectStore& store, const LogReplay& log);
  Task<Result<void>> read_slots(Executor& executor, store::ObjectStore& store, const LogReplay& log,
                                const WorkerHead& head, Slot& slot);
  // The WAL's spans of the shards that are not blocked.
  [[nodiscard]] std::vector<std::pair<const OwnedShard*, Span*>> spans_in(const LogReplay& log);
  [[nodiscard]] bool is_blocked(protocol::ShardId shard) const {
    return blocked_ != nullptr && blocked_->contains(shard);
  }
  Result<void> take_segment(const LogReplay& log, Segment segment);
  Result<void> end_log(const LogReplay& log);
  [[nodiscard]] bool needs_seal(const LogReplay& log);
  Result<void> hand_over(protocol::ShardId shard, const ReadPosition& position, ByteView body);

  std::vector<ShardReplay> shards_;
  std::vector<LogReplay> logs_;
  ReplayRecord deliver_;
  BlockedShards* blocked_;
  std::uint64_t count_ = 0;
};

Replay::Replay(std::vector<OwnedShard> shards, ReplayRecord deliver, const ReplayOptions& options)
    : deliver_(std::move(deliver)), blocked_(options.blocked) {
  std::map<WorkerId, std::size_t> log_of;
  for (OwnedShard& owned : shards) {
    ShardReplay replay;
    for (LineageEntry line : owned.entry.lineage) {
      const bool open = !line.to;
      if (const auto end = options.open_ends.find(line.worker); open && end != options.open_ends.end())
        line.to = std::max(line.from, end->second);
      if (!line.to || line.empty()) continue;
      // decode_group has checked the epoch order, which becomes the order of delivery.
      ZEF_CHECK(open || replay.spans.empty() || replay.spans.back().line.epoch < line.epoch);
      const auto [at, added] = log_of.emplace(line.worker, logs_.size());
      if (added) logs_.push_back({line.worker, *line.to, {}});
      LogReplay& log = logs_[at->second];
      log.to = std::max(log.to, *line.to);
      log.spans[owned.shard.value()].emplace_back(shards_.size(), replay.spans.size());
      const auto& checkpoint = owned.entry.checkpoint;
      const bool cut = checkpoint && checkpoint->epoch == line.epoch && checkpoint->slot == line.from;
      replay.spans.push_back({.line = line, .first_record = cut ? checkpoint->record : 0, .open = open});
    }
    replay.owned = std::move(owned);
    shards_.push_back(std::move(replay));
  }
  sort_logs();
}

// Sorts the WALs topologically by each shard's epochs. A cycle (a shard that moved away and back) is broken where it is
// found; buffering records compensates for that.
void Replay::sort_logs() {
  std::map<WorkerId, std::size_t> index;
  for (std::size_t i = 0; i < logs_.size(); ++i) index.emplace(logs_[i].worker, i);
  std::vector<std::set<std::size_t>> before(logs_.size());
  for (const ShardReplay& shard : shards_)
    for (std::size_t i = 1; i < shard.spans.size(); ++i)
      before[index.at(shard.spans[i].line.worker)].insert(index.at(shard.spans[i - 1].line.worker));
  std::vector<LogReplay> sorted;
  std::vector<bool> seen(logs_.size());
  std::vector<std::size_t> path;
  const auto enter = [&](std::size_t log) {
    if (!seen[log]) path.push_back(log);
    seen[log] = true;
  };
  for (std::size_t root = 0; root < logs_.size(); ++root) {
    for (enter(root); !path.empty();) {
      if (std::set<std::size_t>& left = before[path.back()]; !left.empty()) {
        enter(left.extract(left.begin()).value());
      } else {
        sorted.push_back(std::move(logs_[path.back()]));
        path.pop_back();
      }
    }
  }
  ZEF_CHECK(sorted.size() == logs_.size());  // each WAL is read exactly once
  logs_ = std::move(sorted);
}

Result<void> Replay::hand_over(protocol::ShardId shard, const ReadPosition& position, ByteView body) {
  if (is_blocked(shard)) return {};
  if (const auto done = deliver_(shard, position, body); !done) {
    const std::string record = fmt::format("{}, record {}", slot_key(position.worker, position.slot), position.index);
    return block(blocked_, shard, with_context(record, done.error()).error());
  }
  ++count_;
  return {};
}

Result<void> Replay::take_segment(const LogReplay& log, Segment segment) {
  const Slot slot = segment.header.slot;
  for (std::size_t i = 0; i < segment.records.size(); ++i) {
    LogRecord& record = segment.records[i];
    const auto found = log.spans.find(record.shard.value());
    if (found == log.spans.end()) continue;
    for (const auto& [shard_index, span_index] : found->second) {
      ShardReplay& shard = shards_[shard_index];
      Span& span = shard.spans[span_index];
      if (record.shard_epoch != span.line.epoch && !mutant("replay_any_epoch")) continue;
      if (slot < span.line.from || slot >= *span.line.to) continue;
      if (slot == span.line.from && i < span.first_record && !mutant("replay_from_slot_start")) continue;
      span.handed_off = ends_epoch(record.body);
      const ReadPosition position{log.worker, slot, static_cast<std::uint32_t>(i)};
      // A shard's records are delivered in order: this one follows no later epoch, and overtakes no buffered record.
      ZEF_CHECK(span_index >= shard.current);
      ZEF_CHECK(span_index > shard.current || span.waiting.empty());
      if (span_index > shard.current)
        span.waiting.push_back({position, std::move(record.body)});
      else
        ZEF_TRY(hand_over(shard.owned.shard, position, record.body));
      break;
    }
  }
  return {};
}

std::vector<std::pair<const OwnedShard*, Span*>> Replay::spans_in(const LogReplay& log) {
  std::vector<std::pair<const OwnedShard*, Span*>> found;
  for (const auto& [shard_value, spans] : log.spans)
    for (const auto& [shard_index, span_index] : spans)
      if (ShardReplay& shard = shards_[shard_index]; !is_blocked(shard.owned.shard))
        found.emplace_back(&shard.owned, &shard.spans[span_index]);
  return found;
}

bool Replay::needs_seal(const LogReplay& log) {
  return !mutant("rescue_without_seal") &&
         std::ranges::any_of(spans_in(log), [&](const auto& one) { return one.second->ends_with_seal_at(log.to); });
}

// Marks this WAL's spans as complete, and delivers the buffered records that follow them.
Result<void> Replay::end_log(const LogReplay& log) {
  for (const auto& [shard_value, spans] : log.spans) {
    for (const auto& [shard_index, span_index] : spans) shards_[shard_index].spans[span_index].read_to_end = true;
    for (const auto& [shard_index, span_index] : spans) {
      ShardReplay& shard = shards_[shard_index];
      // Delivers the buffered records up to and including the first incomplete span.
      while (shard.current < shard.spans.size()) {
        Span& span = shard.spans[shard.current];
        for (WaitingRecord& record : std::exchange(span.waiting, {}))
          ZEF_TRY(hand_over(shard.owned.shard, record.position, record.body));
        if (!span.read_to_end) break;
        ++shard.current;
      }
    }
  }
  return {};
}

bool holds_seal(const WorkerId& worker, Slot slot, ByteView bytes) {
  const auto decoded = decode_slot_of(worker, slot, bytes);
  return decoded && std::holds_alternative<Seal>(*decoded);
}

// If the head names this slot as the SEAL, a damaged SEAL is accepted, because it still fences, and a lost one is
// written again. A segment in this slot is an error, because it may hold a zombie's vote.
Task<Result<void>> check_seal(store::ObjectStore& store, const WorkerHead& head, Slot slot) {
  const std::string key = slot_key(head.worker, slot);
  const bool vouched = head.state == decltype(head.state)(Sealed{slot}) && !mutant("lost_seal_stays");
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, key));
    if (got) {
      const auto decoded = decode_slot_of(head.worker, slot, got->bytes);
      if (decoded && std::holds_alternative<Segment>(*decoded))
        co_return corrupt_object(key, "the SEAL that ends this WAL is missing");
      if (!vouched || got->bytes.size() != encode_seal({}).size()) ZEF_CO_TRY(decoded);
      co_return Result<void>{};
    }
    if (!vouched) co_return corrupt_object(key, fmt::format("missing; the WAL extends to slot {}", slot));
    log::warning("ledger", "{}: the store has lost this SEAL, which is being written again", key);
    ZEF_CO_TRY(co_await create_object(store, key, store::content(encode_seal({head.worker, {}, slot}))));
  }
}

// A damaged slot blocks the shards that need it. Reading continues with the next range that starts after it.
Task<Result<void>> Replay::read_log(Executor& executor, store::ObjectStore& store, const LogReplay& log) {
  ZEF_CO_TRY_ASSIGN(const auto& read, co_await allowing_damage(read_head_patiently(&executor, store, log.worker)));
  const WorkerHead head = read ? read->value : substitute_head(log.worker);
  for (const auto& [owned, span] : spans_in(log)) {
    const auto first = first_needed_slot(*owned, span->line, head);
    if (!first) ZEF_CO_TRY(block(blocked_, owned->shard, first.error()));
    ZEF_CHECK(!first || *first == std::max(span->line.from, head.trim));  // A3: exactly the trimmed slots are skipped
    if (first && std::exchange(span->line.from, *first) != *first) span->first_record = 0;
  }
  for (Slot unread = 0;;) {
    std::optional<Slot> start;
    for (const auto& [owned, span] : spans_in(log))
      if (span->line.from >= unread) start = std::min(start.value_or(slot_max), span->line.from);
    if (!start || *start > log.to) co_return Result<void>{};
    Slot slot = *start;
    const auto done = co_await read_slots(executor, store, log, head, slot);
    if (done || blocked_ == nullptr || !is_damage(done.error())) co_return done;
    for (const auto& [owned, span] : spans_in(log))
      if (span->line.from <= slot && (slot < *span->line.to || span->ends_with_seal_at(slot)))
        ZEF_CO_TRY(block(blocked_, owned->shard, done.error()));
    if (slot == log.to) co_return Result<void>{};
    unread = slot + 1;
  }
}

// Reads from `slot` to the end. After an error, `slot` is the one that failed.
Task<Result<void>> Replay::read_slots(Executor& executor, store::ObjectStore& store, const LogReplay& log,
                                      const WorkerHead& head, Slot& slot) {
  const bool prefetches_seal = log.to < slot_max;
  ReadAhead slots(
      executor, store, [worker = log.worker](Slot one) { return slot_key(worker, one); }, slot,
      prefetches_seal ? log.to + 1 : log.to, segments_in_flight);
  std::optional<crypto::Hash> previous;
  if (slot == 0) previous.emplace();
  std::optional<RecordNumber> next_record;
  if (slot == 0) next_record = 0;
  const std::string if_missing = fmt::format("missing; the WAL extends to slot {}", log.to);
  for (; slot < log.to; ++slot) {
    const std::string key = slot_key(log.worker, slot);
    ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await next_existing(executor, store, slots, key, if_missing));
    ZEF_CO_TRY_ASSIGN(auto& decoded, decode_slot_of(log.worker, slot, bytes));
    if (std::holds_alternative<Seal>(decoded))
      co_return corrupt_object(key, fmt::format("unexpected SEAL inside the WAL, which extends to slot {}", log.to));
    Segment& segment = std::get<Segment>(decoded);
    if (previous && segment.header.previous != *previous)
      co_return corrupt_object(key, "does not follow the previous segment (hash mismatch)");
    if (next_record && segment.header.first_record != *next_record)
      co_return corrupt_object(
          key, fmt::format("starts with record {} instead of {}", segment.header.first_record, *next_record));
    previous = segment_hash(bytes);
    next_record = segment.header.first_record + segment.header.record_count;
    ZEF_CO_TRY(take_segment(log, std::move(segment)));
  }
  if (!needs_seal(log)) co_return Result<void>{};
  if (prefetches_seal) {
    const auto last = co_await slots.next();
    if (last && *last && holds_seal(log.worker, slot, (*last)->bytes)) co_return Result<void>{};
  }
  co_return co_await patiently(&executor, [&] { return check_seal(store, head, slot); });
}

Task<Result<std::uint64_t>> Replay::run(Executor& executor, store::ObjectStore& store) {
  for (const LogReplay& log : logs_) {
    ZEF_CO_TRY(co_await read_log(executor, store, log));
    ZEF_CO_TRY(end_log(log));
  }
  for (const ShardReplay& shard : shards_) ZEF_CHECK(shard.current == shard.spans.size());  // no record is left
  co_return count_;
}

}  // namespace

// A range starts below `trim` only if it was created after the collector had read the map. Its worker was beyond those
// slots by then. Before format 5 there are no revisions, and only a checkpoint shows that a range is older.
Result<Slot> first_needed_slot(const OwnedShard& owned, const LineageEntry& range, const WorkerHead& head) {
  ZEF_CHECK(head.worker == range.worker);  // A3: another WAL's `trim` justifies no skipping
  if (range.from >= head.trim) return range.from;
  const std::uint64_t collected_at = head.trim_revisions[group_of(owned.shard)];
  const bool cut = owned.entry.checkpoint && owned.entry.checkpoint->epoch == range.epoch;
  if ((collected_at == 0 ? !cut : range.revision > collected_at) || mutant("replay_skips_trimmed")) return head.trim;
  return stale_object(group_key(group_of(owned.shard)),
                      fmt::format("shard {} needs {}, which a later checkpoint has replaced", owned.shard.value(),
                                  slot_key(range.worker, range.from)));
}

Task<Result<std::uint64_t>> replay_lineage(Executor& executor, store::ObjectStore& store,
                                           std::vector<OwnedShard> shards, ReplayRecord replay, ReplayOptions options) {
  Replay run(std::move(shards), std::move(replay), options);
  co_return co_await run.run(executor, store);
}

}  // namespace zef::ledger
