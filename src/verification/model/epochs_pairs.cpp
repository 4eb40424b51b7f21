#include "model/epochs_pairs.h"

#include <algorithm>
#include <array>
#include <vector>

#include "model/epochs_committees.h"

namespace zef::model::epochs::bounds {
namespace {

constexpr int members = honest_members + 1;
constexpr std::size_t quorum = 3;

using Ranks = std::array<int, requests_max>;

// The pairs of ranked requests that leave out no request of a higher rank.
Choices highest_pairs(const Ranks& ranks) {
  Ranks sorted = ranks;
  std::ranges::sort(sorted, std::greater());
  Choices pairs = 0;
  for (int one = 0; one < requests_max; ++one)
    for (int other = 0; other < one; ++other)
      if (ranks[one] + ranks[other] == sorted[0] + sorted[1]) pairs |= 1U << (1U << one | 1U << other);
  return pairs;
}

// Each remaining member shows one of its standings, or none.
Choices bounds_after(std::vector<Requests>& shown, std::span<const Choices> remaining, const Reading& reading) {
  if (remaining.empty()) return shown.size() < quorum ? 0 : bounds_of(shown, reading);
  Choices bounds = bounds_after(shown, remaining.subspan(1), reading);
  for (Requests standing = 0; standing < requests_end; ++standing) {
    if (!has(remaining.front(), standing)) continue;
    shown.push_back(standing);
    bounds |= bounds_after(shown, remaining.subspan(1), reading);
    shown.pop_back();
  }
  return bounds;
}

}  // namespace

Choices bounds_of(std::span<const Requests> shown, const Reading& reading) {
  Ranks alone{};
  Ranks listed{};
  int pairs = 0;
  Choices named_pairs = 0;
  for (Requests standing : shown) {
    if (!is_pair(standing) || reading.rule == Rule::pairs_filtered) standing &= reading.possible;
    if (is_pair(standing)) {
      ++pairs;
      named_pairs |= 1U << standing;
    }
    for (int request = 0; request < requests_max; ++request)
      if ((standing >> request & 1) != 0) ++(is_pair(standing) ? listed : alone)[request];
  }
  const int missing = members - static_cast<int>(shown.size());
  const auto may_be_certified = [&](int weight) { return weight + missing >= honest_votes_needed; };
  Requests candidates = 0;
  for (int request = 0; request < requests_max; ++request)
    if (alone[request] > 0 && may_be_certified(alone[request] + pairs)) candidates |= 1U << request;
  if (!may_be_certified(pairs) && std::popcount(candidates) < 2) return 1U << candidates;

  const bool verbatim = reading.rule == Rule::pair_stored_verbatim;
  if (verbatim && may_be_certified(pairs)) return named_pairs;
  Ranks ranks{};
  for (int request = 0; request < requests_max; ++request) {
    const int weight = alone[request] + listed[request];
    if (may_be_certified(pairs) ? weight == 0 : (candidates >> request & 1) == 0) continue;
    // By all the weight behind it, then by the weight that names it alone. An impossible request comes last.
    const bool counts = !verbatim && (reading.possible >> request & 1) != 0;
    ranks[request] = 1 + (counts ? weight * (members + 1) + alone[request] : 0);
  }
  return highest_pairs(ranks);
}

Choices bounds_of_any(std::span<const Choices> standings, const Reading& reading) {
  std::vector<Requests> shown;
  return bounds_after(shown, standings, reading);
}

Requests narrowed(Requests stored, Requests shown, Rule rule) {
  if (rule == Rule::bound_never_narrows) return stored;
  if (rule == Rule::literal_intersection) return stored & shown;
  if (is_pair(shown)) return stored;
  return is_pair(stored) ? shown : stored & shown;
}

}  // namespace zef::model::epochs::bounds
