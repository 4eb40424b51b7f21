#include "worker/upkeep/legacy/converter.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/log.h"
#include "shard/received.h"
#include "store/errors.h"
#include "worker/state/slices.h"

namespace zef::worker {
namespace {

using namespace protocol;

constexpr std::size_t archives_at_a_time = 16;

using ArchiveName = std::pair<std::uint32_t, std::uint64_t>;  // log and block
ArchiveName archive_of(const History::Position& position) {
  return {position.log, position.slot / ledger::archive_slots};
}

}  // namespace

Task<> Converter::run() {
  for (;;) {
    for (std::size_t group = 0; group < ledger::group_count; ++group) {
      if (!has_work(group)) continue;  // without a pause, so that short activations reach the last group
      if (const auto done = co_await convert(group); !done && !store::is_store_outage(done.error()))
        log::warning("worker", "cannot convert the history of group {} to books, will retry: {}", group,
                     done.error().message);
      co_await sleep_for(parts_.executor, options_.pause);
    }
    co_await sleep_for(parts_.executor, options_.pause);
  }
}

bool Converter::has_work(std::size_t group) const {
  if (!parts_.books.writes_books()) return false;
  for (std::size_t i = 0; i < ledger::group_size; ++i) {
    const ServedShard* owned = parts_.shards.find(ledger::shard_in(group, i));
    if (owned != nullptr && !owned->history.empty()) return true;
  }
  return false;
}

Task<Result<void>> Converter::convert(std::size_t group) {
  // Records from before the store had books may still be on their way into the histories.
  ZEF_CO_TRY(co_await parts_.checkpoints.note_all());
  Shards shards;
  for (std::size_t i = 0; i < ledger::group_size; ++i) {
    const ShardId id = ledger::shard_in(group, i);
    ZEF_CO_TRY(co_await parts_.books.find_list(id));
    const ServedShard* owned = parts_.shards.find(id);
    if (owned == nullptr || owned->history.empty()) continue;
    shards[id] = {.epoch = owned->epoch, .all = owned->history.counts()};
    for (const auto& [uid, counts] : shards[id].all) shards[id].done[uid] = {};
  }
  if (shards.empty()) co_return Result<void>{};
  {
    ZEF_CO_TRY_ASSIGN([[maybe_unused]] const auto& held, co_await parts_.checkpoints.hold_saves(group));
    for (const auto& [id, shard] : shards)  // left by an unfinished conversion
      if (ServedShard* owned = parts_.shards.find(id, shard.epoch))
        std::erase_if(owned->books, Bookkeeper::is_converted);
  }
  for (std::size_t bytes = 0;;) {
    ZEF_CO_TRY_ASSIGN(const auto& read, co_await read_some(shards));
    bytes += read;
    if (read > 0 && bytes < options_.book_bytes) continue;
    ZEF_CO_TRY(co_await write_book(group, shards));
    bytes = 0;
    if (read == 0) break;
  }
  ZEF_CO_TRY_ASSIGN([[maybe_unused]] const auto& held, co_await parts_.checkpoints.hold_saves(group));
  // Switch to the books without suspending. The next checkpoint omits the index.
  for (const auto& [id, shard] : shards) {
    ServedShard* owned = parts_.shards.find(id, shard.epoch);
    if (owned == nullptr || owned->history.counts() != shard.done) continue;
    owned->history = {};
    parts_.checkpoints.save_whole(id);
    ++converted_;
  }
  co_return Result<void>{};
}

Task<Result<std::size_t>> Converter::read_some(Shards& shards) {
  // The oldest archives that hold the next entry of any account.
  std::set<ArchiveName> archives;
  for (auto& [id, shard] : shards) {
    const ServedShard* owned = parts_.shards.find(id, shard.epoch);
    if (owned == nullptr) continue;
    for (const auto& [uid, counts] : shard.all) {
      const History::Counts done = shard.done.at(uid);
      if (done.executed < counts.executed)
        archives.insert(archive_of(owned->history.executed_entry(uid, done.executed).place));
      if (done.received < counts.received)
        archives.insert(archive_of(owned->history.received_entry(uid, done.received)));
      while (archives.size() > archives_at_a_time) archives.erase(std::prev(archives.end()));
    }
    co_await sleep_for(parts_.executor, Duration::zero());  // a shard may have many accounts
  }
  std::size_t bytes = 0;
  std::size_t turn_end = work_per_iteration;
  for (auto& [id, shard] : shards) {
    for (const auto& [uid, counts] : shard.all) {
      History::Counts& done = shard.done.at(uid);
      const ServedShard* owned = nullptr;
      while ((owned = parts_.shards.find(id, shard.epoch)) != nullptr) {  // it may leave while something is read
        const auto* executed =
            done.executed < counts.executed ? &owned->history.executed_entry(uid, done.executed) : nullptr;
        std::optional<SequenceNumber> executed_from;
        if (executed != nullptr && archives.contains(archive_of(executed->place))) executed_from = executed->first;
        if (!executed_from && done.received == counts.received) break;
        const History::Position position =
            executed_from ? executed->place : owned->history.received_entry(uid, done.received);
        if (!archives.contains(archive_of(position))) break;
        const books::AccountSegment fresh{.account = uid, .received_from = done.received};
        books::AccountSegment& segment = shard.segments.try_emplace(uid, fresh).first->second;
        ZEF_CO_TRY_ASSIGN(const auto& read,
                          co_await read_entry(segment, owned->history.where(position), position.effect, executed_from));
        ++(executed_from ? done.executed : done.received);
        ZEF_CHECK(done.executed <= counts.executed && done.received <= counts.received);
        bytes += read;
        if (bytes < turn_end) continue;
        turn_end = bytes + work_per_iteration;
        co_await next_iteration(parts_.executor);
      }
      if (owned == nullptr) break;
    }
  }
  co_return bytes;
}

Task<Result<std::size_t>> Converter::read_entry(books::AccountSegment& segment, ledger::ReadPosition position,
                                                std::uint32_t effect, std::optional<SequenceNumber> executed_from) {
  ZEF_CO_TRY_ASSIGN(const auto& body, co_await parts_.segments.record_body(position));
  const auto record = codec::decode<shard::Record>(body);
  const auto* executed = record ? std::get_if<shard::Executed>(&*record) : nullptr;
  const auto* received = record ? std::get_if<shard::EffectsReceived>(&*record) : nullptr;
  const auto wrong = [] { return fail(ErrorKind::corrupt, "a WAL record does not match the history index"); };
  if (executed_from) {
    if (executed == nullptr) co_return wrong();
    if (segment.executed.empty()) segment.executed_from = *executed_from;
    books::add(segment.executed, books::certified_of(*executed->proof, *executed_from));
    co_return body.size();
  }
  if (received == nullptr || effect >= received->effects.size()) co_return wrong();
  auto entry = shard::received_entry(received->effects[effect]);
  if (!entry) co_return wrong();
  segment.received.push_back(std::move(entry->credit));
  constexpr std::size_t credit_bytes = 40;  // many share a record
  co_return credit_bytes;
}

Task<Result<void>> Converter::write_book(std::size_t group, Shards& shards) {
  std::vector<books::AccountSegment> segments;
  for (auto& [id, shard] : shards) {
    for (auto& [uid, segment] : shard.segments) segments.push_back(std::move(segment));
    shard.segments.clear();
  }
  // A checkpoint with a higher number that does not list the book would give it up for garbage.
  ZEF_CO_TRY_ASSIGN([[maybe_unused]] const auto& held, co_await parts_.checkpoints.hold_saves(group));
  ZEF_CO_TRY_ASSIGN(const auto& book, co_await parts_.books.write_converted(group, std::move(segments),
                                                                            parts_.checkpoints.next_number()));
  if (!book) co_return Result<void>{};
  bool listed = false;
  for (const auto& [id, shard] : shards) {
    ServedShard* owned = parts_.shards.find(id, shard.epoch);
    if (owned == nullptr) continue;
    const auto rest = std::ranges::find_if_not(owned->books, Bookkeeper::is_converted);
    owned->books.insert(rest, *book);
    if (!std::exchange(listed, true)) parts_.checkpoints.save_whole(id);  // so that there is a next one soon
  }
  co_return Result<void>{};
}

}  // namespace zef::worker
