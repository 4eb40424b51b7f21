// Fuzzes shard map objects and garbage notes: no input causes a crash, and accepted input encodes to the same bytes.
#include <algorithm>
#include <cstdlib>

#include "ledger/anchor/anchor.h"
#include "ledger/checkpoints/garbage_notes.h"
#include "ledger/identity/store_identity.h"
#include "ledger/map/map_objects.h"

namespace {

template <class T>
void check(zef::ByteView bytes) {
  if (const auto value = zef::codec::decode<T>(bytes))
    if (!std::ranges::equal(zef::codec::encode(*value), bytes)) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const zef::ByteView bytes(data, size);
  check<zef::ledger::ShardGroup>(bytes);
  check<zef::ledger::WorkerHead>(bytes);
  check<zef::ledger::StoreIdentity>(bytes);
  check<zef::ledger::GarbageNotes>(bytes);
  check<zef::ledger::Owners>(bytes);
  if (const auto watermark = zef::ledger::decode_watermark(bytes))
    if (!std::ranges::equal(*zef::ledger::encode_watermark(*watermark), bytes)) std::abort();
  (void)zef::ledger::decode_owners(bytes);
  if (const auto group = zef::ledger::decode_group(0, bytes))
    if (!zef::ledger::decode_group(0, zef::ledger::encode_group(*group))) std::abort();
  if (const auto head = zef::ledger::decode_head({}, bytes))
    if (!zef::ledger::decode_head({}, zef::ledger::encode_head(*head))) std::abort();
  return 0;
}
