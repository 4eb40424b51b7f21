// The search of the models of epochs and of the anchor: breadth first, so that what it finds is as short as can be.
//
// A model has a State; `first()`; `width()`, `pack(state, row)` and `unpack(row)`, where interchangeable validators are
// brought into one order; `for_each_step(state, found, describe)`; and `conflict(state)` and `refusal(state)`, which say
// what is wrong with a state, or nothing.
#pragma once

#include <algorithm>
#include <climits>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/check.h"
#include "model/seen.h"

namespace zef::model::epochs {

struct Finding {
  std::string text;  // what is wrong, and the steps that lead there
  int steps = 0;
};

struct SearchResult {
  std::uint64_t states = 0;
  std::uint64_t transitions = 0;
  int depth = 0;                    // of the search, in steps
  std::uint64_t legacies = 0;       // by induction: different things that a committee can leave to the next one
  std::optional<Finding> conflict;  // two certified requests for one number, or two decisions
  std::optional<Finding> refusal;   // of something certified, or of an honest owner or leader
  [[nodiscard]] bool holds() const { return !conflict && !refusal; }
};

inline constexpr int all_steps = INT_MAX;

using SeenStates = Seen<std::uint64_t>;

// States are kept up to the order of interchangeable validators; here each keeps its name from the first step on.
// `problem(state)` says what is wrong at the end.
template <class Model, class Problem>
Finding trace_of(const Model& model, const SeenStates& seen, std::uint32_t index, const Problem& problem) {
  const std::vector<std::uint32_t> path = seen.path_to(index);
  std::vector<std::uint64_t> row(model.width());
  std::string steps;
  auto state = model.first();
  for (std::size_t i = 1; i < path.size(); ++i) {
    std::string step;
    auto after = state;
    model.for_each_step(
        state,
        [&](const auto& next, const std::string& words) {
          if (!step.empty()) return;
          model.pack(next, row);
          if (!std::ranges::equal(row, seen.at(path[i]))) return;
          step = words;
          after = next;
        },
        true);
    ZEF_CHECK(!step.empty());
    steps += "\n  " + std::to_string(i) + ". " + step;
    state = after;
  }
  return {problem(state).value() + ", after these steps:" + steps, static_cast<int>(path.size()) - 1};
}

enum class AtRefusal : std::uint8_t { proceed, stop };

// All states that up to `steps_max` steps lead to; `each` sees every one. Stops at a conflict; a refusal is told, the first
// one, and `at_refusal` decides whether the search continues.
template <class Model, class Each>
SearchResult search(const Model& model, int steps_max, const Each& each, AtRefusal at_refusal = AtRefusal::proceed) {
  SearchResult result;
  SeenStates seen(model.width());
  std::vector<std::uint64_t> row(model.width());
  model.pack(model.first(), row);
  seen.add(row, SeenStates::none);
  std::uint32_t level_end = 1;
  for (std::uint32_t index = 0; index < seen.size(); ++index) {
    if (index == level_end) {
      ++result.depth;
      level_end = static_cast<std::uint32_t>(seen.size());
    }
    const auto state = model.unpack(seen.at(index));
    if (model.conflict(state)) {
      result.conflict = trace_of(model, seen, index, [&](const auto& end) { return model.conflict(end); });
      break;
    }
    if (!result.refusal && model.refusal(state))
      result.refusal = trace_of(model, seen, index, [&](const auto& end) { return model.refusal(end); });
    if (result.refusal && at_refusal == AtRefusal::stop) break;
    each(state);
    if (result.depth == steps_max) continue;
    model.for_each_step(
        state,
        [&](const auto& next, const std::string&) {
          ++result.transitions;
          model.pack(next, row);
          seen.add(row, index);
        },
        false);
  }
  result.states = seen.size();
  return result;
}

}  // namespace zef::model::epochs
