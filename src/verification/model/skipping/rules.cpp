#include "model/skipping/rules.h"

#include <algorithm>

namespace zef::model::skipping {
namespace {

Ballot highest_lock(const Validator& validator) { return std::max(validator.lock, validator.inherited); }

// P2.
Request bound_in_force(const Validator& validator) {
  const Ballot lock = highest_lock(validator);
  return lock != 0 && epoch_of(lock) + 1 >= validator.epoch ? 0 : validator.bound;
}

Standing standing_of(const Validator& validator) {
  return {validator.fast != 0 ? validator.fast : bound_in_force(validator), highest_lock(validator)};
}

// E3 and P7, for an epoch before the account's.
Standing past_standing_of(const Validator& validator, int epoch) {
  const bool has_kept = validator.kept != 0 && epoch + 1 == validator.epoch;
  const bool names_lock = validator.inherited != 0 && epoch_of(validator.inherited) <= epoch;
  return {has_kept ? static_cast<Request>(validator.kept - 1) : validator.bound,
          names_lock ? validator.inherited : Ballot{0}};
}

void add(Ballots& votes, const Validator& validator, Request request) {
  votes |= static_cast<Ballots>(1U << ballot_of(validator.epoch, request));
}

// E5 and P7.
Standing entry_from(std::initializer_list<Standing> quorum) {
  const auto naming = [&](Request request) { return std::ranges::count(quorum, request, &Standing::named); };
  const auto may_be_certified = [&](std::ptrdiff_t weight) { return weight + 4 - std::ssize(quorum) >= 2; };
  Standing entry{0, std::ranges::max(quorum, {}, &Standing::lock).lock};
  if (naming(pair) > 0 && may_be_certified(naming(pair))) entry.named = pair;
  for (const Request request : {Request{1}, Request{2}})
    if (naming(request) > 0 && may_be_certified(naming(request) + naming(pair))) entry.named |= request;
  return entry;
}

}  // namespace

// H10.
bool Rules::votes(const Validator& validator) const {
  return validator.epoch >= validator.learned || (breaks(Rule::votes_in_ended_epoch) && validator.epoch > 0);
}

// H11.
bool Rules::skips(const Validator& validator, int later) const {
  if (validator.fast != 0 && !breaks(Rule::skips_with_vote)) return false;
  if (validator.bound != 0 && !breaks(Rule::skips_with_bound)) return false;
  if (highest_lock(validator) != 0 && !breaks(Rule::skips_with_lock)) return false;
  if (validator.learned <= later && !breaks(Rule::skips_before_epoch_is_logged)) return false;
  const auto seats = std::span(search.members).first(static_cast<std::size_t>(later) + 1).subspan(validator.epoch);
  return std::ranges::count(seats, seats.front()) == std::ssize(seats) || breaks(Rule::skips_new_seats);
}

// P5.
void Rules::on_fast_order(Validator& validator, Request request) const {
  if (!votes(validator) || highest_lock(validator) != 0 || validator.prepared != 0 || validator.fast != 0) return;
  if (validator.bound != 0 && validator.bound != request) return;
  validator.fast = request;
  add(validator.confirms, validator, request);
}

// P3. The attempt carries the highest certificate for its request.
void Rules::on_attempt(Validator& validator, Request request, Ballots prepared) const {
  if (!votes(validator) || validator.prepared != 0 || validator.fast != 0) return;
  int carried = validator.epoch;
  while (carried >= 0 && (prepared >> ballot_of(carried, request) & 1) == 0) --carried;
  const Ballot lock = highest_lock(validator);
  if (lock != 0 && carried < epoch_of(lock)) return;
  const Request bound = bound_in_force(validator);
  if (bound != 0 && bound != request && (carried < 0 || carried + 1 < validator.epoch)) return;
  validator.prepared = request;
  add(validator.prepares, validator, request);
}

// P4.
void Rules::on_release(Validator& validator, Request request, Ballots prepared) const {
  const Ballot lock = ballot_of(validator.epoch, request);
  if (!votes(validator) || (prepared >> lock & 1) == 0) return;
  validator.prepared = request;
  validator.lock = lock;
  validator.fast = 0;
  add(validator.confirms, validator, request);
}

// E4, and E12 for an account that has entered.
void Rules::on_standings(Validator& validator, int left, Standing entry) const {
  if (validator.epoch > left) {
    if (validator.epoch > left + 1 || validator.bound == 0) return;
    validator.bound &= entry.named;
    validator.inherited = std::max(validator.inherited, entry.lock);
    return;
  }
  const bool has_standing = validator.epoch == left || skips(validator, left);
  validator.kept = has_standing ? static_cast<std::uint8_t>(1 + standing_of(validator).named) : 0;
  validator.inherited = std::max(highest_lock(validator), entry.lock);
  validator.epoch = static_cast<std::uint8_t>(left + 1);
  validator.bound = entry.named;
  validator.fast = validator.prepared = validator.lock = 0;
}

// E8. The child's shard knows no more than the opening effect carries.
void Rules::on_opening(Validator& validator) const {
  const auto learned = breaks(Rule::child_votes_in_ended_epoch)
                           ? std::min<std::uint8_t>(validator.learned, validator.epoch + 1)
                           : validator.learned;
  validator = {.given = validator.given,
               .epoch = validator.epoch,
               .learned = static_cast<std::uint8_t>(epochs()),
               .has_opened = true,
               .child_votes_from = std::max(validator.epoch, learned)};
}

// A validator that has executed the number gives no standing with which another could enter before executing it.
void Rules::give_standings(Validator& validator, std::size_t seat) const {
  for (int epoch = 0; epoch < epochs() && !validator.has_opened; ++epoch) {
    Standings& given = validator.given[static_cast<std::size_t>(epoch)];
    if (!is_member(seat, epoch)) continue;
    if (epoch < validator.epoch)
      given |= past_standing_of(validator, epoch).bit();
    else if (epoch == validator.epoch && epoch < validator.learned)
      given |= standing_of(validator).bit();
    else if (epoch > validator.epoch && skips(validator, epoch))
      given |= Standing{}.bit();
  }
}

Standings Rules::entries_after(const Validators& validators, int epoch, Ballots prepared) const {
  // The Byzantine member names any fast orders, and any lock that exists.
  const Standings orders = search.orders == Orders::attempts ? 0b1 : search.requests == 1 ? 0b11 : 0b1111;
  Standings byzantine = orders;
  for (int lock = 1; lock <= ballot_of(epoch, 2); ++lock)
    if ((prepared >> lock & 1) != 0) byzantine |= orders << (4 * lock);

  std::array<Standings, 3> honest{};
  for (std::size_t seat = 0, at = 0; seat < validators.size(); ++seat)
    if (is_member(seat, epoch)) honest.at(at++) = validators[seat].given[static_cast<std::size_t>(epoch)];
  Standings entries = 0;
  for (std::size_t i = 0; i < honest.size(); ++i)
    for_each_in(honest[i], [&](Standing a) {
      for_each_in(honest[(i + 1) % 3], [&](Standing b) {
        for_each_in(byzantine, [&](Standing z) { entries |= entry_from({a, b, z}).bit(); });
        for_each_in(i == 0 ? honest[2] : 0, [&](Standing c) {
          entries |= entry_from({a, b, c}).bit();
          for_each_in(byzantine, [&](Standing z) { entries |= entry_from({a, b, c, z}).bit(); });
        });
      });
    });
  return entries;
}

}  // namespace zef::model::skipping
