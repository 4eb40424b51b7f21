// Fuzzes checkpoints: no input causes a crash, and accepted input is consistent. The first byte can make the rest the
// header of an object with a valid hash.
#include <cstdlib>

#include "ledger/checkpoints/checkpoint_header.h"
#include "ledger/testing/packed_input.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace zef;
  using namespace zef::ledger;
  const auto decoded = Checkpoint::decode(0, {}, ledger::testing::packed_input(checkpoint_magic, ByteView(data, size)));
  for (std::uint16_t i = 0; i < protocol::shard_count && decoded; ++i) {
    const protocol::ShardId shard(i);
    if (!decoded->holds(shard)) continue;
    if (group_of(shard) != 0) std::abort();
    static_cast<void>(decoded->part(shard));
  }
  return 0;
}
