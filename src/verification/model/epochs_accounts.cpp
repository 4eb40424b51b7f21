// What validators do with an account in one epoch and between two: votes, leaving, execution (rules E3, E6 to E8).
#include "model/epochs_accounts.h"

#include <algorithm>

namespace zef::model::epochs::accounts {

// ---- what exists

bool Model::voted(const Validator& validator, int epoch, int number, int request) const {
  if (rule_ != Rule::votes_of_all_epochs) return validator.votes[epoch][number] == request;
  return std::ranges::any_of(validator.votes, [&](const auto& votes) { return votes[number] == request; });
}

bool Model::certified(const State& state, int epoch, int number, int request) const {
  if (legacy_ && epoch == 0) return legacy_->certified[number] == request;
  int votes = 0;
  for (int who = 0; who < scope_.committees.validators(); ++who)
    if (scope_.committees.has(epoch, who) && voted(state.validators[who], epoch, number, request)) ++votes;
  return votes >= honest_votes_needed;
}
bool Model::certified(const State& state, int number, int request) const {
  for (int epoch = 0; epoch < scope_.committees.epochs(); ++epoch)
    if (certified(state, epoch, number, request)) return true;
  return false;
}

bool Model::executable(const State& state, int epoch, int number, int request) const {
  if (is_lock(epoch, number, request) && state.decision == Decision::open) return false;
  return certified(state, epoch, number, request);
}

// ---- votes and standings

// E6: a request of an earlier epoch gets a vote up to the number after the one at which the account came into this epoch.
// Of an owner that is not honest, the requests are of whatever epoch helps.
bool Model::in_time(const State& state, const Validator& validator) const {
  if (scope_.owner != Owner::honest) return true;
  const std::optional<int> epoch = state.signed_for[validator.next];
  if (!epoch || *epoch > validator.epoch) return false;
  if (*epoch == validator.epoch) return true;
  if (rule_ == Rule::old_requests_one_epoch && *epoch + 1 < validator.epoch) return false;
  return rule_ != Rule::old_requests_refused &&
         validator.next <= validator.entered + (rule_ == Rule::old_requests_once ? 0 : 1);
}

bool Model::may_vote(const State& state, int who, int request) const {
  const Validator& validator = state.validators[who];
  if (!scope_.committees.has(validator.epoch, who) || validator.next == scope_.numbers) return false;
  if (validator.votes[validator.epoch][validator.next] != none) return false;
  if (validator.left && rule_ != Rule::leaving_binds_not) return false;  // E3
  // Broken: it has left this epoch before the account came into it.
  if (rule_ == Rule::left_unentered && validator.epoch + 1 < scope_.committees.epochs() &&
      validator.standings[validator.epoch] != 0)
    return false;
  if (validator.bound != none && validator.bound != request && rule_ != Rule::bound_ignored) return false;  // E5
  return in_time(state, validator);
}

bool Model::may_leave(const State& state, int who) const {
  const Validator& validator = state.validators[who];
  const bool locked = validator.next == 0 && is_lock(validator.epoch, 0, validator.votes[validator.epoch][0]);
  if (locked && state.decision != Decision::aborted && rule_ != Rule::locked_leaves) return false;
  return !validator.left && validator.epoch + 1 < scope_.committees.epochs() &&
         (scope_.committees.has(validator.epoch, who) || rule_ == Rule::left_unentered);
}

int Model::pending(const Validator& validator) const {
  if (validator.next == scope_.numbers || rule_ == Rule::pending_unsaid) return none;
  if (const int own = validator.votes[validator.epoch][validator.next]; own != none) return own;
  return rule_ == Rule::bound_unsaid ? none : validator.bound;
}

void Model::sign_standings(Validator& validator, int who) const {
  if (!validator.known) return;
  for (int epoch = 0; epoch + 1 < scope_.committees.epochs(); ++epoch) {
    const bool left =
        validator.epoch > epoch || (validator.left && (validator.epoch == epoch || rule_ == Rule::left_unentered));
    if (left && scope_.committees.has(epoch, who))
      validator.standings[epoch] |= 1U << standing_of(validator.next, pending(validator));
  }
}

// ---- execution

bool Model::takes(const Validator& validator, int epoch, int request) const {
  if (epoch >= validator.epoch) return true;
  return (validator.bound == request || validator.bound == several) && rule_ != Rule::old_certificates_refused;
}

void Model::execute(Validator& validator, int epoch) const {
  ++validator.next;
  validator.bound = none;
  if (epoch <= validator.epoch) return;
  validator.epoch = epoch;
  validator.left = false;
  validator.entered = validator.next;
}

Validator Model::child_of(const Validator& parent, int who) const {
  Validator child;
  const int newest = scope_.committees.epochs() - 1;
  child.epoch = rule_ == Rule::child_newest && scope_.committees.has(newest, who) ? newest : parent.epoch;
  child.left = parent.left && child.epoch == parent.epoch && rule_ != Rule::child_stays;
  sign_standings(child, who);
  return child;
}

// ---- what must hold

std::optional<std::string> Model::conflict(const State& state) const {
  for (int number = 0; number < scope_.numbers; ++number) {
    int requests = 0;
    for (int request = 1; request <= scope_.requests; ++request)
      if (certified(state, number, request)) ++requests;
    if (requests > 1) return "two certified requests at number " + std::to_string(number);
  }
  for (int epoch = 1; epoch < scope_.committees.epochs() && state.decision == Decision::confirmed; ++epoch)
    if (certified(state, epoch, 0, 1)) return "a lock is skipped whose instance is confirmed";
  return std::nullopt;
}

bool Model::refuses(const State& state, int who, int number, int request) const {
  const Validator& validator = state.validators[who];
  if (!validator.known || validator.next != number) return false;
  bool refused = false;
  for (int epoch = 0; epoch < scope_.committees.epochs(); ++epoch) {
    if (!executable(state, epoch, number, request)) continue;
    if (takes(validator, epoch, request)) return false;
    refused = true;
  }
  return refused;  // else it waits for its instance
}

std::optional<std::string> Model::refusal(const State& state) const {
  for (int number = 0; number < scope_.numbers; ++number)
    for (int request = 1; request <= scope_.requests; ++request) {
      if (!certified(state, number, request)) continue;
      for (int who = 0; who < scope_.committees.validators(); ++who)
        if (refuses(state, who, number, request))
          return "a certified request is refused by validator " + std::to_string(who);
    }
  return scope_.owner == Owner::honest ? stuck(state) : std::nullopt;
}

}  // namespace zef::model::epochs::accounts
