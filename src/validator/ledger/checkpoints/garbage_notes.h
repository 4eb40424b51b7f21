// The object `garbage`: which garbage short-lived workers have seen, and when, so that a grace period can span several
// activations (docs/internals/storage.md#the-single-process). It is only a hint. A missing or damaged object counts as empty, and a
// wrong clock only shortens or lengthens the grace period.
//
// Format: BCS(GarbageNotes), replaced by compare-and-set. Thread rule: that of the store.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "ledger/objects/ids.h"
#include "store/object_store.h"

namespace zef::ledger {

// Times are milliseconds since 1970.
struct GarbageNotes {
  static constexpr std::size_t sightings_max = 100'000;  // of each kind; a later pass notes the others
  struct Slots {
    WorkerId worker;
    Slot end = 0;  // all slots below were garbage
    std::uint64_t seen_ms = 0;
    friend bool operator==(const Slots&, const Slots&) = default;
    static constexpr auto fields = codec::fields<&Slots::worker, &Slots::end, &Slots::seen_ms>;
  };
  struct Object {
    std::string key;
    std::uint64_t seen_ms = 0;
    friend bool operator==(const Object&, const Object&) = default;
    static constexpr auto fields = codec::fields<&Object::key, &Object::seen_ms>;
  };
  std::uint32_t version = 1;
  FixedBytes<struct NotesNonceTag, 16> nonce;  // of the last write
  std::uint64_t last_pass_ms = 0;              // 0: never
  std::vector<Slots> slots;
  std::vector<Object> objects;
  std::vector<WorkerId> finished;  // sealed WALs of which only the SEAL is left
  friend bool operator==(const GarbageNotes&, const GarbageNotes&) = default;
  static constexpr auto fields =
      codec::fields<&GarbageNotes::version, &GarbageNotes::nonce, &GarbageNotes::last_pass_ms, &GarbageNotes::slots,
                    &GarbageNotes::objects, &GarbageNotes::finished>;
};

// Empty notes if the bytes are damaged or of another version.
[[nodiscard]] GarbageNotes decode_garbage_notes(ByteView bytes);
struct StoredNotes {
  GarbageNotes notes;
  std::optional<store::Tag> tag;  // empty if the object does not exist
};
Task<Result<StoredNotes>> read_garbage_notes(store::ObjectStore& store);
// Writes nothing if another pass has replaced the version `tag`.
Task<Result<void>> write_garbage_notes(store::ObjectStore& store, Rng& rng, GarbageNotes notes,
                                       std::optional<store::Tag> tag);
// Also true if the last pass lies in the future: one of the two clocks was wrong.
[[nodiscard]] bool is_pass_due(const GarbageNotes& notes, WallTime now, Duration since_last);

// The sightings of one pass. Only those of earlier passes make anything old enough, because this pass's map may be
// outdated (G1).
class GarbageCandidates {
 public:
  // The clock must outlive this object.
  GarbageCandidates(const GarbageNotes& earlier, const Clock& clock, Duration grace);

  // The slots below `end` are garbage now. Returns the slot below which they were garbage a grace period ago.
  [[nodiscard]] Slot see_slots(const WorkerId& worker, Slot end);
  // The object is garbage now. Returns whether it was a grace period ago.
  [[nodiscard]] bool see_object(const std::string& key);
  // The notes for the next pass: the garbage that this pass has seen, but not found old enough.
  [[nodiscard]] GarbageNotes notes(const std::set<WorkerId>& finished) const;

 private:
  [[nodiscard]] bool is_old(std::uint64_t seen_ms) const;

  const Clock& clock_;
  std::uint64_t grace_ms_;
  std::map<WorkerId, GarbageNotes::Slots> earlier_slots_;
  std::map<std::string, std::uint64_t> earlier_objects_;
  GarbageNotes next_;
};

}  // namespace zef::ledger
