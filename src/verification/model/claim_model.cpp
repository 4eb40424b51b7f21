#include "model/claim_model.h"

#include <numeric>
#include <set>

namespace zef::model::claim {
namespace {

constexpr char no_vote = '-';

struct Race {
  std::string votes;
  std::set<std::pair<char, std::size_t>> skipped;  // by copy and validator; only under Rule::skips_refusals
  auto operator<=>(const Race&) const = default;
};

struct Claims {
  const std::vector<int>& weights;
  Rule rule;
  int total = std::accumulate(weights.begin(), weights.end(), 0);
  int faulty_max = (total - 1) / 3;

  [[nodiscard]] int weight_for(const Race& race, char copy) const {
    int weight = 0;
    for (std::size_t i = 0; i < weights.size(); ++i) weight += race.votes[i] == copy ? weights[i] : 0;
    return weight;
  }

  [[nodiscard]] bool can_win(const Race& race, char copy, std::size_t validator) const {
    if (race.votes[validator] != no_vote) return false;
    if (weight_for(race, copy) > faulty_max - (rule == Rule::early_broadcast ? 1 : 0)) return true;
    int missing = 0;
    for (std::size_t i = 0; i < validator; ++i)
      if (race.votes[i] != copy && !race.skipped.contains({copy, i})) missing += weights[i];
    return missing <= faulty_max + (rule == Rule::window_wide ? 1 : 0);
  }

  [[nodiscard]] bool can_finish(Race race, char copy) const {
    for (std::size_t i = 0; i < weights.size(); ++i)
      if (can_win(race, copy, i)) race.votes[i] = copy;
    return weight_for(race, copy) > total * 2 / 3;
  }
};

}  // namespace

std::optional<std::string> find_freeze(const std::vector<int>& weights, int copies, Rule rule) {
  const Claims claims{.weights = weights, .rule = rule};
  std::set<Race> seen;
  std::vector<Race> open{{.votes = std::string(weights.size(), no_vote), .skipped = {}}};
  while (!open.empty()) {
    const auto [race, is_new] = seen.insert(std::move(open.back()));
    open.pop_back();
    if (!is_new) continue;
    bool can_finish = false;
    for (int number = 0; number < copies; ++number) {
      const auto copy = static_cast<char>('a' + number);
      can_finish |= claims.can_finish(*race, copy);
      for (std::size_t i = 0; i < weights.size(); ++i) {
        if (!claims.can_win(*race, copy, i)) continue;
        open.emplace_back(*race).votes[i] = copy;
        if (rule == Rule::skips_refusals) open.emplace_back(*race).skipped.emplace(copy, i);
      }
    }
    if (!can_finish) return race->votes;
  }
  return std::nullopt;
}

}  // namespace zef::model::claim
