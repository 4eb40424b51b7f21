// The model's validator (P2 to P5) and standings (P6, P7), as pure functions on small values.
#pragma once

#include <array>
#include <compare>
#include <set>

#include "model/attempts/searches.h"

namespace zef::model::attempts {

using Request = std::uint8_t;       // 0 means none
inline constexpr Request pair = 9;  // a bound that permits no request (E5)
inline constexpr int rounds_max = 8;

// P2. A fast vote ranks below every certificate of its epoch, and a bound like a fast vote of the epoch before.
[[nodiscard]] inline std::uint8_t fast_rank(int epoch) { return static_cast<std::uint8_t>(16 * epoch + 1); }
[[nodiscard]] inline std::uint8_t rank_of(int epoch, int round) {
  return static_cast<std::uint8_t>(16 * epoch + 2 + round);
}

// Sets of (round, request) are words with these bits.
[[nodiscard]] inline std::uint32_t bit(int round, Request request) { return 1U << (4 * round + request); }

// A certificate of Prepare or Accept votes. Rank 0 means none.
struct Lock {
  std::uint8_t rank = 0;
  Request request = 0;
  auto operator<=>(const Lock&) const = default;
};
[[nodiscard]] inline Lock higher(Lock held, Lock other) { return other.rank > held.rank ? other : held; }

// Also what a validator holds on entering an epoch.
struct Standing {
  Request named = 0;  // the fast vote, or else the bound
  Lock lock;
  bool lags = false;  // the member has not executed the previous number, and names a lock for that one
  auto operator<=>(const Standing&) const = default;
};

enum class Response : std::uint8_t { unasked, voted, refused };

struct Validator {
  std::uint32_t prepares = 0, accepts = 0;  // the votes sent, by bit()
  std::uint8_t confirms = 0;                // the final votes sent, by request
  std::uint8_t round = 0;
  Request prepared = 0, fast = 0, bound = 0;
  Lock lock;
  Response response = Response::unasked;  // to the wallet's current step
  auto operator<=>(const Validator&) const = default;
};
using Validators = std::array<Validator, 3>;

// The rules in one epoch. Each `on_` function returns whether the validator votes.
struct Rules {
  const Search& search;
  int epoch = 1;

  [[nodiscard]] bool breaks(Rule rule) const { return search.rule == rule; }
  bool on_attempt(Validator& validator, int round, Request request, Lock carried) const;  // P3
  bool on_prepared(Validator& validator, int round, Request request) const;               // P4
  bool on_accepted(Validator& validator, int round, Request request) const;               // P4
  bool on_fast_order(Validator& validator, Request request) const;                        // P5
  void on_standings(Validator& validator, Standing entry) const;                          // P7, narrowing

  [[nodiscard]] Standing standing_of(const Validator& validator) const;  // P6
  // Every way to enter the next epoch, if these certificates exist for the Byzantine member to name.
  [[nodiscard]] std::set<Standing> entries_after(const Validators& validators, std::set<Lock> certificates) const;

 private:
  [[nodiscard]] bool permits(const Validator& validator, Request request, Lock carried) const;
  void take_lock(Validator& validator, Lock lock) const;
  [[nodiscard]] Standing with_lock(Standing entry, Lock lock) const;
  [[nodiscard]] Standing entry_from(std::span<const Standing> quorum) const;
  void add_entries(const std::array<std::set<Standing>, 4>& by_member, std::set<Standing>& entries) const;
};

}  // namespace zef::model::attempts
