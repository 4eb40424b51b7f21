// CRC-32C (Castagnoli, RFC 3720 appendix B.4), with the CPU's instruction where available. Pure; any thread.
#pragma once

#include <cstdint>

#include "base/bytes.h"

namespace zef::ledger {

[[nodiscard]] std::uint32_t crc32c(ByteView bytes);
// The portable fallback. Public for its test.
[[nodiscard]] std::uint32_t crc32c_by_table(ByteView bytes);

}  // namespace zef::ledger
