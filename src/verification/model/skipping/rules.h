// The model's validator (E3 to E5, E8, E12, P2 to P7, H10, H11), as pure functions on small values.
#pragma once

#include <array>
#include <bit>
#include <compare>

#include "model/skipping/searches.h"

namespace zef::model::skipping {

inline constexpr int epochs_max = 3;

using Request = std::uint8_t;       // 1 or 2; 0 means none
inline constexpr Request pair = 3;  // a bound of both

// A request in an epoch, as the subject of a vote or a lock. 0 means none, and a later epoch ranks higher.
using Ballot = std::uint8_t;
[[nodiscard]] inline Ballot ballot_of(int epoch, Request request) { return static_cast<Ballot>(2 * epoch + request); }
[[nodiscard]] inline int epoch_of(Ballot ballot) { return (ballot - 1) / 2; }
[[nodiscard]] inline Request request_of(Ballot ballot) { return static_cast<Request>((ballot - 1) % 2 + 1); }
using Ballots = std::uint8_t;  // a set

// Also what a validator receives on entering an epoch.
struct Standing {
  Request named = 0;  // the fast vote, or else the bound
  Ballot lock = 0;
  [[nodiscard]] std::uint32_t bit() const { return 1U << (4 * lock + named); }
};
using Standings = std::uint32_t;  // a set, by Standing::bit()

void for_each_in(Standings set, auto visit) {
  for (; set != 0; set &= set - 1) {
    const int index = std::countr_zero(set);
    visit(Standing{static_cast<Request>(index % 4), static_cast<Ballot>(index / 4)});
  }
}

struct Validator {
  std::array<Standings, epochs_max> given{};  // by epoch
  std::uint8_t epoch = 0;                     // the account's
  std::uint8_t learned = 0;                   // the shard's (H10)
  Request fast = 0, prepared = 0, bound = 0;
  std::uint8_t kept = 0;  // 1 + what its standing for the preceding epoch names; 0: it has kept none
  Ballot lock = 0, inherited = 0;
  Ballots prepares = 0, confirms = 0;  // the votes sent
  bool has_opened = false;             // it has executed the opening, and the child starts in `epoch`
  std::uint8_t child_votes_from = 0;   // the earliest epoch in which it may vote for the child
  auto operator<=>(const Validator&) const = default;
};
using Validators = std::array<Validator, 4>;

// The `on_` functions change nothing if the validator refuses.
struct Rules {
  const Search& search;

  [[nodiscard]] int epochs() const { return static_cast<int>(search.members.size()); }
  [[nodiscard]] bool breaks(Rule rule) const { return search.rule == rule; }
  [[nodiscard]] bool is_member(std::size_t seat, int epoch) const {
    return (search.members[static_cast<std::size_t>(epoch)] >> seat & 1) != 0;
  }

  // `prepared` are the certificates of Prepare votes.
  void on_fast_order(Validator& validator, Request request) const;
  void on_attempt(Validator& validator, Request request, Ballots prepared) const;
  void on_release(Validator& validator, Request request, Ballots prepared) const;
  void on_standings(Validator& validator, int left, Standing entry) const;
  void on_opening(Validator& validator) const;
  // Adds the standings with which the validator would respond now.
  void give_standings(Validator& validator, std::size_t seat) const;
  // The bound and lock of every quorum of standings for this epoch.
  [[nodiscard]] Standings entries_after(const Validators& validators, int epoch, Ballots prepared) const;

 private:
  [[nodiscard]] bool votes(const Validator& validator) const;
  [[nodiscard]] bool skips(const Validator& validator, int later) const;
};

}  // namespace zef::model::skipping
