#include "model/epochs_decision.h"

#include <algorithm>

namespace zef::model::epochs::decision {
namespace {

std::string lock_text(LockOn lock) {
  return std::string(lock.decision == 0 ? "A" : "B") + " of round " + std::to_string(lock.round);
}

model::Rule rule_of_instance(Rule rule) {
  if (rule == Rule::ignore_lock) return model::Rule::ignore_lock;
  return rule == Rule::lower_lock ? model::Rule::lower_lock : model::Rule::as_written;
}

bool approved(const State& state, LockOn on) {
  return std::ranges::count_if(state, [&](const Validator& it) { return it.voted(on.round, on.decision); }) >=
         honest_votes_needed;
}

}  // namespace

Model::Model(int rounds, Rule rule) : rounds_(rounds), instance_(rounds, rule_of_instance(rule)) {}

void Model::pack(const State& state, std::span<std::uint64_t> row) {
  std::ranges::transform(state, row.begin(), [](const Validator& it) { return std::uint64_t{it.packed()}; });
  std::ranges::sort(row);
}
State Model::unpack(std::span<const std::uint64_t> row) {
  State state;
  std::ranges::transform(row, state.begin(),
                         [](std::uint64_t bits) { return Validator::unpacked(static_cast<std::uint32_t>(bits)); });
  return state;
}

template <class Act, class Words>
void Model::step(const State& state, std::size_t who, const Found& found, bool describe, const Act& act,
                 const Words& words) const {
  State next = state;
  act(next[who]);
  if (next[who].packed() != state[who].packed())
    found(next, describe ? "validator " + std::to_string(who) + " " + words() : std::string());
}

void Model::votes(const State& state, std::size_t who, const Found& found, bool describe) const {
  const int now = state[who].round;
  for (const int decision : {0, 1}) {
    const auto proposed = [&] { return "is proposed " + lock_text(LockOn{now, decision}); };
    step(state, who, found, describe, [&](Validator& it) { instance_.propose(it, decision, std::nullopt); }, proposed);
    for (int round = 0; round < rounds_; ++round) {
      const LockOn on{round, decision};
      if (!approved(state, on)) continue;
      if (round < now)
        step(
            state, who, found, describe, [&](Validator& it) { instance_.propose(it, decision, on); },
            [&] { return proposed() + ", carrying " + lock_text(on); });
      step(
          state, who, found, describe, [&](Validator& it) { instance_.show_precommit(it, on); },
          [&] { return "adopts " + lock_text(on); });
    }
  }
}

void Model::for_each_step(const State& state, const Found& found, bool describe) const {
  for (std::size_t who = 0; who < state.size(); ++who) {
    votes(state, who, found, describe);
    for (int round = state[who].round + 1; round < rounds_; ++round)
      step(
          state, who, found, describe, [&](Validator& it) { it.round = round; },
          [&] { return "enters round " + std::to_string(round); });
  }
}

std::optional<std::string> Model::conflict(const State& state) const {
  std::array<bool, 2> decided{};
  for (int round = 0; round < rounds_; ++round)
    for (const int decision : {0, 1})
      if (std::ranges::count_if(state, [&](const Validator& it) { return it.committed(round, decision); }) >=
          honest_votes_needed)
        decided.at(static_cast<std::size_t>(decision)) = true;
  return decided[0] && decided[1] ? std::optional<std::string>("two decisions") : std::nullopt;
}

std::optional<std::string> Model::refusal(const State& state) const {
  int round = 0;
  std::optional<LockOn> carried;
  for (const Validator& it : state) {
    round = std::max(round, it.round + 1);
    if (it.lock && (!carried || it.lock->round > carried->round)) carried = it.lock;
  }
  const int decision = carried ? carried->decision : 0;
  for (std::size_t who = 0; who < state.size(); ++who) {
    Validator it = state[who];
    it.round = round;
    if (!instance_.propose(it, decision, carried))
      return "a proposal of " + lock_text(LockOn{round, decision}) + " is refused by validator " + std::to_string(who);
  }
  return std::nullopt;
}

SearchResult search(int rounds, Rule rule, int steps_max) {
  return epochs::search(Model(rounds, rule), steps_max, [](const State&) {});
}

}  // namespace zef::model::epochs::decision
