// Fuzzes checkpoints and archives: no input causes a crash, and accepted input is consistent. The first byte selects
// the type; the second can make the rest the header of an object with a valid hash.
#include <cstdlib>

#include "ledger/checkpoint.h"
#include "ledger/legacy/archive.h"

namespace {

using namespace zef;
using namespace zef::ledger;

void read(std::string_view magic, ByteView bytes) {
  if (magic[3] == 'C') {
    const auto decoded = Checkpoint::decode(0, {}, to_bytes(bytes));
    if (!decoded) return;
    for (std::uint16_t i = 0; i < protocol::shard_count; ++i) {
      const protocol::ShardId shard(i);
      if (!decoded->holds(shard)) continue;
      if (group_of(shard) != 0) std::abort();
      static_cast<void>(decoded->part(shard));
    }
    return;
  }
  const auto decoded = decode_archive({}, 0, bytes);
  if (!decoded) return;
  const auto again = decode_archive({}, 0, encode_archive({}, 0, *decoded));
  if (!again || again->records != decoded->records) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2) return 0;
  const std::string_view magic = data[0] % 2 == 0 ? std::string_view("ZEFCKPT\0", 8) : std::string_view("ZEFARCH\0", 8);
  const ByteView rest = ByteView(data, size).subspan(2);
  const std::size_t header = std::size_t{data[1]};
  if (header == 0 || header > rest.size()) {
    read(magic, rest);
    return 0;
  }
  Bytes object = packed_begin(magic, rest.first(header));
  append(object, rest.subspan(header));
  read(magic, object);
  return 0;
}
