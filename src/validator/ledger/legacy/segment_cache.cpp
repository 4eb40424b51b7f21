#include "ledger/legacy/segment_cache.h"

#include <fmt/core.h>

#include <memory>
#include <utility>

#include "ledger/legacy/archive.h"
#include "ledger/objects.h"

namespace zef::ledger {
namespace {

std::size_t cost_of(const Segment& segment) {
  std::size_t bytes = sizeof(Segment);
  for (const LogRecord& record : segment.records) bytes += sizeof(LogRecord) + record.body.capacity();
  return bytes;
}

}  // namespace

SegmentCache::SegmentCache(store::ObjectStore& store, std::size_t bytes_max)
    : store_(store), segments_(bytes_max, &cost_of, [this](Key key) { return read(key.first, key.second); }) {}

// Reads a trimmed slot from its archive, and caches the neighbouring slots too.
Task<SegmentCache::Segments::Shared> SegmentCache::read_archived(WorkerId worker, Slot slot) {
  ZEF_CO_TRY_ASSIGN(auto& archived, co_await read_archive(store_, worker, slot / archive_slots));
  Segments::Shared result = fail(ErrorKind::not_found, slot_key(worker, slot) + ": no such segment");
  for (auto& [neighbour, segment] : archived) {
    auto shared = std::make_shared<const Segment>(std::move(segment));
    if (neighbour == slot) {
      result = std::move(shared);
    } else {
      segments_.insert({worker, neighbour}, std::move(shared));
    }
  }
  co_return result;
}

Task<SegmentCache::Segments::Shared> SegmentCache::read(WorkerId worker, Slot slot) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store_, slot_key(worker, slot)));
  if (!got) co_return co_await read_archived(worker, slot);
  ZEF_CO_TRY_ASSIGN(auto& decoded, decode_slot_of(worker, slot, got->bytes));
  auto* segment = std::get_if<Segment>(&decoded);
  if (segment == nullptr)
    co_return fail(ErrorKind::not_found, slot_key(worker, slot) + ": contains a SEAL instead of a segment");
  co_return std::make_shared<const Segment>(std::move(*segment));
}

Task<Result<Bytes>> SegmentCache::record_body(ReadPosition position) {
  ZEF_CO_TRY_ASSIGN(const auto& segment, co_await segments_.get({position.worker, position.slot}));
  const auto& records = segment->records;
  if (position.index >= records.size())
    co_return fail(ErrorKind::not_found,
                   fmt::format("{} has {} records, so index {} is out of range",
                               slot_key(position.worker, position.slot), records.size(), position.index));
  co_return records[position.index].body;
}

}  // namespace zef::ledger
