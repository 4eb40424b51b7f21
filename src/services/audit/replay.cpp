#include "audit/replay.h"

#include "audit/book_set_reader.h"

namespace zef::audit {

using namespace protocol;

namespace {

// Makes this the replay's last head.
Task<Result<void>> enter_head(Reading& reading, const books::Head& head) {
  ReplayState& replay = reading.source.replay;
  const Outline before = replay.outline;
  ZEF_CO_TRY_ASSIGN(auto& changed, co_await replay.outline.move_to(reading.certified, head));
  for (std::size_t group = 0; group < ledger::group_count; ++group)
    if (before.groups[group].catalog != head.catalogs[group]) replay.groups[group].reset();
  replay.last = {.number = head.number,
                 .changed = std::move(changed),
                 .read_at = unix_seconds(reading.work.executor),
                 .counts = replay.last.counts};
  if (replay.first == 0) replay.first = head.number;
  reading.bytes_expected += replay.outline.bytes() - std::min(replay.outline.bytes(), before.bytes());
  co_return Result<void>();
}

Task<Result<std::optional<BookSetCounts>>> read_group(const Reading& reading, const books::Head& head,
                                                      std::size_t group) {
  if (const auto& only = reading.work.only; only && ledger::group_of(only->shard) != group) co_return BookSetCounts();
  ZEF_CO_TRY_ASSIGN(auto& catalog, co_await read_catalog(reading.certified, head, group));
  co_return co_await read_book_sets(reading, std::move(catalog));
}

// What a file that could not be used means: nothing, a fault, or an error.
Result<void> excuse_or_blame(const Reading& reading, const Error& error, bool is_newest) {
  ZEF_TRY(reading.work.file.status());
  if (!is_newest && is_absence(error)) return {};
  if (!is_damage(error)) return std::unexpected(error);
  reading.damage.add(fault_of(error));
  return {};
}

Task<Result<void>> read_head(Reading& reading, books::Head head, bool is_newest) {
  ReplayState& replay = reading.source.replay;
  if (head.number != replay.last.number)
    if (const auto entered = co_await enter_head(reading, head); !entered)
      co_return excuse_or_blame(reading, entered.error(), is_newest);
  Result<void> outcome;
  // Requests in later groups may earn the share that an earlier group lacked.
  for (std::uint64_t earned = UINT64_MAX; std::exchange(earned, replay.share.earned) != replay.share.earned;) {
    reading.exceeds_share = false;
    for (std::size_t group = 0; group < ledger::group_count && outcome; ++group) {
      if (replay.groups[group]) continue;
      const std::uint64_t damage = reading.damage.count;
      const auto read = co_await read_group(reading, head, group);
      if (!read) outcome = excuse_or_blame(reading, read.error(), is_newest);
      replay.groups[group] = read.value_or(std::nullopt);
      reading.exceeds_share |= read && !*read && reading.damage.count == damage;
    }
    if (!reading.exceeds_share || !outcome || reading.has_faults()) break;
  }
  replay.last.coverage = {};
  for (const std::optional<BookSetCounts>& group : replay.groups)
    replay.last.coverage.add(group.value_or(BookSetCounts()));
  replay.last.whole =
      std::ranges::all_of(replay.groups, &std::optional<BookSetCounts>::has_value) && !reading.has_faults();
  reading.work.heads.put(key_of(replay.id, head.number), replay.last);
  co_return outcome;
}

std::optional<HeadRecord> record_before(Workspace& work, const ReplayState& replay, std::uint64_t number) {
  auto row = work.heads.at_most(key_of(replay.id, number - 1));
  if (!row || KeyReader(row->key).number() != replay.id) return std::nullopt;
  return std::move(row->value);
}

}  // namespace

AuditFault fault_of(const Error& damage) {
  AuditFault fault{.file = damage.object, .rule = "head", .what = damage.message, .is_signed = false};
  for (const std::string rule : {"catalog", "book", "table"})
    if (fault.file.contains("/" + rule + "s/")) fault.rule = rule;
  return fault;
}

Task<Result<void>> replay_heads(Reading& reading, HeadChain& chain, std::uint64_t from) {
  const std::uint64_t newest = reading.source.chain.newest.number;
  reading.bytes_before = reading.certified.bytes() + reading.states.bytes();
  for (std::uint64_t number = from; number <= newest && !reading.has_faults(); ++number) {
    auto head = co_await read_linked_head(reading.certified, reading.work.network, chain.at(number), from, newest);
    if (head)
      ZEF_CO_TRY(co_await read_head(reading, std::move(head->head), number == newest));
    else
      ZEF_CO_TRY(excuse_or_blame(reading, head.error(), number == newest));
  }
  co_return Result<void>();
}

std::optional<ProvenHead> find_proven_head(Workspace& work, ReplayState& replay, std::uint64_t unproven) {
  Age age;
  std::uint64_t later_records = 0;
  std::optional<std::uint64_t> next_read_at;
  for (auto record = record_before(work, replay, replay.last.number + 1); record && age.rounds() <= 2 * replay_age_max;
       record = record_before(work, replay, record->number)) {
    const Statistics statistics = statistics_of(work, *record);
    const bool is_complete =
        record->whole && statistics.unpublished + statistics.without_row + statistics.oversized == 0;
    if (is_complete && record->number < unproven) {
      replay.proven = record->number;
      work.heads.erase(key_of(replay.id, 0U), key_of(replay.id, replay.proven - 1));
      const std::uint64_t unread = replay.last.number - replay.proven - later_records;
      return ProvenHead{std::move(*record), age.rounds() + unread, next_read_at};
    }
    age.add(record->changed);
    ++later_records;
    next_read_at = record->read_at;
  }
  return std::nullopt;
}

Statistics statistics_of(const Workspace& work, const HeadRecord& head) {
  const std::uint64_t genesis_rows =
      work.only ? work.accounts.is_genesis(work.only->account) : work.genesis.accounts.size();
  return {.head = head.number,
          .accounts = head.counts.accounts,
          .requests = head.counts.requests,
          .certificates = head.counts.certificates,
          .credits = head.counts.credits,
          .states = head.coverage.rows,
          .unpublished = (work.only ? 1 : shard_count) - head.coverage.shards,
          .without_row = genesis_rows - head.coverage.genesis_rows,
          .evidence = head.coverage.evidence,
          .oversized = head.coverage.oversized_rows};
}

}  // namespace zef::audit
