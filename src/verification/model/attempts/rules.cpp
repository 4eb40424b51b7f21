#include "model/attempts/rules.h"

#include <algorithm>
#include <utility>

namespace zef::model::attempts {
namespace {

void enter_round(Validator& validator, int round, Request request) {
  if (round < validator.round) return;
  validator.round = static_cast<std::uint8_t>(round);
  validator.prepared = request;
}

// P3, condition 2.
bool is_free(const Validator& validator, int round, Request request) {
  return round > validator.round ||
         (round == validator.round && (validator.prepared == 0 || validator.prepared == request));
}

void cast_final_vote(Validator& validator, Request request) {
  validator.confirms |= static_cast<std::uint8_t>(1U << request);
}

}  // namespace

// P3, condition 3.
bool Rules::permits(const Validator& validator, Request request, Lock carried) const {
  if (breaks(Rule::nothing_carried)) carried = {};
  if (breaks(Rule::any_certificate_unlocks) && carried.rank > 0) return true;
  const int rank = breaks(Rule::retired_certificate_outranks) && carried.rank > 0 ? 255 : carried.rank;
  if ((rank < validator.lock.rank || (rank > 0 && carried.request != request)) && !breaks(Rule::lock_ignored))
    return false;
  if (validator.fast != 0 && validator.fast != request && rank < fast_rank(epoch) && !breaks(Rule::fast_vote_ignored))
    return false;
  const bool outranks_bound = rank > fast_rank(epoch - 1) && !breaks(Rule::lock_keeps_bound);
  return validator.bound == 0 || validator.bound == request || outranks_bound || breaks(Rule::bound_ignored);
}

// P2.
void Rules::take_lock(Validator& validator, Lock lock) const {
  validator.lock = higher(validator.lock, lock);
  if (validator.lock.rank > fast_rank(epoch)) validator.fast = 0;
  if (validator.lock.rank > fast_rank(epoch - 1) && !breaks(Rule::lock_keeps_bound)) validator.bound = 0;
}

bool Rules::on_attempt(Validator& validator, int round, Request request, Lock carried) const {
  const bool free =
      breaks(Rule::two_prepares_in_a_round) ? round >= validator.round : is_free(validator, round, request);
  if (!free || !permits(validator, request, carried)) return false;
  enter_round(validator, round, request);
  validator.prepares |= bit(round, request);
  return true;
}

bool Rules::on_prepared(Validator& validator, int round, Request request) const {
  if (round < validator.round && !breaks(Rule::lock_in_earlier_round)) return false;
  enter_round(validator, round, request);
  take_lock(validator, {rank_of(epoch, round), request});
  if (round == 0 || breaks(Rule::no_accept_step))
    cast_final_vote(validator, request);
  else
    validator.accepts |= bit(round, request);
  return true;
}

bool Rules::on_accepted(Validator& validator, int round, Request request) const {
  enter_round(validator, round, request);
  take_lock(validator, {rank_of(epoch, round), request});
  cast_final_vote(validator, request);
  return true;
}

bool Rules::on_fast_order(Validator& validator, Request request) const {
  if (!is_free(validator, 0, request) && !breaks(Rule::fast_vote_after_prepare)) return false;
  if (!permits(validator, request, {})) return false;
  enter_round(validator, 0, request);
  if (validator.lock.rank < fast_rank(epoch)) validator.fast = request;
  cast_final_vote(validator, request);
  return true;
}

// A validator with a lock may have a void bound on record, so it narrows too.
void Rules::on_standings(Validator& validator, Standing entry) const {
  if (validator.bound == 0 && validator.lock.rank == 0) return;
  if (entry.named != pair)
    validator.bound = validator.bound == pair || validator.bound == entry.named ? entry.named : 0;
  if (!breaks(Rule::narrowing_drops_lock)) take_lock(validator, entry.lock);
}

Standing Rules::standing_of(const Validator& validator) const {
  if (breaks(Rule::standing_without_certificate) && validator.lock.rank > 0) return {validator.lock.request, {}};
  return {validator.fast != 0 ? validator.fast : validator.bound, validator.lock};
}

// The entry of a validator that inherits this lock too.
Standing Rules::with_lock(Standing entry, Lock lock) const {
  const bool takes_lowest = breaks(Rule::lowest_lock_inherited) && entry.lock.rank > 0 && lock.rank > 0;
  entry.lock = takes_lowest ? std::min(entry.lock, lock) : higher(entry.lock, lock);
  if (entry.lock.rank > fast_rank(epoch) && !breaks(Rule::lock_keeps_bound)) entry.named = 0;
  return entry;
}

// P7 and E5.
Standing Rules::entry_from(std::span<const Standing> quorum) const {
  const auto naming = [&](Request request) { return std::ranges::count(quorum, request, &Standing::named); };
  const auto may_be_certified = [&](std::ptrdiff_t weight) {
    return weight > 0 && weight + 4 - std::ssize(quorum) >= 2;
  };
  Standing entry;
  if (may_be_certified(naming(pair))) entry.named = pair;
  for (Request request = 1; request <= search.requests; ++request)
    if (naming(request) > 0 && may_be_certified(naming(request) + naming(pair)))
      entry.named = entry.named != 0 ? pair : request;
  if (breaks(Rule::lagging_lock_counts) && std::ranges::any_of(quorum, &Standing::lags)) return entry;
  for (const Standing& standing : quorum) entry = with_lock(entry, standing.lock);
  return entry;
}

// Adds the entry of each quorum: all four members, or any three.
void Rules::add_entries(const std::array<std::set<Standing>, 4>& by_member, std::set<Standing>& entries) const {
  for (const Standing& a : by_member[0])
    for (const Standing& b : by_member[1])
      for (const Standing& c : by_member[2]) {
        entries.insert(entry_from(std::array{a, b, c}));
        for (const Standing& d : by_member[3]) {
          entries.insert(entry_from(std::array{a, b, c, d}));
          for (const auto& three : {std::array{a, b, d}, std::array{a, c, d}, std::array{b, c, d}})
            entries.insert(entry_from(three));
        }
      }
}

std::set<Standing> Rules::entries_after(const Validators& validators, std::set<Lock> certificates) const {
  constexpr Standing lagging{.named = 0, .lock = {}, .lags = true};
  const auto is_idle = [](const Validator& validator) { return validator.prepared == 0; };
  std::array<std::set<Standing>, 4> by_member;  // the last member is the Byzantine one
  for (std::size_t i = 0; i < validators.size(); ++i) {
    by_member[i] = {standing_of(validators[i])};
    if (breaks(Rule::votes_after_leaving)) by_member[i].insert(Standing{});  // given before its votes
    if (is_idle(validators[i]) && epoch == 1) by_member[i].insert(lagging);
  }
  certificates.insert(Lock{});
  by_member[3] = {lagging, Standing{}};
  for (const Lock& lock : breaks(Rule::standing_without_certificate) ? std::set<Lock>() : certificates) {
    for (Request named = 0; named <= search.fast_orders; ++named) by_member[3].insert({named, lock});
    if (search.fast_orders > 1) by_member[3].insert({pair, lock});
  }

  // A member that stays in the committee enters with its own lock too. It then names the inherited lock in its past
  // standing, or its new bound if it has kept no standing. Those standings make further entries.
  std::set<Standing> entries;
  for (std::size_t known = SIZE_MAX; std::exchange(known, entries.size()) != entries.size();) {
    add_entries(by_member, entries);
    for (const Standing& entry : std::set(entries))
      for (std::size_t i = 0; i < validators.size(); ++i) {
        const Standing own = standing_of(validators[i]);
        const Standing entered = with_lock(entry, own.lock);
        entries.insert(entered);
        by_member[i].insert({own.named, breaks(Rule::past_standing_without_lock) ? Lock{} : entered.lock});
        if (is_idle(validators[i])) by_member[i].insert(entry);
      }
  }
  return entries;
}

}  // namespace zef::model::attempts
