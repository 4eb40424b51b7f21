// How an account enters an epoch (rules E4 and E5): what a quorum of the old committee's standings says, and all that the
// adversary can make of those that were ever signed.
#include <algorithm>

#include "model/epochs_accounts.h"

namespace zef::model::epochs::accounts {
namespace {

constexpr int members = honest_members + 1;
constexpr int quorum = 3;

}  // namespace

void enter(Validator& validator, int epoch, int bound) {
  validator.epoch = epoch;
  validator.left = false;
  validator.bound = bound;
  validator.entered = validator.next;
}

std::optional<int> Model::bound_by(const Shown& shown) const {
  if (shown.saying[Shown::above] > 0) return rule_ == Rule::behind ? std::optional(none) : std::nullopt;
  int missing = members - shown.count;
  if (rule_ == Rule::two_standings) missing = std::min(missing, 1);
  if (rule_ == Rule::missing_ignored) missing = 0;
  const auto may_be_certified = [&](int standings) { return standings > 0 && standings + missing >= quorum - 1; };
  const int naming_all = shown.saying[several];
  if (may_be_certified(naming_all)) return several;
  int bound = none;
  for (int request = 1; request <= scope_.requests; ++request) {
    if (shown.saying[request] == 0 || !may_be_certified(shown.saying[request] + naming_all)) continue;
    if (bound == none)
      bound = request;
    else if (rule_ != Rule::first_of_two)
      bound = several;
  }
  return bound;
}

// Whatever the owner signed can be pending; of two requests, both.
unsigned Model::byzantine_standings(int next) const {
  const bool one = scope_.owner != Owner::signs_all;
  const int shown = one && rule_ != Rule::pending_unproven ? 1 : scope_.requests;
  unsigned lock_text = (1U << (shown + 1)) - 1;
  if (!one && scope_.requests > 1) lock_text |= 1U << several;
  if (next > 0) lock_text |= 1U << Shown::below;
  return lock_text;
}

unsigned Model::honest_standings(const Validator& validator, int epoch, int next) const {
  const unsigned standings = validator.standings[epoch];
  const int from = standing_of(next, none);
  unsigned lock_text = standings >> from & ((1U << (several + 1)) - 1);
  if ((standings & ((1U << from) - 1)) != 0) lock_text |= 1U << Shown::below;
  if (rule_ == Rule::behind && standings >> standing_of(next + 1, none) != 0) lock_text |= 1U << Shown::above;
  return lock_text;
}

unsigned Model::bounds_by(const State& state, int epoch, int next) const {
  if (legacy_ && epoch == 0) return legacy_->bounds[next];
  std::array<unsigned, members> lock_text{byzantine_standings(next)};
  int count = 1;
  for (int who = 0; who < scope_.committees.validators(); ++who)
    if (scope_.committees.has(epoch, who)) lock_text[count++] = honest_standings(state.validators[who], epoch, next);
  Shown shown;
  unsigned bounds = 0;
  add_bounds(lock_text, shown, bounds);
  return bounds;
}

// Each member shows one standing, or none.
void Model::add_bounds(std::span<const unsigned> members_left, Shown& shown, unsigned& bounds) const {
  if (members_left.empty()) {
    if (shown.count < (rule_ == Rule::two_standings ? 2 : quorum)) return;
    if (const std::optional<int> bound = bound_by(shown)) bounds |= 1U << *bound;
    return;
  }
  add_bounds(members_left.subspan(1), shown, bounds);
  for (int lock_text = 0; lock_text <= Shown::above; ++lock_text) {
    if ((members_left.front() >> lock_text & 1) == 0) continue;
    shown.add(lock_text);
    add_bounds(members_left.subspan(1), shown, bounds);
    shown.add(lock_text, -1);
  }
}

Legacy Model::legacy_of(const State& state) const {
  Legacy legacy;
  for (int number = 0; number < scope_.numbers; ++number)
    for (int request = 1; request <= scope_.requests; ++request)
      if (certified(state, number, request)) legacy.certified[number] = request;
  for (int next = 0; next <= scope_.numbers; ++next) legacy.bounds[next] = bounds_by(state, 1, next);
  return legacy;
}

}  // namespace zef::model::epochs::accounts
