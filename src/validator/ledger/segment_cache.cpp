#include <fmt/core.h>

#include <memory>
#include <utility>

#include "ledger/archive.h"
#include "ledger/objects.h"
#include "ledger/shared_reads.h"
#include "ledger/takeover.h"

namespace zef::ledger {
namespace {

using SegmentKey = std::pair<WorkerId, Slot>;
using Segments = SharedReads<SegmentKey, Segment>;

std::size_t cost_of(const Segment& segment) {
  std::size_t bytes = sizeof(Segment);
  for (const LogRecord& record : segment.records) bytes += sizeof(LogRecord) + record.body.capacity();
  return bytes;
}

}  // namespace

struct SegmentCache::State {
  State(store::ObjectStore& store_in, std::size_t bytes_max)
      : store(store_in), segments(bytes_max, &cost_of, [this](SegmentKey key) { return read(*this, key); }) {}

  static Task<Segments::Shared> read(State& state, SegmentKey key);
  static Task<Segments::Shared> read_archived(State& state, SegmentKey key);

  store::ObjectStore& store;
  Segments segments;
};

// The slot was deleted: what is still asked for stands in an archive, with that of its neighbours.
Task<Segments::Shared> SegmentCache::State::read_archived(State& state, SegmentKey key) {
  const auto [worker, slot] = key;
  ZEF_CO_TRY_ASSIGN(auto& archived, co_await read_archive(state.store, worker, slot / archive_slots));
  Segments::Shared result = fail(ErrorKind::not_found, slot_key(worker, slot) + ": there is no such segment");
  for (auto& [neighbour, segment] : archived) {
    auto shared = std::make_shared<const Segment>(std::move(segment));
    if (neighbour == slot) {
      result = std::move(shared);
    } else {
      state.segments.insert({worker, neighbour}, std::move(shared));
    }
  }
  co_return result;
}

Task<Segments::Shared> SegmentCache::State::read(State& state, SegmentKey key) {
  const auto [worker, slot] = key;
  auto got = co_await state.store.get(slot_key(worker, slot));
  if (!got) co_return store_error(slot_key(worker, slot), std::move(got.error()));
  if (!*got) co_return co_await read_archived(state, key);
  ZEF_CO_TRY_ASSIGN(auto& decoded, decode_slot_of(worker, slot, (*got)->bytes));
  auto* segment = std::get_if<Segment>(&decoded);
  if (segment == nullptr) co_return fail(ErrorKind::not_found, slot_key(worker, slot) + ": a SEAL, no segment");
  co_return std::make_shared<const Segment>(std::move(*segment));
}

SegmentCache::SegmentCache(store::ObjectStore& store, std::size_t bytes_max)
    : state_(std::make_unique<State>(store, bytes_max)) {}
SegmentCache::~SegmentCache() = default;

std::size_t SegmentCache::take_fetched_bytes() { return state_->segments.take_read_bytes(); }

Task<Result<Bytes>> SegmentCache::record_body(ReadPlace place) {
  ZEF_CO_TRY_ASSIGN(const auto& segment, co_await state_->segments.get({place.worker, place.slot}));
  const auto& records = segment->records;
  if (place.index >= records.size())
    co_return fail(ErrorKind::not_found, fmt::format("{} has {} records, none with index {}",
                                                     slot_key(place.worker, place.slot), records.size(), place.index));
  co_return records[place.index].body;
}

}  // namespace zef::ledger
