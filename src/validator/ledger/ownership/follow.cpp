#include "ledger/ownership/follow.h"

#include <fmt/core.h>

#include <utility>

#include "base/concurrent.h"
#include "base/mutant.h"
#include "ledger/anchor/anchor.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/read_ahead.h"
#include "ledger/wal/segment.h"
#include "shard/records.h"

namespace zef::ledger {
namespace {

constexpr std::size_t followed_segments_in_flight = 32;         // most are small, and a move waits for them
constexpr std::size_t hand_over_size = 1 + crypto::Hash::size;  // BCS: the variant index and the digest

}  // namespace

bool ends_epoch(ByteView body) {
  if (body.size() != hand_over_size) return false;  // spares decoding nearly every record
  const auto record = codec::decode<shard::Record>(body);
  return record && shard::is_hand_over(*record);
}

LogFollower::LogFollower(Executor& executor, store::ObjectStore& store, WorkerId worker, Slot from, Shards shards,
                         ReplayRecord deliver)
    : executor_(executor),
      store_(store),
      worker_(worker),
      shards_(std::move(shards)),
      deliver_(std::move(deliver)),
      next_(from) {}

Task<Result<void>> LogFollower::read(std::optional<Slot> end) {
  // A follower of unused ranges starts at slot_max, and has no slot to read.
  const Slot limit = end.value_or(slot_max);
  if (next_ >= limit) co_return Result<void>{};
  ReadAhead slots(
      executor_, store_, [worker = worker_](Slot slot) { return slot_key(worker, slot); }, next_, limit,
      followed_segments_in_flight);
  RetryBudget retries(&executor_);
  while (next_ < limit) {
    const std::string key = slot_key(worker_, next_);
    auto got = co_await slots.next();
    // Every slot below `end` exists, so a missing one is a transient error.
    while (!got || (end && !*got)) {
      Error error{ErrorKind::unavailable, key + ": not visible in the store yet"};
      if (!got) error = store_error(key, std::move(got.error())).error();
      ZEF_CO_TRY(co_await retries.retry(std::move(error)));
      got = co_await store_.get(key);
    }
    if (!*got) co_return Result<void>{};
    ZEF_CO_TRY(take(next_, (*got)->bytes));
    ++next_;
  }
  co_return Result<void>{};
}

Task<Result<void>> LogFollower::read_to(Slot end) {
  const auto read_anchor = [this] { return read_watermark(store_, worker_, &executor_); };
  Concurrent<Result<StoredWatermark>> watermark(executor_, patiently(&executor_, read_anchor));
  ZEF_CO_TRY(co_await read(end));
  ZEF_CO_TRY_ASSIGN(const auto& anchored, co_await watermark.result());
  const std::optional<WalPrefix> prefix = anchored.value.prefix;
  // A watermark inside the store may lag, and would be reverted too.
  if (!prefix || prefix->slots < next_ || mutant("followed_wal_not_compared")) co_return Result<void>{};
  ZEF_CO_TRY(co_await read(prefix->slots));
  co_return previous_ == prefix->hash ? Result<void>{} : foreign_slot(worker_, prefix->slots - 1);
}

Result<void> LogFollower::take(Slot slot, ByteView bytes) {
  ZEF_TRY_ASSIGN(auto& decoded, decode_slot_of(worker_, slot, bytes));
  const std::string key = slot_key(worker_, slot);
  if (std::holds_alternative<Seal>(decoded)) return fail(ErrorKind::fenced, key + ": the WAL was sealed");
  const Segment& segment = std::get<Segment>(decoded);
  if (previous_ && segment.header.previous != *previous_)
    return corrupt_object(key, "does not follow the previous segment (hash mismatch)");
  previous_ = segment_hash(bytes);
  for (std::size_t i = 0; i < segment.records.size(); ++i) {
    const LogRecord& record = segment.records[i];
    const auto found = shards_.find(record.shard);
    if (found == shards_.end()) continue;
    if (found->second.epoch != record.shard_epoch && !mutant("replay_any_epoch")) continue;
    const LogPosition& first = found->second.from;
    if (slot < first.slot || (slot == first.slot && i < first.record)) continue;
    const ReadPosition position{worker_, slot, static_cast<std::uint32_t>(i)};
    if (auto done = deliver_(record.shard, position, record.body); !done)
      return with_context(fmt::format("{}, record {}", key, i), std::move(done.error()));
  }
  return {};
}

}  // namespace zef::ledger
