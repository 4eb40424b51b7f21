#include "ledger/objects/crc32c.h"

#include <isa-l/crc.h>

#include <climits>

#include "base/check.h"

namespace zef::ledger {

std::uint32_t crc32c(ByteView bytes) {
  ZEF_CHECK(bytes.size() <= INT_MAX);  // far more than an object can have
  return ~crc32_iscsi(const_cast<std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size()), UINT_MAX);
}

}  // namespace zef::ledger
