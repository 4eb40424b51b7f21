// Multiples of points by eight scalars at a time: scalars in signed digits, and tables where each digit finds the
// multiple that it stands for. A lane may have a table of its own, or share one.
#pragma once

#include <span>

#include "crypto/ed25519/ifma_point.h"
#include "crypto/ed25519/ifma_scalar.h"

namespace zef::crypto::ed25519::ifma {

// A table has one part or several. Part j belongs to digits j * digits_a_part and up; it holds the multiples 0 to
// 2^(width - 1) of 2^(width * digits_a_part * j) times the point, in entries of some words.
struct TableShape {
  int width;  // of a digit, in bits; divides 48
  std::size_t digits_a_part;
  std::size_t parts;
  std::size_t entry_words;

  [[nodiscard]] constexpr std::size_t digits() const { return parts * digits_a_part; }
  [[nodiscard]] constexpr std::size_t entries() const { return (std::size_t{1} << (width - 1)) + 1; }
  [[nodiscard]] constexpr std::size_t part_words() const { return entries() * entry_words; }
  [[nodiscard]] constexpr std::size_t words() const { return parts * part_words(); }
};

constexpr std::size_t addend_words = 20;         // an Addend
constexpr std::size_t affine_addend_words = 16;  // an AffineAddend, and one word to fill two cache lines

using Tables = std::array<const std::uint64_t*, lane_count>;
using WritableTables = std::array<std::uint64_t*, lane_count>;

// One digit of each scalar: where in the table its magnitude lies, and whether the entry is to be negated.
struct Digit {
  std::array<std::uint64_t, lane_count> offset;  // in words
  Mask is_negative;
};

// Digits from -2^(width - 1) to 2^(width - 1) - 1, the lowest first; as many as there is place for, and the scalar has
// to fit into them. All are negated in the lanes of `negated`.
void split(const Scalar& scalar, const TableShape& shape, Mask negated, std::span<Digit> digits);

// The one part of a table of Addends: quickly made, for one use.
constexpr TableShape quick_shape{.width = 4, .digits_a_part = 64, .parts = 1, .entry_words = addend_words};
void make_quick_tables(const AffinePoint& point, const WritableTables& tables);
// Tables of AffineAddends, for points that come again.
void make_affine_tables(const AffinePoint& point, const TableShape& shape, const WritableTables& tables);
// One for the base point, in `words`, which all lanes share.
Tables make_base_tables(const TableShape& shape, std::span<std::uint64_t> words);

// point = 2^times * point
void double_times(Factors& point, int times);
// sum += the multiple that the digit stands for, from a quick table or an affine one
void add_quick(Factors& sum, const Tables& tables, const Digit& digit);
void add_affine(Factors& sum, const Tables& tables, const Digit& digit);

// Has the entries of an affine table brought near, for a digit that is needed soon.
inline void prefetch(const Tables& tables, const Digit& digit) {
  for (std::size_t lane = 0; lane < lane_count; ++lane) {
    __builtin_prefetch(tables[lane] + digit.offset[lane]);
    __builtin_prefetch(tables[lane] + digit.offset[lane] + 8);
  }
}

}  // namespace zef::crypto::ed25519::ifma
