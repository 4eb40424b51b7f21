// Selects the kernel that a source file compiles. The headers of this directory are one implementation of Ed25519
// verification, which is compiled four times, each time into its own namespace:
//
//   macro               namespace  lanes  field arithmetic
//   ZEF_KERNEL_FMA256   fma256     4      floating point, AVX2 and FMA
//   ZEF_KERNEL_FMA512   fma512     8      floating point, AVX-512
//   ZEF_KERNEL_IFMA256  ifma256    4      integers, AVX-512 IFMA on 256 bits
//   ZEF_KERNEL_IFMA512  ifma512    8      integers, AVX-512 IFMA
//
// Without a macro, the last kernel is in the namespace `ifma`, for unit tests. The linker
// therefore cannot replace a kernel's functions with the unoptimised copies of a test.
//
// The program also runs on CPUs without these instructions, so only the functions between the _BEGIN and _END macros
// may use them. With -mavx512f on a whole file, the inline functions of shared headers would use them too, and the
// linker could choose those copies for all callers.
//
// The kernels handle public data only, and take variable time.
#pragma once

#define ZEF_AVX512_FEATURES "avx512f,avx512bw,avx512dq,avx512vl"

// The tuning changes speed only.
#if defined(ZEF_KERNEL_FMA256)
#define ZEF_KERNEL fma256
#define ZEF_KERNEL_LANES 4
#define ZEF_KERNEL_HAS_IFMA 0
#define ZEF_KERNEL_TARGET "avx2,fma"
#elif defined(ZEF_KERNEL_FMA512)
#define ZEF_KERNEL fma512
#define ZEF_KERNEL_LANES 8
#define ZEF_KERNEL_HAS_IFMA 0
#define ZEF_KERNEL_TARGET ZEF_AVX512_FEATURES ",tune=znver4"
#elif defined(ZEF_KERNEL_IFMA256)
#define ZEF_KERNEL ifma256
#define ZEF_KERNEL_LANES 4
#define ZEF_KERNEL_HAS_IFMA 1
#define ZEF_KERNEL_TARGET ZEF_AVX512_FEATURES ",avx512ifma,tune=znver4"
#else
#ifdef ZEF_KERNEL_IFMA512
#define ZEF_KERNEL ifma512
#else
#define ZEF_KERNEL ifma
#endif
#define ZEF_KERNEL_LANES 8
#define ZEF_KERNEL_HAS_IFMA 1
#define ZEF_KERNEL_TARGET ZEF_AVX512_FEATURES ",avx512ifma,tune=znver4"
#endif

// The namespace and the target of fma_arithmetic.h.
#ifdef ZEF_KERNEL_FMA512
#define ZEF_FMA avx512
#define ZEF_FMA_TARGET ZEF_KERNEL_TARGET
#else
#define ZEF_FMA avx2
#define ZEF_FMA_TARGET "avx2,fma"
#endif

#define ZEF_KERNEL_PRAGMA(text) _Pragma(#text)
#define ZEF_KERNEL_PUSH(...) ZEF_KERNEL_PRAGMA(clang attribute push(__attribute__((__VA_ARGS__)), apply_to = function))
#define ZEF_KERNEL_POP ZEF_KERNEL_PRAGMA(clang attribute pop)

#define ZEF_KERNEL_FUNCTIONS_BEGIN ZEF_KERNEL_PUSH(target(ZEF_KERNEL_TARGET))
#define ZEF_KERNEL_FUNCTIONS_END ZEF_KERNEL_POP
#define ZEF_KERNEL_INLINE_BEGIN ZEF_KERNEL_PUSH(target(ZEF_KERNEL_TARGET), always_inline)
#define ZEF_KERNEL_INLINE_END ZEF_KERNEL_POP
