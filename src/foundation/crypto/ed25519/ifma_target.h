// Functions for processors with AVX-512 IFMA, in a program that runs on others too: compiled for those instructions
// between ZEF_IFMA_FUNCTIONS_BEGIN and _END, after all includes. No file is compiled with -mavx512...: then the inline
// functions of shared headers would be as well, and the linker could choose these copies for everybody.
//
// What headers define is always inlined (ZEF_IFMA_INLINE_BEGIN and _END), so that there are no copies to choose from.
#pragma once

#define ZEF_IFMA_PRAGMA(text) _Pragma(#text)

// The tuning is for what has the instructions; it changes speed only.
#define ZEF_IFMA_FUNCTIONS_BEGIN        \
  ZEF_IFMA_PRAGMA(clang attribute push( \
      __attribute__((target("avx512f,avx512bw,avx512dq,avx512vl,avx512ifma,tune=znver4"))), apply_to = function))
#define ZEF_IFMA_FUNCTIONS_END ZEF_IFMA_PRAGMA(clang attribute pop)

#define ZEF_IFMA_INLINE_BEGIN \
  ZEF_IFMA_FUNCTIONS_BEGIN    \
  ZEF_IFMA_PRAGMA(clang attribute push(__attribute__((always_inline)), apply_to = function))
#define ZEF_IFMA_INLINE_END ZEF_IFMA_FUNCTIONS_END ZEF_IFMA_FUNCTIONS_END

namespace zef::crypto::ed25519::ifma {

// Whether this processor, and its operating system, have all that the functions are compiled for.
inline bool is_supported() {
  return __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512bw") &&
         __builtin_cpu_supports("avx512dq") && __builtin_cpu_supports("avx512vl") &&
         __builtin_cpu_supports("avx512ifma");
}

}  // namespace zef::crypto::ed25519::ifma
