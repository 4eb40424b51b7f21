// For tests of AVX-512 IFMA functions: skipped where the processor cannot run them.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstring>
#include <random>

#include "crypto/ed25519/kernel/lanes.h"
#include "crypto/verify_path.h"

namespace zef::crypto::ed25519::ifma {

class IfmaTest : public testing::Test {
 protected:
  void SetUp() override {
    if (std::ranges::count(available_verify_paths(), VerifyPath::ifma) == 0) GTEST_SKIP() << "no AVX-512 IFMA";
  }

  std::mt19937_64 random_{1};
};

using Eight = std::array<std::uint64_t, lane_count>;

// Numbers up to `max`, many of them at either end.
inline Eight extreme_numbers(std::mt19937_64& random, std::uint64_t max) {
  Eight numbers;
  for (std::uint64_t& number : numbers) {
    const std::uint64_t any = random();
    switch (random() % 5) {
      case 0: number = max; break;
      case 1: number = 0; break;
      case 2: number = max - std::min<std::uint64_t>(max, any % 40); break;
      default: number = max == ~std::uint64_t{0} ? any : any % (max + 1);
    }
  }
  return numbers;
}

// The limbs that lane `lane` has.
template <std::size_t Count>
std::array<std::uint64_t, Count> lane_of(const std::array<Lanes, Count>& words, std::size_t lane) {
  std::array<std::uint64_t, Count> result;
  for (std::size_t i = 0; i < Count; ++i)
    std::memcpy(&result[i], reinterpret_cast<const std::byte*>(&words[i]) + 8 * lane, 8);
  return result;
}

inline void assign(Lanes& lanes, const Eight& numbers) { std::memcpy(&lanes, numbers.data(), sizeof lanes); }

}  // namespace zef::crypto::ed25519::ifma
