// Eight 64-bit numbers side by side, one for each of eight signatures, and how they come from memory and go there.
#pragma once

#include <immintrin.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "crypto/ed25519/ifma_target.h"

namespace zef::crypto::ed25519::ifma {

constexpr std::size_t lane_count = 8;
// The usual operators work lane by lane, modulo 2^64; a single number beside them stands for eight equal ones.
using Lanes = unsigned long long __attribute__((vector_size(64)));
using SignedLanes = long long __attribute__((vector_size(64)));
using Mask = std::uint8_t;  // bit i: yes or no for lane i
constexpr Mask all_lanes = 0xff;

using Rows = std::array<const void*, lane_count>;  // a place in memory for each lane, aligned or not

ZEF_IFMA_INLINE_BEGIN

inline Lanes broadcast(std::uint64_t number) { return Lanes{} + number; }

// sum + the low, or the high, 52 bits of a * b; only the low 52 bits of a and b count.
inline Lanes multiply_add_low(Lanes sum, Lanes a, Lanes b) {
  return Lanes(_mm512_madd52lo_epu64(__m512i(sum), __m512i(a), __m512i(b)));
}
inline Lanes multiply_add_high(Lanes sum, Lanes a, Lanes b) {
  return Lanes(_mm512_madd52hi_epu64(__m512i(sum), __m512i(a), __m512i(b)));
}

inline Lanes choose(Mask mask, Lanes if_set, Lanes if_clear) {
  return Lanes(_mm512_mask_mov_epi64(__m512i(if_clear), mask, __m512i(if_set)));
}
template <std::size_t Count>
std::array<Lanes, Count> choose(Mask mask, const std::array<Lanes, Count>& if_set,
                                const std::array<Lanes, Count>& if_clear) {
  std::array<Lanes, Count> chosen;
  for (std::size_t i = 0; i < Count; ++i) chosen[i] = choose(mask, if_set[i], if_clear[i]);
  return chosen;
}

inline Mask are_equal(Lanes a, Lanes b) { return _mm512_cmpeq_epi64_mask(__m512i(a), __m512i(b)); }
inline Mask are_below(Lanes a, Lanes b) { return _mm512_cmplt_epu64_mask(__m512i(a), __m512i(b)); }
inline Mask are_odd(Lanes a) { return _mm512_test_epi64_mask(__m512i(a), __m512i(broadcast(1))); }
inline Mask are_negative(Lanes a) { return _mm512_movepi64_mask(__m512i(a)); }  // the highest bit

// The 32 bytes at `low` + offset, and those at `high` + offset.
inline __m512i load_two(const void* low, const void* high, std::size_t offset) {
  const auto load = [offset](const void* row) {
    return _mm256_loadu_si256(reinterpret_cast<const __m256i_u*>(static_cast<const std::byte*>(row) + offset));
  };
  return _mm512_inserti64x4(_mm512_castsi256_si512(load(low)), load(high), 1);
}

// Words first to first + 3 of each row: result i holds word first + i of all. (Gathers would take longer.)
inline std::array<Lanes, 4> load_four(const Rows& rows, std::size_t first) {
  const __m512i rows_02 = load_two(rows[0], rows[2], 8 * first);
  const __m512i rows_13 = load_two(rows[1], rows[3], 8 * first);
  const __m512i rows_46 = load_two(rows[4], rows[6], 8 * first);
  const __m512i rows_57 = load_two(rows[5], rows[7], 8 * first);
  const __m512i even_low = _mm512_unpacklo_epi64(rows_02, rows_13);  // words 0 and 2 of rows 0 to 3
  const __m512i odd_low = _mm512_unpackhi_epi64(rows_02, rows_13);
  const __m512i even_high = _mm512_unpacklo_epi64(rows_46, rows_57);
  const __m512i odd_high = _mm512_unpackhi_epi64(rows_46, rows_57);
  return {Lanes(_mm512_shuffle_i64x2(even_low, even_high, 0x88)), Lanes(_mm512_shuffle_i64x2(odd_low, odd_high, 0x88)),
          Lanes(_mm512_shuffle_i64x2(even_low, even_high, 0xdd)), Lanes(_mm512_shuffle_i64x2(odd_low, odd_high, 0xdd))};
}

// The reverse: word first + i of each row becomes words[i].
inline void store_four(const std::array<Lanes, 4>& words, const std::array<std::uint64_t*, lane_count>& rows,
                       std::size_t first) {
  // Words 0 and 1 of rows 0, 2, 4 and 6; of the odd rows; and words 2 and 3 of both.
  const __m512i even_01 = _mm512_unpacklo_epi64(__m512i(words[0]), __m512i(words[1]));
  const __m512i odd_01 = _mm512_unpackhi_epi64(__m512i(words[0]), __m512i(words[1]));
  const __m512i even_23 = _mm512_unpacklo_epi64(__m512i(words[2]), __m512i(words[3]));
  const __m512i odd_23 = _mm512_unpackhi_epi64(__m512i(words[2]), __m512i(words[3]));
  const __m512i low = _mm512_setr_epi64(0, 1, 8, 9, 2, 3, 10, 11);
  const __m512i high = _mm512_setr_epi64(4, 5, 12, 13, 6, 7, 14, 15);
  const auto store_two = [first](__m512i two, std::uint64_t* row, std::uint64_t* next) {
    _mm256_storeu_si256(reinterpret_cast<__m256i_u*>(row + first), _mm512_castsi512_si256(two));
    _mm256_storeu_si256(reinterpret_cast<__m256i_u*>(next + first), _mm512_extracti64x4_epi64(two, 1));
  };
  store_two(_mm512_permutex2var_epi64(even_01, low, even_23), rows[0], rows[2]);
  store_two(_mm512_permutex2var_epi64(odd_01, low, odd_23), rows[1], rows[3]);
  store_two(_mm512_permutex2var_epi64(even_01, high, even_23), rows[4], rows[6]);
  store_two(_mm512_permutex2var_epi64(odd_01, high, odd_23), rows[5], rows[7]);
}

// The same numbers in limbs of ToBits instead of FromBits, all below 2^width. What does not fit into the new ones is
// cut off.
template <int FromBits, int ToBits, std::size_t ToCount, std::size_t FromCount>
std::array<Lanes, ToCount> regroup(const std::array<Lanes, FromCount>& from) {
  std::array<Lanes, ToCount> to;
  for (std::size_t i = 0; i < ToCount; ++i) {
    std::size_t source = i * ToBits / FromBits;
    const int skipped = static_cast<int>(i * ToBits % FromBits);
    Lanes limb{};
    if (source < FromCount) limb = from[source] >> skipped;
    for (int have = FromBits - skipped; have < ToBits && ++source < FromCount; have += FromBits)
      limb |= from[source] << have;
    to[i] = limb & (~std::uint64_t{0} >> (64 - ToBits));
  }
  return to;
}

ZEF_IFMA_INLINE_END

}  // namespace zef::crypto::ed25519::ifma
