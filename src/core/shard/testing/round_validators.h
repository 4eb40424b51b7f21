// Fixture for tests of rules P.
#pragma once

#include "protocol/testing/test_attempt.h"
#include "shard/testing/four_validators.h"

namespace zef::shard::testing {

struct RoundValidators : FourValidators {
  WallTime now{std::chrono::seconds(1'800'000'000)};
  const Request x = request(pay(net.uid(1), 10), 0);
  const Request y = request(pay(net.uid(2), 20), 0);

  [[nodiscard]] TestAttempt attempt(const Request& request, std::uint32_t round, std::uint8_t salt = 0) const {
    return {net, request, alice.key(), round, salt};
  }
  // An hour passes first, so that P8 does not interfere.
  ShardOutput prepare(std::size_t at, const TestAttempt& attempt, codec::Rare<RoundCertificate> carried = {}) {
    now += std::chrono::hours(1);
    return prepare_now(at, attempt, std::move(carried));
  }
  ShardOutput prepare_now(std::size_t at, const TestAttempt& attempt, codec::Rare<RoundCertificate> carried = {}) {
    return took(at, shards[at].handle(verify(net, SubmitAttempt{attempt.order, std::move(carried)}).value(), now));
  }
  ShardOutput release(std::size_t at, Release release) {
    return took(at, shards[at].handle(verify(net, std::move(release)).value(), now));
  }

  // The member's standing of either kind, and its lock.
  [[nodiscard]] std::pair<ShownStanding, codec::Rare<Release>> standing_of(std::size_t at, std::uint64_t epoch = 0) {
    const ShardOutput outcome = took(at, shards[at].leave(alice.account(), Epoch(epoch)));
    const auto* locked = std::get_if<StandingToSign>(&outcome.answer);
    if (locked == nullptr) return {{leave(at, epoch).value(), {}}, {}};
    return {signed_by(at, locked->to_sign()), *locked->lock};
  }
  [[nodiscard]] ShownStanding signed_by(std::size_t at, const LockedStanding& locked) const {
    const BatchSignature signature = net.sign(locked, net.validator_key(at, locked.standing.epoch));
    return {{locked.standing, ValidatorIndex(static_cast<std::uint16_t>(at)), signature}, locked.lock};
  }
  ShardOutput show_locked(std::size_t at, const std::vector<ShownStanding>& standings,
                          const codec::Rare<Release>& highest) {
    const auto verified = VerifiedStandings::check(net.network(), caches, alice.account(), standings, highest);
    return verified ? took(at, shards[at].enter(*verified)) : ShardOutput{.answer = verified.error()};
  }
  // Enters the next epoch with the standings of these members, and their highest lock.
  ShardOutput enter_locked(std::size_t at, const std::vector<std::size_t>& who, std::uint64_t from = 0) {
    std::vector<ShownStanding> standings;
    codec::Rare<Release> highest;
    for (const std::size_t member : who) {
      auto [standing, lock] = standing_of(member, from);
      standings.push_back(std::move(standing));
      if (lock && (!highest || lock->rank() > highest->rank())) highest = std::move(lock);
    }
    return show_locked(at, standings, highest);
  }
};

template <class Kind>
[[nodiscard]] bool is_round_vote(const ShardOutput& outcome) {
  const auto* vote = std::get_if<RoundVote>(&outcome.answer);
  return vote != nullptr && std::holds_alternative<Kind>(vote->kind);
}
[[nodiscard]] inline bool is_final_vote(const ShardOutput& outcome, const Value& value) {
  const auto* vote = std::get_if<VoteToSign>(&outcome.answer);
  return vote != nullptr && vote->value == value;
}
// The refusal, if it is of this kind and has changed nothing.
template <class Why>
[[nodiscard]] std::optional<Why> refusal_in(const ShardOutput& outcome) {
  const auto* refusal = std::get_if<Refusal>(&outcome.answer);
  const auto* why = refusal != nullptr ? std::get_if<Why>(refusal) : nullptr;
  return why != nullptr && outcome.records.empty() ? std::optional(*why) : std::nullopt;
}

}  // namespace zef::shard::testing
