#include "model/epochs_history.h"

#include <algorithm>
#include <array>

#include "model/epochs_rows.h"

namespace zef::model::epochs::history {
namespace {

// Bits: the requests at `next` that a bound lists. There is no true request after the first.
constexpr unsigned true_request = 1;
constexpr unsigned forged_request = 2;
constexpr unsigned pair = true_request | forged_request;

struct Validator {
  int epoch = 0;
  unsigned bound = 0;
  unsigned executed = 0;
  bool acknowledged = false;  // a forged certificate

  static void each_field(auto& self, auto field) {
    field(2, self.epoch);
    field(2, self.bound);
    field(2, self.executed);
    field(1, self.acknowledged);
  }
};

enum class Operation : std::uint8_t { undecided, payment, closing };

struct State {
  std::array<Validator, validators_max> validators;
  Operation operation = Operation::undecided;  // of the true request
  int newest = 0;
  int secret_from = 0;  // the keys of validators that sit only in earlier committees have leaked

  static void each_field(auto& self, auto field) {
    field(2, self.operation);
    field(2, self.newest);
    field(2, self.secret_from);
  }
  [[nodiscard]] bool closed(const Validator& it) const { return operation == Operation::closing && it.executed != 0; }
};
using Steps = Successors<State>;

struct Certificate {
  unsigned request = true_request;
  int epoch = 0;
  bool valid = true;  // its signatures
};

std::string text_of(const Certificate& certificate) {
  return std::string(certificate.valid ? "a" : "an unsigned") + " certificate of epoch " +
         std::to_string(certificate.epoch) + " for " +
         (certificate.request == true_request ? "the true request" : "a forged request");
}
std::string text_of(unsigned bound) {
  constexpr std::array texts{"free", "bound to the true request", "bound to an uncertified request", "bound to a pair"};
  return texts.at(bound);
}

class Model : public Rows<State> {
 public:
  Model(const Scope& scope, Rule rule) : Rows(scope.committees), scope_(scope), rule_(rule) {}

  [[nodiscard]] static State first() { return {}; }

  void for_each_step(const State& state, const Steps::Found& found, bool describe) const {
    const Steps steps{state, found, describe};
    if (state.operation == Operation::undecided) {
      steps.add([](State& next) { next.operation = Operation::payment; }, [] { return "epoch 0 certifies a payment"; });
      steps.add([](State& next) { next.operation = Operation::closing; }, [] { return "epoch 0 certifies a closing"; });
      return;
    }
    if (state.newest + 1 < scope_.committees.epochs())
      steps.add([](State& next) { ++next.newest; },
                [&] { return "epoch " + std::to_string(state.newest + 1) + " is adopted"; });
    leaks(steps);
    for (int who = 0; who < validators(); ++who) {
      if (has_leaked(state, who)) continue;
      is_shown_standings(steps, who);
      for (int epoch = 0; epoch <= state.newest; ++epoch) {
        const bool forgeable = leaked_keys(state, epoch) >= honest_votes_needed;
        if (epoch == 0 || forgeable) is_shown(steps, who, {true_request, epoch});
        is_shown(steps, who, {forged_request, epoch, forgeable});
      }
    }
  }

  [[nodiscard]] std::optional<std::string> conflict(const State& state) const {
    for (int who = 0; who < validators(); ++who) {
      const Validator& it = state.validators[who];
      if ((it.executed & forged_request) != 0) return "a forged request is executed";
      if (it.acknowledged) return "a forged request is acknowledged";
    }
    return std::nullopt;
  }

  // Once an honest member of the newest committee has executed the true request, its certificate succeeds at each validator
  // that has executed it too, or still has the account in epoch 0.
  [[nodiscard]] std::optional<std::string> refusal(const State& state) const {
    const auto executed_by_member = [&] {
      for (int who = 0; who < validators(); ++who)
        if (sits(state.newest, who) && state.validators[who].executed != 0) return true;
      return false;
    };
    if (!executed_by_member()) return std::nullopt;
    for (int who = 0; who < validators(); ++who) {
      const Validator& it = state.validators[who];
      if (it.executed != 0 ? !acknowledges(state, who, {}) : it.epoch == 0 && !executes(state, who, {}))
        return "the true certificate is refused by validator " + std::to_string(who);
    }
    return std::nullopt;
  }

 private:
  [[nodiscard]] int validators() const { return scope_.committees.validators(); }
  [[nodiscard]] bool sits(int epoch, int who) const { return scope_.committees.has(epoch, who); }

  // ---- keys

  [[nodiscard]] bool has_leaked(const State& state, int who) const {
    for (int epoch = state.secret_from; epoch < scope_.committees.epochs(); ++epoch)
      if (sits(epoch, who)) return false;
    return true;
  }
  [[nodiscard]] int leaked_keys(const State& state, int epoch) const {
    int keys = 0;
    for (int who = 0; who < validators(); ++who)
      if (sits(epoch, who) && has_leaked(state, who)) ++keys;
    return keys;
  }

  // The sweep has ended at every member of the newest committee.
  [[nodiscard]] bool swept(const State& state) const {
    for (int who = 0; who < validators(); ++who) {
      const Validator& it = state.validators[who];
      if (!sits(state.newest, who) || state.closed(it)) continue;
      if (it.epoch < state.newest) return false;
      if (it.bound != 0 && rule_ != Rule::sweep_leaves_bound) return false;
      if (it.executed == 0 && it.bound == 0) return false;
    }
    return true;
  }

  // Keys of the previous committee leak after the sweep, and those of earlier ones at any time.
  void leaks(const Steps& steps) const {
    const State& state = steps.state;
    const int last = swept(state) || rule_ == Rule::keys_leak_before_sweep ? state.newest : state.newest - 1;
    for (int from = state.secret_from + 1; from <= last; ++from) {
      const auto leak = [&](State& next) {
        next.secret_from = from;
        for (int who = 0; who < validators(); ++who)
          if (has_leaked(next, who)) next.validators[who] = {};
      };
      steps.add(leak, [&] { return "the keys that retired before epoch " + std::to_string(from) + " leak"; });
    }
  }

  // ---- E11

  [[nodiscard]] int relied_on_from(const State& state, int who) const {
    if (state.newest == 0) return 0;
    const bool member = sits(state.newest, who) || sits(state.newest - 1, who);
    return member || rule_ == Rule::newcomer_trusts_previous ? state.newest - 1 : state.newest;
  }

  // The Byzantine member testifies to anything, so one more key of its committee has to.
  [[nodiscard]] bool believes(const State& state, int who, const Certificate& certificate) const {
    const int from = relied_on_from(state, who);
    if (certificate.epoch >= from || rule_ == Rule::one_testimony) return true;
    for (int epoch = rule_ == Rule::retired_testimony ? 0 : from; epoch <= state.newest; ++epoch)
      for (int witness = 0; witness < validators(); ++witness)
        if (sits(epoch, witness) &&
            (has_leaked(state, witness) || (state.validators[witness].executed & certificate.request) != 0))
          return true;
    return false;
  }

  // A certificate for the number `next`, as in Shard::execute.
  [[nodiscard]] bool executes(const State& state, int who, const Certificate& certificate) const {
    const Validator& it = state.validators[who];
    if (!certificate.valid || state.closed(it) || (it.executed & certificate.request) != 0) return false;
    const bool believed = believes(state, who, certificate);
    if (it.epoch < relied_on_from(state, who)) return believed || rule_ == Rule::believes_retired_keys;
    if (certificate.epoch >= it.epoch) return true;
    return (it.bound & certificate.request) != 0 && (believed || rule_ == Rule::bound_trusts_retired_keys);
  }

  // A certificate for number 0, which this validator has executed and may have forgotten.
  [[nodiscard]] bool acknowledges(const State& state, int who, const Certificate& certificate) const {
    const Validator& it = state.validators[who];
    const bool as_newest = state.closed(it) && rule_ != Rule::closed_uncompared;
    const bool older = certificate.epoch < (as_newest ? state.newest : it.epoch);
    if (rule_ == Rule::old_numbers_unverified) return older || certificate.valid;
    if (!certificate.valid) return false;
    if (rule_ == Rule::old_numbers_uncompared) return true;
    const bool compares = older || (!believes(state, who, certificate) && rule_ != Rule::unrelied_uncompared);
    return !compares || (certificate.request == true_request && rule_ != Rule::old_numbers_refused);
  }

  // ---- steps

  void is_shown(const Steps& steps, int who, const Certificate& certificate) const {
    const Validator& now = steps.state.validators[who];
    const auto execute = [&](State&, Validator& it) {
      it.executed |= certificate.request;
      it.epoch = std::max(it.epoch, certificate.epoch);
      it.bound = 0;
    };
    if (executes(steps.state, who, certificate))
      steps.add(who, execute, [&] { return "executes " + text_of(certificate); });
    if (certificate.request == forged_request && now.executed != 0 && !now.acknowledged &&
        acknowledges(steps.state, who, certificate))
      steps.add(
          who, [](State&, Validator& it) { it.acknowledged = true; },
          [&] { return "has forgotten number 0, and acknowledges " + text_of(certificate); });
  }

  // True standings give a bound that contains the true request; the Byzantine member can add another. Forged ones give any.
  void is_shown_standings(const Steps& steps, int who) const {
    const Validator& now = steps.state.validators[who];
    if (steps.state.closed(now)) return;
    for (int epoch = std::max(now.epoch, 1); epoch <= steps.state.newest; ++epoch) {
      if (!sits(epoch, who)) continue;
      const bool forgeable = leaked_keys(steps.state, epoch - 1) >= honest_votes_needed;
      for (unsigned bound = 0; bound <= pair; ++bound) {
        const bool lists_true = (bound & true_request) != 0;
        if (now.executed != 0 ? lists_true : !lists_true && !forgeable) continue;
        const bool narrows = epoch == now.epoch;
        if (narrows && (bound == now.bound || (bound & ~now.bound) != 0)) continue;
        const auto bind = [&](State&, Validator& it) {
          it.epoch = epoch;
          it.bound = bound;
        };
        steps.add(who, bind, [&] {
          return (narrows ? "narrows its bound, and is " : "enters epoch " + std::to_string(epoch) + ", ") +
                 text_of(bound);
        });
      }
    }
  }

  Scope scope_;
  Rule rule_;
};

}  // namespace

SearchResult search(const Scope& scope, Rule rule, int steps_max) {
  return epochs::search(Model(scope, rule), steps_max, [](const State&) {});
}

}  // namespace zef::model::epochs::history
