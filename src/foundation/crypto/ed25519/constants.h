// The numbers of Ed25519, for all vector paths: p = 2^255 - 19, curve -x^2 + y^2 = 1 + d x^2 y^2, prime order L of the
// base point, 8L points in all. constants_test.cpp derives each from its definition.
#pragma once

#include <array>
#include <cstdint>

namespace zef::crypto::ed25519 {

using Limbs51 = std::array<std::uint64_t, 5>;  // sum of limb[i] * 2^(51 i), each limb below 2^51
using Words64 = std::array<std::uint64_t, 4>;  // sum of word[i] * 2^(64 i)

constexpr Limbs51 curve_d = {0x34dca135978a3, 0x1a8283b156ebd, 0x5e7a26001c029, 0x739c663a03cbb, 0x52036cee2b6ff};
constexpr Limbs51 curve_2d = {0x69b9426b2f159, 0x35050762add7a, 0x3cf44c0038052, 0x6738cc7407977, 0x2406d9dc56dff};
constexpr Limbs51 sqrt_minus_one = {0x61b274a0ea0b0, 0xd5a5fc8f189d, 0x7ef5e9cbd0c60, 0x78595a6804c9e, 0x2b8324804fc1d};
constexpr Limbs51 base_x = {0x62d608f25d51a, 0x412a4b4f6592a, 0x75b7171a4b31d, 0x1ff60527118fe, 0x216936d3cd6e5};
constexpr Limbs51 base_y = {0x6666666666658, 0x4cccccccccccc, 0x1999999999999, 0x3333333333333, 0x6666666666666};
constexpr Words64 group_order = {0x5812631a5cf5d3ed, 0x14def9dea2f79cd6, 0x0, 0x1000000000000000};
constexpr std::array<Words64, 5> small_order_y = {
    {{0x0, 0x0, 0x0, 0x0},
     {0x1, 0x0, 0x0, 0x0},
     {0xb027b2c28f95e826, 0xf098eff289f4c345, 0x3933c6d305acdfd5, 0x5fc536d880238b1},
     {0x4fd84d3d706a17c7, 0xf67100d760b3cba, 0xc6cc392cfa53202a, 0x7a03ac9277fdc74e},
     {0xffffffffffffffec, 0xffffffffffffffff, 0xffffffffffffffff, 0x7fffffffffffffff}}};

}  // namespace zef::crypto::ed25519
