#include "shop/puzzles.h"

#include <fmt/format.h>

#include <bit>
#include <charconv>

#include "crypto/sha256.h"

namespace zef::shop {
namespace {

unsigned zero_bits(const crypto::Hash& hash) {
  unsigned count = 0;
  for (const std::uint8_t byte : hash.bytes) {
    count += static_cast<unsigned>(std::countl_zero(byte));
    if (byte != 0) break;
  }
  return count;
}

}  // namespace

bool solves(std::string_view puzzle, std::string_view target, std::string_view solution, unsigned bits) {
  return zero_bits(crypto::sha256(as_bytes(fmt::format("{}:{}:{}", puzzle, target, solution)))) >= bits;
}

Puzzles::Puzzles(Rng& rng, const Options& options) : rng_(rng), options_(options) { rng_.fill(secret_); }

std::string Puzzles::make(WallTime now) {
  const std::string begin = fmt::format("{}.{:016x}", std::chrono::system_clock::to_time_t(now), rng_.next_u64());
  return begin + "." + tag_of(begin);
}

// Truncating the hash to half prevents length extension.
std::string Puzzles::tag_of(std::string_view begin) const {
  return crypto::sha256(secret_, as_bytes(begin)).hex().substr(0, 32);
}

Puzzles::Verdict Puzzles::judge(std::string_view puzzle, std::string_view target, std::string_view solution,
                                WallTime now) const {
  const std::size_t end = puzzle.rfind('.');
  if (end == std::string_view::npos || puzzle.substr(end + 1) != tag_of(puzzle.substr(0, end))) return Verdict::expired;
  std::int64_t made = 0;
  std::from_chars(puzzle.data(), puzzle.data() + end, made);
  if (std::chrono::system_clock::to_time_t(now) - made >
      std::chrono::duration_cast<std::chrono::seconds>(options_.valid).count())
    return Verdict::expired;
  return solves(puzzle, target, solution, options_.bits) ? Verdict::solved : Verdict::wrong;
}

}  // namespace zef::shop
