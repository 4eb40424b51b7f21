// CRC-32C (Castagnoli, RFC 3720 appendix B.4). Pure; any thread.
#pragma once

#include <cstdint>

#include "base/bytes.h"

namespace zef::ledger {

[[nodiscard]] std::uint32_t crc32c(ByteView bytes);

}  // namespace zef::ledger
