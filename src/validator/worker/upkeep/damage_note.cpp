#include "worker/upkeep/damage_note.h"

#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"

namespace zef::worker {
namespace {

constexpr const char* damage_note_key = "damaged";

using DamageList = std::vector<DamagedObjects::value_type>;

DamagedObjects objects_in_note(const std::optional<store::Object>& note) {
  const auto list = note ? ledger::decode_checksummed<DamageList>(note->bytes) : std::nullopt;
  DamagedObjects objects;
  if (list) objects.insert(list->begin(), list->end());
  std::erase_if(objects, [](const auto& one) { return one.first.value() >= protocol::shard_count; });
  return objects;
}

}  // namespace

Task<Result<DamagedObjects>> read_damage_note(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(store, damage_note_key));
  co_return objects_in_note(got);
}

Task<Result<void>> update_damage_note(store::ObjectStore& store, DamagedObjects cleared, DamagedObjects found) {
  constexpr int conflicts_max = 16;
  for (int i = 0; i < conflicts_max; ++i) {
    ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(store, damage_note_key));
    DamagedObjects next = objects_in_note(got);
    for (const auto& one : cleared) next.erase(one);
    next.insert(found.begin(), found.end());
    const store::Content bytes = ledger::encode_checksummed(DamageList(next.begin(), next.end()));
    ZEF_CO_TRY_ASSIGN(const bool written, co_await ledger::write_object(store, damage_note_key, bytes,
                                                                        got ? std::optional(got->tag) : std::nullopt));
    if (written) co_return Result<void>{};
  }
  co_return fail(ErrorKind::unavailable, "other workers keep changing the note of damaged objects");
}

}  // namespace zef::worker
