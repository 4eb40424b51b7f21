// SHA-256 of sixteen messages side by side, one in each 32-bit lane of AVX-512 registers: for sha256_many and merkle.
//
// This is code for processors with AVX-512 in a program that runs on others too: it is compiled for those instructions
// between ZEF_SHA256_LANES_BEGIN and _END, after all includes. No file is compiled with -mavx512...: then the inline
// functions of shared headers would be as well, and the linker could choose these copies for all callers. For the same
// reason all that this header defines there is always inlined.
#pragma once

#if defined(__x86_64__)

#include <immintrin.h>

#include <array>
#include <cstddef>
#include <cstdint>

#include "crypto/types.h"

#define ZEF_SHA256_LANES_PRAGMA(text) _Pragma(#text)
#define ZEF_SHA256_LANES_BEGIN                  \
  ZEF_SHA256_LANES_PRAGMA(clang attribute push( \
      __attribute__((target("avx512f,avx512bw,avx512dq,avx512vl,bmi2,tune=znver4"))), apply_to = function))
#define ZEF_SHA256_LANES_END ZEF_SHA256_LANES_PRAGMA(clang attribute pop)

namespace zef::crypto::sha256_lanes {

constexpr std::size_t lane_count = 16;
// Below so many messages, hashing them one by one takes less time.
constexpr std::size_t worthwhile_count = 5;

// The usual operators work lane by lane, modulo 2^32; a single number beside them stands for sixteen equal ones.
using Lanes = std::uint32_t __attribute__((vector_size(64)));
using Mask = std::uint16_t;          // bit i: yes or no for lane i
using Words = std::array<Lanes, 8>;  // a hash in each lane, as eight big-endian numbers

using Rows = std::array<const std::uint8_t*, lane_count>;  // an address for each lane, aligned or not
using WritableRows = std::array<std::uint8_t*, lane_count>;

// Whether this processor, and its operating system, have all that the functions are compiled for.
inline bool is_supported() {
  return __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512bw") &&
         __builtin_cpu_supports("avx512dq") && __builtin_cpu_supports("avx512vl") && __builtin_cpu_supports("bmi2");
}

// FIPS 180-4: of the first 64 primes, the first 32 bits of what their cube roots have behind the point; of the first 8,
// the same of their square roots.
constexpr std::array<std::uint32_t, 64> round_constants{
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
};
constexpr std::array<std::uint32_t, 8> initial_state{
    0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
};

ZEF_SHA256_LANES_BEGIN
ZEF_SHA256_LANES_PRAGMA(clang attribute push(__attribute__((always_inline)), apply_to = function))

inline Lanes broadcast(std::uint32_t number) { return Lanes{} + number; }

inline Lanes choose(Mask mask, Lanes if_set, Lanes if_clear) {
  return Lanes(_mm512_mask_mov_epi32(__m512i(if_clear), mask, __m512i(if_set)));
}
inline Words choose(Mask mask, const Words& if_set, const Words& if_clear) {
  Words chosen;
  for (std::size_t i = 0; i < chosen.size(); ++i) chosen[i] = choose(mask, if_set[i], if_clear[i]);
  return chosen;
}

inline Words initial_words() {
  Words words;
  for (std::size_t i = 0; i < words.size(); ++i) words[i] = broadcast(initial_state[i]);
  return words;
}

template <int Count>
Lanes rotate(Lanes word) {
  return Lanes(_mm512_ror_epi32(__m512i(word), Count));
}

// Keeps the compiler from adding numbers in another order than the one written, which would make each round wait longer
// for the one before.
inline Lanes now(Lanes sum) {
  asm("" : "+v"(sum));
  return sum;
}

// Any function of three bits, given by its results for 111, 110 and so on down to 000.
template <int Results>
Lanes combine(Lanes a, Lanes b, Lanes c) {
  return Lanes(_mm512_ternarylogic_epi32(__m512i(a), __m512i(b), __m512i(c), Results));
}
inline Lanes exclusive_or(Lanes a, Lanes b, Lanes c) { return combine<0b10010110>(a, b, c); }

// Sixteen of the 64 rounds, from `first` on. Each word is replaced by the one sixteen rounds later, if there is one.
template <bool IsLast>
void do_rounds(Words& state, std::array<Lanes, 16>& words, std::size_t first) {
#pragma clang loop unroll(full)
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto [a, b, c, d, e, f, g, h] = state;
    const Lanes e_sum = exclusive_or(rotate<6>(e), rotate<11>(e), rotate<25>(e));
    const Lanes a_sum = exclusive_or(rotate<2>(a), rotate<13>(a), rotate<22>(a));
    const Lanes choice = combine<0b11001010>(e, f, g);
    const Lanes majority = combine<0b11101000>(a, b, c);
    const Lanes known = now(h + (words[i] + round_constants[first + i]));
    const Lanes mixed = now(now(known + choice) + e_sum);
    state = {now(mixed + majority) + a_sum, a, b, c, now(now(known + d) + choice) + e_sum, e, f, g};
    if constexpr (!IsLast) {
      const Lanes next = words[(i + 1) % 16];
      const Lanes last = words[(i + 14) % 16];
      words[i] += words[(i + 9) % 16] + exclusive_or(rotate<7>(next), rotate<18>(next), next >> 3) +
                  exclusive_or(rotate<17>(last), rotate<19>(last), last >> 10);
    }
  }
}

// One step of SHA-256 in each lane: what `before` becomes through a block of sixteen words.
inline Words compress(const Words& before, std::array<Lanes, 16> words) {
  Words state = before;
  for (std::size_t first = 0; first < 48; first += 16) do_rounds<false>(state, words, first);
  do_rounds<true>(state, words, 48);
  for (std::size_t i = 0; i < state.size(); ++i) state[i] += before[i];
  return state;
}

// Sixteen bytes of four rows: those of the lanes `lane`, lane + 4, lane + 8 and lane + 12.
inline __m512i load_quarters(const Rows& rows, std::size_t lane, std::size_t offset) {
  const auto load = [&rows, offset](std::size_t row) {
    return _mm_loadu_si128(reinterpret_cast<const __m128i_u*>(rows[row] + offset));
  };
  const __m512i one = _mm512_castsi128_si512(load(lane));
  const __m512i two = _mm512_inserti32x4(one, load(lane + 4), 1);
  const __m512i three = _mm512_inserti32x4(two, load(lane + 8), 2);
  return _mm512_inserti32x4(three, load(lane + 12), 3);
}

// Turns four by four numbers in each quarter of the registers: number i of register j becomes number j of register i.
inline std::array<__m512i, 4> transpose_quarters(const std::array<__m512i, 4>& rows) {
  const __m512i low_01 = _mm512_unpacklo_epi32(rows[0], rows[1]);
  const __m512i high_01 = _mm512_unpackhi_epi32(rows[0], rows[1]);
  const __m512i low_23 = _mm512_unpacklo_epi32(rows[2], rows[3]);
  const __m512i high_23 = _mm512_unpackhi_epi32(rows[2], rows[3]);
  return {_mm512_unpacklo_epi64(low_01, low_23), _mm512_unpackhi_epi64(low_01, low_23),
          _mm512_unpacklo_epi64(high_01, high_23), _mm512_unpackhi_epi64(high_01, high_23)};
}

inline __m512i reverse_bytes(__m512i words) {
  const __m128i order = _mm_set_epi8(12, 13, 14, 15, 8, 9, 10, 11, 4, 5, 6, 7, 0, 1, 2, 3);
  return _mm512_shuffle_epi8(words, _mm512_broadcast_i32x4(order));
}

// The first `Count` big-endian numbers of each row.
template <std::size_t Count>
std::array<Lanes, Count> load(const Rows& rows) {
  std::array<Lanes, Count> words;
  for (std::size_t i = 0; i < Count; i += 4) {
    std::array<__m512i, 4> quarters;
    for (std::size_t lane = 0; lane < 4; ++lane) quarters[lane] = reverse_bytes(load_quarters(rows, lane, 4 * i));
    const std::array<__m512i, 4> four = transpose_quarters(quarters);
    for (std::size_t j = 0; j < 4; ++j) words[i + j] = Lanes(four[j]);
  }
  return words;
}

// The reverse: a hash for each row.
inline void store(const Words& words, const WritableRows& rows) {
  std::array<std::array<__m512i, 4>, 2> halves;
  for (std::size_t i = 0; i < 2; ++i) {
    std::array<__m512i, 4> four;
    for (std::size_t j = 0; j < 4; ++j) four[j] = reverse_bytes(__m512i(words[4 * i + j]));
    halves[i] = transpose_quarters(four);
  }
  const __m512i low = _mm512_setr_epi64(0, 1, 8, 9, 2, 3, 10, 11);
  const __m512i high = _mm512_setr_epi64(4, 5, 12, 13, 6, 7, 14, 15);
  const auto store_two = [&rows](__m512i two, std::size_t lane) {
    _mm256_storeu_si256(reinterpret_cast<__m256i_u*>(rows[lane]), _mm512_castsi512_si256(two));
    _mm256_storeu_si256(reinterpret_cast<__m256i_u*>(rows[lane + 4]), _mm512_extracti64x4_epi64(two, 1));
  };
  for (std::size_t lane = 0; lane < 4; ++lane) {
    store_two(_mm512_permutex2var_epi64(halves[0][lane], low, halves[1][lane]), lane);
    store_two(_mm512_permutex2var_epi64(halves[0][lane], high, halves[1][lane]), lane + 8);
  }
}

ZEF_SHA256_LANES_PRAGMA(clang attribute pop)
ZEF_SHA256_LANES_END

}  // namespace zef::crypto::sha256_lanes

#endif
