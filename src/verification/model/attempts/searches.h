// An explicit-state model of rules P1 to P9, for one sequence number of one account (docs/internals/testing.md#the-model-of-attempts).
//
// A committee has three honest validators and a Byzantine one that signs everything, so two honest votes make a
// certificate. The adversary delivers any message at any time. It holds an attempt and its secret for every request in
// each of the first `rounds` rounds, which covers a Byzantine owner, copies of a key, members and strangers.
//
// An epoch never depends on a later one, so it runs to its end first, and passes on every way to enter the next. The
// search starts in epoch 1. Epoch 0 is a retired committee whose keys may have leaked.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace zef::model::attempts {

// Each rule but the first removes one part of the protocol.
enum class Rule {
  as_written,
  two_prepares_in_a_round,
  prepare_not_durable,
  lock_ignored,
  any_certificate_unlocks,
  fast_vote_ignored,
  bound_ignored,
  retired_certificate_outranks,
  lock_in_earlier_round,
  no_accept_step,
  fast_vote_after_prepare,
  votes_after_leaving,
  lowest_lock_inherited,
  lagging_lock_counts,
  past_standing_without_lock,
  narrowing_drops_lock,
  lost_votes_checked_beside_lock,
  nothing_carried,
  standing_without_certificate,
  lock_keeps_bound,
  no_secret,
};

// The wallet whose liveness is checked.
enum class Wallet {
  absent,
  alone,     // from every state, it gets a certificate from the three honest validators
  contested  // it does so by round 5, while the adversary acts between any two of its messages
};

struct Search {
  std::string_view name;
  std::uint8_t requests = 0;     // 1 to 3, numbered from 1
  std::uint8_t fast_orders = 0;  // requests 1 to this one also have a fast order
  std::vector<int> rounds;       // the adversary's, for each epoch
  Wallet wallet = Wallet::absent;
  bool leaked = false;  // epoch 0 forges a certificate for every request
  Rule rule = Rule::as_written;
};

struct SearchResult {
  std::uint64_t states = 0;
  // The violated property: "I1", "R7" (a false report of a lost vote), "no loss" (a way to enter the next epoch does not
  // list the certified request), "alone" or "contested". Empty if all hold.
  std::string violated;
  std::string trace;  // the steps to the violation
};

[[nodiscard]] SearchResult run(const Search& search);

// The searches in which all properties must hold.
[[nodiscard]] std::span<const Search> passing_searches();
// Larger ones, which take up to a minute each.
[[nodiscard]] std::span<const Search> long_searches();
// The searches that must find a violation: one for each broken rule, and one for each limit of fast orders.
[[nodiscard]] std::span<const Search> failing_searches();

}  // namespace zef::model::attempts
