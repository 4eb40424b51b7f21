// What an honest owner can reach from any state by the answers of honest validators alone: they move the account to the
// newest epoch, and its next request gets their votes.
#include <algorithm>
#include <vector>

#include "base/check.h"
#include "model/epochs_accounts.h"

namespace zef::model::epochs::accounts {

// By certificates of its own requests, each the newest that the validator takes.
bool Model::catch_up_to(const State& state, Validator& validator, int next) const {
  while (validator.next < next) {
    std::optional<int> newest;
    for (int epoch = 0; epoch < scope_.committees.epochs(); ++epoch)
      if (executable(state, epoch, validator.next, 1) && takes(validator, epoch, 1)) newest = epoch;
    if (!newest) return false;
    execute(validator, *newest);
  }
  return true;
}

std::optional<std::string> Model::move_all_to(State& state, int epoch) const {
  struct Standing {
    int next;
    int pending;
  };
  std::vector<Standing> standings;
  int highest = 0;
  for (int who = 0; who < scope_.committees.validators(); ++who) {
    if (!scope_.committees.has(epoch - 1, who)) continue;
    Validator& validator = state.validators[who];
    if (validator.epoch < epoch - 1) return "a validator cannot leave epoch " + std::to_string(epoch - 1);
    if (validator.epoch == epoch - 1) validator.left = true;
    standings.push_back({validator.next, pending(validator)});
    highest = std::max(highest, validator.next);
  }
  for (int who = 0; who < scope_.committees.validators(); ++who) {
    Validator& validator = state.validators[who];
    if (!scope_.committees.has(epoch, who) || validator.epoch >= epoch) continue;
    if (!catch_up_to(state, validator, highest)) return "a certificate is missing or refused";
    if (validator.epoch >= epoch) continue;
    Shown shown;
    for (const Standing& one : standings) shown.add(one.next == validator.next ? one.pending : Shown::below);
    const std::optional<int> bound = bound_by(shown);
    ZEF_CHECK(bound);
    enter(validator, epoch, *bound);
  }
  return std::nullopt;
}

std::optional<std::string> Model::certify_next(State& state) const {
  const int newest = scope_.committees.epochs() - 1;
  int number = 0;
  while (number < scope_.numbers && certified(state, number, 1)) ++number;
  if (number == scope_.numbers) return std::nullopt;
  if (!state.signed_for[number]) state.signed_for[number] = newest;
  for (int who = 0; who < scope_.committees.validators(); ++who) {
    if (!scope_.committees.has(newest, who)) continue;
    Validator& validator = state.validators[who];
    if (!catch_up_to(state, validator, number)) return "a certificate is missing or refused";
    if (validator.votes[newest][number] != 1 && !may_vote(state, who, 1))
      return "validator " + std::to_string(who) + " refuses its only request";
  }
  return std::nullopt;
}

std::optional<std::string> Model::stuck(State state) const {
  std::optional<std::string> why;
  for (int epoch = 1; epoch < scope_.committees.epochs() && !why; ++epoch) why = move_all_to(state, epoch);
  if (!why) why = certify_next(state);
  return why ? std::optional("the honest owner is stuck: " + *why) : why;
}

}  // namespace zef::model::epochs::accounts
