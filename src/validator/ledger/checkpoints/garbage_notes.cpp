#include "ledger/checkpoints/garbage_notes.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

constexpr const char* garbage_notes_key = "garbage";

std::uint64_t whole_ms(Duration time) {
  return static_cast<std::uint64_t>(std::max<Duration::rep>(time / std::chrono::milliseconds(1), 0));
}
std::uint64_t whole_ms(WallTime time) { return whole_ms(time.time_since_epoch()); }

}  // namespace

GarbageNotes decode_garbage_notes(ByteView bytes) {
  auto decoded = codec::decode<GarbageNotes>(bytes);
  if (decoded && decoded->version == GarbageNotes{}.version) return std::move(*decoded);
  log::warning("ledger", "the object '{}' is damaged or of a later release: grace periods start again",
               garbage_notes_key);
  return {};
}

Task<Result<StoredNotes>> read_garbage_notes(store::ObjectStore& store) {
  auto got = co_await get_object(store, garbage_notes_key);
  if (!got && got.error().kind == ErrorKind::corrupt) {  // the store gives no tag to replace it by
    (void)co_await store.del(garbage_notes_key);
    co_return StoredNotes{};
  }
  if (!got) co_return std::unexpected(std::move(got.error()));
  if (!*got) co_return StoredNotes{};
  co_return StoredNotes{decode_garbage_notes((*got)->bytes), std::move((*got)->tag)};
}

Task<Result<void>> write_garbage_notes(store::ObjectStore& store, Rng& rng, GarbageNotes notes,
                                       std::optional<store::Tag> tag) {
  notes.nonce = random_id<decltype(notes.nonce)>(rng);
  ZEF_CO_TRY(co_await write_object(store, garbage_notes_key, encode_object(notes), tag));
  co_return Result<void>{};
}

bool is_pass_due(const GarbageNotes& notes, WallTime now, Duration since_last) {
  const std::uint64_t now_ms = whole_ms(now);
  return notes.last_pass_ms == 0 || notes.last_pass_ms > now_ms || now_ms - notes.last_pass_ms >= whole_ms(since_last);
}

GarbageCandidates::GarbageCandidates(const GarbageNotes& earlier, const Clock& clock, Duration grace)
    : clock_(clock), grace_ms_(whole_ms(grace)) {
  for (const GarbageNotes::Slots& slots : earlier.slots) earlier_slots_.emplace(slots.worker, slots);
  for (const GarbageNotes::Object& object : earlier.objects) earlier_objects_.emplace(object.key, object.seen_ms);
}

bool GarbageCandidates::is_old(std::uint64_t seen_ms) const {
  const std::uint64_t now_ms = whole_ms(clock_.wall_now());
  return seen_ms <= now_ms && now_ms - seen_ms >= grace_ms_;
}

// A sighting in the future is moved to the present, or it would never become old.
Slot GarbageCandidates::see_slots(const WorkerId& worker, Slot end) {
  GarbageNotes::Slots seen{worker, end, whole_ms(clock_.wall_now())};
  Slot old = 0;
  if (const auto found = earlier_slots_.find(worker); found != earlier_slots_.end()) {
    if (is_old(found->second.seen_ms))
      old = std::min(found->second.end, end);
    else if (found->second.end > 0)
      seen = {worker, std::min(found->second.end, end), std::min(found->second.seen_ms, seen.seen_ms)};
  }
  if (next_.slots.size() < GarbageNotes::sightings_max) next_.slots.push_back(seen);
  return old;
}

bool GarbageCandidates::see_object(const std::string& key) {
  if (mutant("sighting_of_same_pass")) return true;
  std::uint64_t seen_ms = whole_ms(clock_.wall_now());
  if (const auto found = earlier_objects_.find(key); found != earlier_objects_.end()) {
    if (is_old(found->second)) return true;
    seen_ms = std::min(seen_ms, found->second);
  }
  if (next_.objects.size() < GarbageNotes::sightings_max) next_.objects.push_back({key, seen_ms});
  return false;
}

GarbageNotes GarbageCandidates::notes(const std::set<WorkerId>& finished) const {
  GarbageNotes notes = next_;
  notes.last_pass_ms = whole_ms(clock_.wall_now());
  std::erase_if(notes.slots, [&](const GarbageNotes::Slots& slots) { return finished.contains(slots.worker); });
  notes.finished.assign(finished.begin(), finished.end());
  return notes;
}

}  // namespace zef::ledger
