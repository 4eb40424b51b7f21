#include "model/epochs_bounds.h"

#include <algorithm>
#include <array>
#include <unordered_map>
#include <utility>

#include "model/epochs_bounds_state.h"
#include "model/epochs_pairs.h"
#include "model/epochs_rows.h"
#include "model/named_rules.h"

namespace zef::model::epochs::bounds {
namespace {

constexpr std::pair<Kind, std::string_view> kinds[] = {
    {Kind::valid, "valid"},       {Kind::credited, "credited"}, {Kind::later, "later"},
    {Kind::invalid, "invalid"},   {Kind::unfunded, "unfunded"}, {Kind::lock, "lock"},
    {Kind::approved, "approved"}, {Kind::invented, "invented"},
};

using Steps = Successors<State>;

// Of a bound: see Scope::old_bounds.
enum class Age : std::uint8_t { current, old };

std::string names(Requests requests) {
  std::string text;
  for (int request = 0; request < requests_max; ++request)
    if ((requests >> request & 1) != 0) text += (text.empty() ? "" : ", ") + std::string(1, "abcd"[request]);
  return std::has_single_bit(requests) ? text : "{" + text + "}";
}

class Model : public Rows<State> {
 public:
  Model(const Scope& scope, Rule rule)
      : Rows(scope.committees), scope_(scope), rule_(rule), all_((1U << scope.requests.size()) - 1) {
    for (std::size_t request = 0; request < scope.requests.size(); ++request)
      by_kind_.at(static_cast<std::size_t>(scope.requests[request])) |= 1U << request;
    for (Requests standing = 0; standing <= all_; ++standing)
      if (std::popcount(standing) <= 2) lies_ |= 1U << standing;
  }

  [[nodiscard]] State first() const {
    State state;
    for (int who = 0; who < validators_max; ++who) {
      state.validators[who].old_bound = (scope_.old_bounds >> who & 1) != 0;
      state.validators[who].unchanged = (scope_.unchanged >> who & 1) != 0;
    }
    return state;
  }

  void for_each_step(const State& state, const Steps::Found& found, bool describe) const {
    const Steps steps{state, found, describe};
    if (may_leak(state)) steps.add([](State& next) { next.leaked = true; }, [] { return "the keys of epoch 0 leak"; });
    if (sweep_leaves_pairs(state)) steps.add([](State& next) { next.swept = true; }, [] { return "the sweep ends"; });
    for (int who = 0; who < committees().validators(); ++who) {
      const Validator& now = state.validators[who];
      if (takes_evidence(now) && committees().has(1, who)) uses_evidence(steps, who);
      if (now.executed != 0) continue;
      if (!now.credited && of(Kind::credited) != 0)
        step(steps, who, [](Validator& it) { it.credited = true; }, [] { return "receives the credit"; });
      if (!now.left && now.epoch < newest() && committees().has(now.epoch, who))
        step(
            steps, who, [](Validator& it) { it.left = true; },
            [&] { return "leaves epoch " + std::to_string(now.epoch); });
      votes(steps, who);
      executes(steps, who);
      enters(steps, who, Age::current);
      if (now.old_bound) enters(steps, who, Age::old);
      narrows(steps, who);
    }
  }

  [[nodiscard]] std::optional<std::string> conflict(const State& state) const {
    const Requests unfunded = of(Kind::unfunded) | of(Kind::lock);
    if (state.leaked) {
      const auto overdrawn = [&](const Validator& it) { return (it.executed & unfunded) != 0; };
      if (std::ranges::any_of(state.validators, overdrawn)) return "an unfunded request is executed";
      return std::nullopt;
    }
    Requests all = 0;
    for (int epoch = 0; epoch <= newest(); ++epoch) all |= certified(state, epoch);
    if (std::popcount(all) > 1) return "two certified requests";
    if ((all & unfunded) != 0) return "an unfunded request is certified";
    return std::nullopt;
  }

  // Progress is promised only without old bounds, while the old committee answers and until the next move.
  [[nodiscard]] std::optional<std::string> refusal(const State& state) const {
    if (scope_.old_bounds != 0 || state.leaked) return std::nullopt;
    for (int who = 0; who < committees().validators(); ++who) {
      const Validator& it = state.validators[who];
      if (it.bound == 0 && it.epoch == 0) continue;
      std::optional<std::string> why;
      if (!is_pair(it.bound) && (it.bound & impossible(it.epoch - 1)) != 0)
        why = "an impossible request binds the account";
      else if (newest() == 1)
        why = stuck(state, it);
      if (why) return *why + " at validator " + std::to_string(who);
    }
    if (checks_following() && certified(state, 0) != 0) return left_behind(state, certified(state, 0));
    return std::nullopt;
  }

 private:
  [[nodiscard]] const Committees& committees() const { return scope_.committees; }
  [[nodiscard]] int newest() const { return committees().epochs() - 1; }
  [[nodiscard]] Requests of(Kind kind) const { return by_kind_.at(static_cast<std::size_t>(kind)); }
  // No honest member of that epoch votes for these, whatever the balance.
  [[nodiscard]] Requests impossible(int epoch) const { return of(Kind::invalid) | (epoch == 0 ? of(Kind::later) : 0); }
  // R6, with the funds that have arrived at this validator.
  [[nodiscard]] Requests payable(const Validator& it) const {
    return of(Kind::valid) | of(Kind::approved) | of(Kind::later) | (it.credited ? of(Kind::credited) : 0);
  }

  [[nodiscard]] Requests certified(const State& state, int epoch) const {
    if (state.leaked && epoch == 0) return all_;
    Requests once = 0;
    Requests twice = 0;
    for (const Validator& it : state.validators) {
      twice |= once & it.votes[epoch];
      once |= it.votes[epoch];
    }
    return twice;
  }

  // The sweep has ended: every member of epoch 1 has the account there, free or bound to a pair.
  [[nodiscard]] bool may_leak(const State& state) const {
    if (!scope_.leak || state.leaked) return false;
    for (int who = 0; who < committees().validators(); ++who) {
      const Validator& it = state.validators[who];
      if (committees().has(1, who) && it.executed == 0 && (it.epoch == 0 || std::has_single_bit(it.bound)))
        return false;
    }
    return true;
  }

  // ---- bounds

  [[nodiscard]] Reading reading(const Validator& it, int epoch) const {
    if (rule_ == Rule::impossible_requests_bind) return {all_, rule_};
    return {(rule_ == Rule::filtered_by_funds ? payable(it) : all_) & ~impossible(epoch), rule_};
  }

  // What a validator makes of a member's standings. It drops orders that fail S2.
  [[nodiscard]] Choices as_read(Choices standings) const {
    const Requests dropped = of(Kind::invented);
    if (dropped == 0) return standings;
    Choices read = 0;
    for (Requests standing = 0; standing <= all_; ++standing)
      if (has(standings, standing)) read |= 1U << (standing & ~dropped);
    return read;
  }

  // The bounds that the adversary can give a validator with the standings of that epoch.
  [[nodiscard]] Choices bounds_for(const State& state, const Reading& read_as, int epoch) const {
    std::array<Choices, honest_members + 1> members{};
    auto member = members.begin();
    for (int who = 0; who < committees().validators(); ++who)
      if (committees().has(epoch, who))
        *member++ = as_read(state.leaked ? lies_ : state.validators[who].standings[epoch]);
    std::sort(members.begin(), member);
    *member = as_read(lies_);
    Bits key;
    for (int honest = 0; honest < honest_members; ++honest) key.put(16, members[honest]);
    key.put(requests_max, read_as.possible);
    key.put(1, read_as.rule == rule_ ? 1 : 0);
    const auto [known, is_new] = known_bounds_.try_emplace(key.bits());
    if (is_new) known->second = bounds_of_any(members, read_as);
    return known->second;
  }

  // ---- steps

  // After each step the validator signs every standing that it could be asked for.
  template <class Act, class Words>
  void step(const Steps& steps, int who, const Act& act, const Words& words) const {
    const auto act_and_sign = [&](State&, Validator& it) {
      act(it);
      for (int epoch = 0; epoch < it.epoch + (it.left ? 1 : 0); ++epoch)
        if (committees().has(epoch, who)) it.standings[epoch] |= 1U << it.named(epoch);
    };
    steps.add(who, act_and_sign, words);
  }

  void votes(const Steps& steps, int who) const {
    const Validator& now = steps.state.validators[who];
    if (!committees().has(now.epoch, who) || now.left || now.pending != 0 || is_pair(now.bound)) return;
    Requests allowed = payable(now) & ~impossible(now.epoch);
    if (now.epoch > 0 && rule_ == Rule::late_lock_unfunded) allowed |= of(Kind::lock);
    if (rule_ == Rule::bound_lock_unfunded) allowed |= of(Kind::lock) & now.bound;
    if (now.bound != 0) allowed &= now.bound;
    for (Requests request = 1; request <= allowed; request <<= 1) {
      if ((allowed & request) == 0) continue;
      const auto vote = [&](Validator& it) {
        it.pending = request;
        it.votes[it.epoch] |= request;
      };
      step(steps, who, vote, [&] { return "votes in epoch " + std::to_string(now.epoch) + " for " + names(request); });
    }
  }

  // E7: the requests for which it executes a certificate of that epoch.
  [[nodiscard]] Requests accepted(const Validator& it, int epoch) const {
    if (epoch >= it.epoch) return all_;
    if (takes_evidence(it)) return 0;
    return rule_ == Rule::old_certificate_unfunded ? it.bound : it.bound & payable(it);
  }

  // Only its signatures matter afterwards: its later standings are ahead, and bind no validator at this number.
  void execute(Validator& it, Requests request, bool late) const {
    it = {.unchanged = it.unchanged,
          .executed = request,
          .serves_late = late && checks_following(),
          .votes = it.votes,
          .standings = it.standings};
  }

  void executes(const Steps& steps, int who) const {
    const Validator& now = steps.state.validators[who];
    if (steps.state.leaked && !committees().has(1, who)) return;
    for (int epoch = 0; epoch <= newest(); ++epoch) {
      const Requests executable = certified(steps.state, epoch) & accepted(now, epoch);
      for (Requests request = 1; request <= executable; request <<= 1)
        if ((executable & request) != 0)
          step(
              steps, who, [&](Validator& it) { execute(it, request, epoch > 0); },
              [&] { return "executes " + names(request) + " by a certificate of epoch " + std::to_string(epoch); });
    }
  }

  void enters(const Steps& steps, int who, Age age) const {
    const bool old = age == Age::old;
    const Validator& now = steps.state.validators[who];
    for (int left = now.epoch; left < newest(); ++left) {
      if (!committees().has(left + 1, who)) continue;
      const Choices bounds =
          bounds_for(steps.state, old ? Reading{all_, Rule::pair_stored_verbatim} : reading(now, left), left);
      for (Requests bound = 0; bound <= all_; ++bound) {
        if (!has(bounds, bound)) continue;
        const auto enter = [&](Validator& it) {
          it.old_bound = old;
          it.keeps = !old && it.epoch == left && committees().has(left, who) && rule_ != Rule::standing_forgotten;
          it.kept = it.keeps ? it.pending_or_bound() : 0;
          it.epoch = left + 1;
          it.left = false;
          it.pending = 0;
          it.bound = bound;
        };
        step(steps, who, enter, [&] {
          return "enters epoch " + std::to_string(left + 1) + (old ? " with the old bound " : " with the bound ") +
                 names(bound);
        });
      }
    }
  }

  void narrows(const Steps& steps, int who) const {
    const Validator& now = steps.state.validators[who];
    if (now.bound == 0) return;
    const Choices bounds = bounds_for(steps.state, reading(now, now.epoch - 1), now.epoch - 1);
    for (Requests shown = 0; shown <= all_; ++shown) {
      const Requests bound = narrowed(now.bound, shown, rule_);
      if (!has(bounds, shown) || bound == now.bound) continue;
      const auto narrow = [&](Validator& it) {
        it.bound = bound;
        if (rule_ == Rule::narrowing_erases_vote) it.pending = 0;
      };
      step(steps, who, narrow,
           [&] { return "is shown standings that give " + names(shown) + ", and narrows to " + names(bound); });
    }
  }

  // ---- old certificates as evidence

  [[nodiscard]] bool takes_evidence(const Validator& it) const { return is_of_evidence(rule_) && !it.unchanged; }
  [[nodiscard]] bool checks_following() const {
    return is_of_evidence(rule_) || rule_ == Rule::old_certificate_expires;
  }

  // The honest members of that epoch for which `holds(validator)` is true.
  template <class Holds>
  [[nodiscard]] int count_members(const State& state, int epoch, const Holds& holds) const {
    int count = 0;
    for (int who = 0; who < committees().validators(); ++who)
      if (committees().has(epoch, who) && holds(state.validators[who])) ++count;
    return count;
  }

  // The bounds that the current standings of epoch 0's honest members give. None if one of them is ahead.
  [[nodiscard]] Choices honest_bounds(const State& state) const {
    std::array<Requests, honest_members> standings{};
    auto standing = standings.begin();
    for (int who = 0; who < committees().validators(); ++who) {
      if (!committees().has(0, who)) continue;
      if (state.validators[who].executed != 0) return 0;
      *standing++ = state.validators[who].named(0);
    }
    return bounds_of(standings, reading({}, 0));
  }

  [[nodiscard]] bool sweep_leaves_pairs(const State& state) const {
    if (!checks_following() || scope_.unchanged != 0 || scope_.leak || state.swept) return false;
    const auto keeps_pair = [&](const Validator& it) {
      return is_pair(it.bound) && has(honest_bounds(state), it.bound);
    };
    return count_members(state, 1, keeps_pair) == honest_members;
  }

  void uses_evidence(const Steps& steps, int who) const {
    const State& state = steps.state;
    const Validator& now = state.validators[who];
    if ((now.executed & ~now.votes[1]) != 0)
      step(
          steps, who, [](Validator& it) { it.votes[1] |= it.executed; },
          [] { return "votes in epoch 1 for what it has executed"; });
    if (now.bound == 0) return;
    for (Requests request = 1; request <= all_; request <<= 1) {
      if ((certified(state, 0) & request) == 0) continue;
      const Requests bound = narrowed(now.bound, request, rule_);
      if (bound != now.bound)
        step(
            steps, who, [&](Validator& it) { it.bound = bound; },
            [&] { return "is shown a certificate of " + names(request) + ", and narrows to " + names(bound); });
      // The Byzantine member adds the second testimony.
      const auto testifies = [&](const Validator& it) { return it.executed == request; };
      const bool by_previous =
          rule_ == Rule::evidence_old_testimony && (state.leaked || count_members(state, 0, testifies) > 0);
      if (bound == request && (by_previous || count_members(state, 1, testifies) > 0))
        step(
            steps, who, [&](Validator& it) { execute(it, request, false); },
            [&] { return "executes " + names(request) + " on testimony"; });
    }
  }

  // Whether a client with epoch 0's certificate can have every honest member of epoch 1 execute it. Credits arrive, and the
  // Byzantine member is silent. `trusted`: E11 still accepts the certificate without testimony.
  [[nodiscard]] bool all_follow(const State& state, Requests request, bool trusted) const {
    const bool standings_bind = honest_bounds(state) == 1U << request;
    const auto lists = [&](const Validator& it) {
      return (it.bound & request) != 0 || standings_bind || (trusted && takes_evidence(it));
    };
    const auto testifies = [&](const Validator& it) {
      return it.executed != 0 || (trusted && (it.epoch == 0 || (!takes_evidence(it) && lists(it))));
    };
    // It asks for the vote before it shows the certificate to an unchanged validator.
    const auto votes_late = [&](const Validator& it) {
      if (rule_ == Rule::evidence_proofs_only) return false;
      if (rule_ == Rule::evidence_mixed_quorum && testifies(it)) return true;
      if (it.executed != 0) return takes_evidence(it);
      return it.bound == request || standings_bind || (trusted && takes_evidence(it));
    };
    const bool late = count_members(state, 1, votes_late) == honest_members ||
                      count_members(state, 1, [](const Validator& it) { return it.serves_late; }) > 0;
    const bool testified =
        count_members(state, 1, testifies) >= honest_votes_needed ||
        (trusted && rule_ == Rule::evidence_old_testimony && count_members(state, 0, testifies) >= honest_votes_needed);
    const auto follows = [&](const Validator& it) {
      const bool reads_late = rule_ != Rule::evidence_mixed_quorum || takes_evidence(it);
      return testifies(it) || (late && reads_late) || (testified && lists(it));
    };
    return count_members(state, 1, follows) == honest_members;
  }

  [[nodiscard]] std::optional<std::string> left_behind(const State& state, Requests request) const {
    if (!pairs_list_certified() && (scope_.unchanged != 0 || !is_of_evidence(rule_))) return std::nullopt;
    if (!all_follow(state, request, true)) return "honest members cannot all execute a certified request";
    const auto is_ahead = [](const Validator& it) { return it.executed != 0; };
    if (state.swept && count_members(state, 1, is_ahead) > 0 && !all_follow(state, request, false))
      return "a validator stays ahead once the certificate is no longer trusted";
    return std::nullopt;
  }

  // ---- progress

  // A pair can omit the certified request if the owner signed another that gets votes, and any third one.
  [[nodiscard]] bool pairs_list_certified() const {
    return scope_.requests.size() < 3 || std::popcount(of(Kind::valid) | of(Kind::approved) | of(Kind::credited)) < 2 ||
           rule_ == Rule::pair_of_three_requests;
  }

  // Whether `good(bound)` holds after these standings, whichever requests a pair lists.
  template <class Good>
  [[nodiscard]] bool narrows_to(const Validator& it, std::span<const Requests> shown, const Good& good) const {
    const Choices bounds = bounds_of(shown, reading(it, 0));
    for (Requests bound = 0; bound <= all_; ++bound)
      if (has(bounds, bound) && !good(narrowed(it.bound, bound, rule_))) return false;
    return true;
  }

  // The credit arrives, and the validator is shown the standings that the members of epoch 0 sign now.
  [[nodiscard]] std::optional<std::string> stuck(const State& state, Validator it) const {
    if (certified(state, 1) != 0) return std::nullopt;
    it.credited = true;
    std::array<Requests, honest_members + 1> four{};  // the last member names nothing
    const std::span<const Requests> honest(four.data(), honest_members);
    auto standing = four.begin();
    Requests voted = 0;
    bool ahead = false;
    for (int who = 0; who < committees().validators(); ++who) {
      if (!committees().has(0, who)) continue;
      const Validator& member = state.validators[who];
      *standing++ = member.named(0);
      voted |= member.votes[0];
      ahead = ahead || member.executed != 0;
    }
    if (const Requests request = certified(state, 0); request != 0) {
      if (!pairs_list_certified() && is_pair(it.bound)) return std::nullopt;
      const auto lists = [&](Requests bound) { return (bound & payable(it) & request) != 0; };
      if (lists(it.bound) || (!ahead && narrows_to(it, honest, lists))) return std::nullopt;
      return "a certified request is refused permanently";
    }
    if (!narrows_to(it, four, [](Requests bound) { return bound == 0; }))
      return "four true standings do not free the account";
    if (std::popcount(voted) < 2 && !narrows_to(it, honest, [&](Requests bound) { return (bound & ~voted) == 0; }))
      return "a lie binds the account after all honest standings";
    return std::nullopt;
  }

  Scope scope_;
  Rule rule_;
  Requests all_;
  std::array<Requests, std::size(kinds)> by_kind_{};
  Choices lies_ = 0;  // every standing that the owner's signatures allow
  mutable std::unordered_map<std::uint64_t, Choices> known_bounds_;
};

}  // namespace

std::optional<std::vector<Kind>> kinds_named(std::string_view list) {
  std::vector<Kind> named;
  for (std::size_t from = 0; from <= list.size();) {
    const std::size_t end = std::min(list.find(',', from), list.size());
    const std::optional<Kind> kind = find_rule(kinds, list.substr(from, end - from));
    if (!kind || named.size() == requests_max) return std::nullopt;
    named.push_back(*kind);
    from = end + 1;
  }
  return named;
}

SearchResult search(const Scope& scope, Rule rule, int steps_max) {
  return epochs::search(Model(scope, rule), steps_max, [](const State&) {});
}

}  // namespace zef::model::epochs::bounds
