#include "migration/healer_status.h"

#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"

namespace zef::migration {

Task<Result<std::optional<HealingRecord>>> read_healing_record(store::ObjectStore& store) {
  const auto got = co_await ledger::get_object(store, healing_key);
  if (!got && !ledger::is_damage(got.error())) co_return std::unexpected(got.error());
  if (!got || !*got) co_return std::nullopt;
  co_return ledger::decode_checksummed<HealingRecord>((*got)->bytes);
}

Task<Result<std::optional<HealerStatus>>> read_healer_status(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(auto& record, co_await read_healing_record(store));
  co_return record ? std::optional(std::move(record->status)) : std::nullopt;
}

// Any record that a healer of this validator has written stays true, so the last writer may win.
Task<Result<void>> write_healing_record(store::ObjectStore& store, HealingRecord record) {
  const auto written = co_await ledger::put_unless(store, healing_key, ledger::encode_checksummed(record),
                                                   [](ByteView /*present*/) { return false; });
  if (!written && ledger::is_damage(written.error())) (void)co_await store.del(healing_key);  // for the next attempt
  co_return written;
}

}  // namespace zef::migration
