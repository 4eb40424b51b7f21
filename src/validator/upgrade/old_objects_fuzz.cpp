// Fuzzes the decoders of old checkpoints, archives and history indexes: no input causes a crash, and accepted input is
// consistent. The first byte selects the type.
#include <cstdlib>

#include "ledger/testing/packed_input.h"
#include "upgrade/old_checkpoints.h"
#include "upgrade/old_wal.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace zef;
  using ledger::testing::packed_input;
  if (size == 0) return 0;
  const ByteView rest = ByteView(data, size).subspan(1);
  if (data[0] % 3 == 0) {
    const auto decoded = upgrade::decode_old_checkpoint(0, {}, packed_input(ledger::checkpoint_magic, rest));
    if (!decoded) return 0;
    for (const auto& [shard, part] : decoded->parts)
      if (ledger::group_of(shard) != 0) std::abort();
  } else if (data[0] % 3 == 1) {
    static_cast<void>(upgrade::decode_archive({}, 0, packed_input(std::string_view("ZEFARCH\0", 8), rest)));
  } else if (upgrade::HistoryIndex index; index.load(rest)) {
    for (const auto& [uid, account] : index.accounts)
      for (const auto* entries : {&account.executed, &account.received})
        for (const upgrade::IndexEntry& entry : *entries)
          if (entry.log >= index.logs.size()) std::abort();
  }
  return 0;
}
