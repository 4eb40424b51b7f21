// The bound (rule E5) as validators store it: no request, one request, or a pair that lists two and stands for all.
// Mirrors VerifiedStandings::bound for a committee of four equal members.
#pragma once

#include <bit>
#include <span>

#include "model/epochs_rules.h"

namespace zef::model::epochs::bounds {

inline constexpr int requests_max = 4;  // that the owner signs for one sequence number

// A bit for each request. A standing or a bound lists at most two.
using Requests = unsigned;
inline constexpr Requests requests_end = 1U << requests_max;
// A bit for each value of Requests: the standings that a member has signed, or the bounds that standings can give.
using Choices = unsigned;

constexpr bool is_pair(Requests requests) { return std::popcount(requests) == 2; }
constexpr bool has(Choices choices, Requests requests) { return (choices >> requests & 1) != 0; }

// How a validator reads standings.
struct Reading {
  Requests possible = 0;  // other requests are ignored where a standing names them alone
  Rule rule = Rule::as_written;
};

// The bounds that one standing from each of 3 or 4 members can give. There are several where the order of the members
// decides which requests a pair lists.
[[nodiscard]] Choices bounds_of(std::span<const Requests> shown, const Reading& reading);
// The bounds that any quorum can give, from the standings that each of the four members has signed.
[[nodiscard]] Choices bounds_of_any(std::span<const Choices> standings, const Reading& reading);
// E12: the stored bound after standings that give the bound `shown`.
[[nodiscard]] Requests narrowed(Requests stored, Requests shown, Rule rule);

}  // namespace zef::model::epochs::bounds
