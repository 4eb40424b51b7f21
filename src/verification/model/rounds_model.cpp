#include "model/rounds_model.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "base/check.h"
#include "model/instance_model.h"

namespace zef::model::rounds {
namespace {

constexpr int voters = 4;
constexpr int quorum = 3;
constexpr int unlocked = -1;

// The state between two rounds. Only the order of certificates matters, so their indexes stand for their rounds.
struct Locks {
  std::vector<int> certificates;  // the decisions of PreCommit certificates, oldest first
  std::vector<int> held;          // for each honest validator, an index into `certificates` or `unlocked`
  auto operator<=>(const Locks&) const = default;

  [[nodiscard]] int round() const { return static_cast<int>(certificates.size()); }
  [[nodiscard]] std::optional<LockOn> at(int index) const {
    if (index == unlocked) return std::nullopt;
    return LockOn{index, certificates.at(static_cast<std::size_t>(index))};
  }
};

// Keeps the certificates that a validator holds, and the newest one for each decision.
Locks canonical(const Locks& locks) {
  Locks result{.certificates = {}, .held = locks.held};
  for (int index = 0; index < locks.round(); ++index) {
    const auto it = locks.certificates.begin() + index;
    if (std::count(it, locks.certificates.end(), *it) > 1 && std::ranges::count(locks.held, index) == 0) continue;
    std::ranges::replace(result.held, index, result.round());
    result.certificates.push_back(*it);
  }
  std::ranges::sort(result.held);
  return result;
}

// Who may propose in one round.
struct Rights {
  bool honest = false;
  bool adversary = false;
  bool confirms_freely = false;  // the adversary needs no certificate to propose Confirmed
  auto operator<=>(const Rights&) const = default;
};

class Solver {
 public:
  explicit Solver(const Game& game)
      : game_(game),
        honest_(game.faulty_member ? voters - 1 : voters),
        votes_(rounds_max,
               game.rule == Rule::adopt_newer_certificate ? model::Rule::uncarried_lock : model::Rule::as_written) {}

  [[nodiscard]] int period() const { return 3 * game_.participants * game_.members; }

  // All that arbitrary proposers can leave behind.
  std::set<Locks> reachable() {
    std::set<Locks> all{{.certificates = {}, .held = std::vector(static_cast<std::size_t>(honest_), unlocked)}};
    for (std::size_t before = 0; before != all.size();) {
      before = all.size();
      all.merge(after_round(all, {.honest = false, .adversary = true, .confirms_freely = true}));
    }
    return all;
  }

  std::optional<int> delay(std::set<Locks> undecided, int first, int position) {
    std::set<std::pair<int, std::set<Locks>>> seen;
    for (int round = first; seen.emplace(round % period(), undecided).second; ++round) {
      undecided = after_round(undecided, rights_in(round, position));
      if (undecided.empty()) return round - first;
    }
    return std::nullopt;
  }

 private:
  [[nodiscard]] Rights rights_in(int round, int position) const {
    const int k = game_.participants;
    const int phase = (round % k + round / k) % 3;
    const bool shared = game_.rule == Rule::shared_rounds || game_.rule == Rule::confirm_needs_certificate;
    const bool of_delegate = shared || phase == 1;
    const bool of_members = shared || phase != 1;
    const bool exclusive = !shared && phase == 0 && game_.rule != Rule::no_exclusive_member_round;
    const bool own_delegate = game_.honest_owner && round % k == position;
    const bool own_seat = !game_.honest_owner && (k * (round / (3 * k)) + round % k) % game_.members == position;
    const bool by_owner = of_delegate && game_.faulty_owners && !own_delegate;
    const bool by_member = of_members && game_.faulty_member && !(exclusive && own_seat);
    return {.honest = game_.honest_owner ? of_delegate && own_delegate : of_members && (!exclusive || own_seat),
            .adversary = by_owner || by_member,
            .confirms_freely = game_.rule == Rule::shared_rounds || (by_owner && !shared)};
  }

  std::set<Locks> after_round(const std::set<Locks>& states, Rights rights) {
    std::set<Locks> result;
    for (const Locks& state : states) {
      const auto [entry, is_new] = successors_.try_emplace({state, rights});
      if (is_new) play(state, rights, entry->second);
      result.insert(entry->second.begin(), entry->second.end());
    }
    return result;
  }

  // The honest proposer carries the highest honest lock, or a newer certificate that it is shown.
  void play(const Locks& state, Rights rights, std::set<Locks>& undecided) const {
    for (int seen = std::ranges::max(state.held); seen < state.round(); ++seen)
      for (const int desired : {confirm, abort}) {
        const auto carried = state.at(seen);
        if (carried ? carried->decision != desired : desired == confirm && !game_.honest_owner) continue;
        std::vector<std::vector<Validator>> choices;
        for (const int held : state.held) {
          choices.push_back(after_adversary(state, held, rights));
          if (rights.honest)
            for (Validator& validator : choices.back()) votes_.propose(validator, desired, carried);
        }
        std::vector<Validator> chosen;
        combine(choices, chosen, [&] {
          if (!rights.honest || count_votes(chosen, desired) < quorum) end_round(state, chosen, undecided);
        });
        if (!rights.honest) return;
      }
  }

  // The adversary reaches each validator before the honest proposal does.
  [[nodiscard]] std::vector<Validator> after_adversary(const Locks& state, int held, Rights rights) const {
    ZEF_CHECK(state.round() < 8);  // Validator has two bits for each round
    const Validator before{.round = state.round(), .lock = state.at(held)};
    std::vector<Validator> results{before};
    const auto add = [&](const auto& act) {
      Validator after = before;
      act(after);
      const auto same = [&](const Validator& it) { return it.lock == after.lock && it.precommits == after.precommits; };
      if (std::ranges::none_of(results, same)) results.push_back(after);
    };
    for (int index = unlocked; index < state.round(); ++index) {
      const auto carried = state.at(index);
      if (carried) add([&](Validator& it) { votes_.show_precommit(it, *carried); });
      if (!rights.adversary) continue;
      add([&](Validator& it) { votes_.propose(it, abort, carried); });
      if (rights.confirms_freely || (carried && carried->decision == confirm))
        add([&](Validator& it) { votes_.propose(it, confirm, carried); });
    }
    return results;
  }

  template <class Visit>
  static void combine(const std::vector<std::vector<Validator>>& choices, std::vector<Validator>& chosen,
                      const Visit& visit) {
    if (chosen.size() == choices.size()) return visit();
    for (const Validator& validator : choices[chosen.size()]) {
      chosen.push_back(validator);
      combine(choices, chosen, visit);
      chosen.pop_back();
    }
  }

  static std::ptrdiff_t count_votes(const std::vector<Validator>& validators, int decision) {
    return std::ranges::count_if(validators, [&](const Validator& it) { return it.voted(it.round, decision); });
  }

  // The adversary shows this round's certificate to any validators at the last moment, and hides their Commit votes.
  void end_round(Locks state, const std::vector<Validator>& validators, std::set<Locks>& undecided) const {
    const int round = state.round();
    for (const int decision : {confirm, abort})
      if (count_votes(validators, decision) + voters - honest_ >= quorum) state.certificates.push_back(decision);
    const unsigned subsets = state.round() > round ? 1U << validators.size() : 1U;
    for (unsigned shown = 0; shown < subsets; ++shown) {
      for (std::size_t i = 0; i < validators.size(); ++i) {
        const auto& lock = validators[i].lock;
        state.held[i] = (shown >> i & 1U) != 0 ? round : lock ? lock->round : unlocked;
      }
      undecided.insert(canonical(state));
    }
  }

  Game game_;
  int honest_;
  model::Model votes_;
  std::map<std::pair<Locks, Rights>, std::set<Locks>> successors_;
};

}  // namespace

std::optional<int> longest_delay(const Game& game) {
  Solver solver(game);
  const std::set<Locks> reachable = solver.reachable();
  int longest = 0;
  for (int position = 0; position < (game.honest_owner ? game.participants : game.members); ++position)
    for (int first = 1; first <= solver.period(); ++first) {
      const auto delay = solver.delay(reachable, first, position);
      if (!delay) return std::nullopt;
      longest = std::max(longest, *delay);
    }
  return longest;
}

}  // namespace zef::model::rounds
