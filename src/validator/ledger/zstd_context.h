// What segments and packed objects share of zstd.
#pragma once

#include <zstd.h>

namespace zef::ledger {

inline constexpr int zstd_level = 1;

struct FreeZstd {
  void operator()(ZSTD_CCtx* context) const { ZSTD_freeCCtx(context); }
  void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
};

}  // namespace zef::ledger
