// Everything that can happen next to an account, whose epochs change.
#include <algorithm>

#include "model/epochs_accounts.h"

namespace zef::model::epochs::accounts {
namespace {

std::string text(int number) { return std::to_string(number); }
std::string name(int request) { return {static_cast<char>('a' + request - 1)}; }
std::string describe_bound(int bound) {
  if (bound == none) return "free";
  return bound == several ? "frozen" : "bound to " + name(bound);
}

// The steps of one validator.
class Steps {
 public:
  Steps(const Model& model, const State& state, int who, const Model::Found& found, bool describe)
      : model_(model), state_(state), who_(who), found_(found), describe_(describe), now_(state.validators[who]) {}

  void votes() const {
    const int requests = model_.scope().owner == Owner::signs_all ? model_.scope().requests : 1;
    for (int request = 1; request <= requests; ++request)
      if (model_.may_vote(state_, who_, request))
        take([&](Validator& it) { it.votes[it.epoch][it.next] = request; },
             [&] { return "votes in epoch " + text(now_.epoch) + " for " + name(request) + text(now_.next); });
  }

  void leaves() const {
    if (model_.may_leave(state_, who_))
      take([](Validator& it) { it.left = true; }, [&] { return "leaves epoch " + text(now_.epoch); });
  }

  void executes() const {
    if (now_.next == model_.scope().numbers) return;
    for (int request = 1; request <= model_.scope().requests; ++request)
      for (int epoch = 0; epoch < model_.scope().committees.epochs(); ++epoch)
        if (model_.executable(state_, epoch, now_.next, request) && model_.takes(now_, epoch, request))
          take([&](Validator& it) { model_.execute(it, epoch); },
               [&] {
                 return "executes " + name(request) + text(now_.next) + " by a certificate of epoch " + text(epoch);
               });
  }

  // Bounds: what `bounds_by` has said of this state, by epoch and `next`.
  using Bounds = std::array<std::array<std::optional<unsigned>, numbers_max + 1>, epochs_max>;
  void enters(Bounds& known) const {
    for (int epoch = now_.epoch + 1; epoch < model_.scope().committees.epochs(); ++epoch) {
      if (!model_.scope().committees.has(epoch, who_)) continue;
      const unsigned bounds = bounds_into(epoch, known);
      for (int bound = none; bound <= several; ++bound)
        if ((bounds >> bound & 1) != 0)
          take([&](Validator& it) { enter(it, epoch, bound); },
               [&] {
                 return "is shown standings of epoch " + text(epoch - 1) + ": it is in epoch " + text(epoch) + ", " +
                        describe_bound(bound) + " at number " + text(now_.next);
               });
    }
  }

  // The intersection of the bound with another, where `several` is the set of all requests.
  void narrows(Bounds& known) const {
    if (!model_.scope().narrowing || now_.bound == none) return;
    const unsigned bounds = bounds_into(now_.epoch, known);
    for (int shown = none; shown < several; ++shown) {
      if ((bounds >> shown & 1) == 0 || shown == now_.bound) continue;
      const int bound = now_.bound == several ? shown : none;
      take([&](Validator& it) { it.bound = bound; },
           [&] { return "narrows its bound: it is " + describe_bound(bound); });
    }
  }

 private:
  unsigned bounds_into(int epoch, Bounds& known) const {
    std::optional<unsigned>& bounds = known[epoch][now_.next];
    if (!bounds) bounds = model_.bounds_by(state_, epoch - 1, now_.next);
    return *bounds;
  }

  template <class Act, class Words>
  void take(const Act& act, const Words& words) const {
    State next = state_;
    Validator& it = next.validators[who_];
    act(it);
    model_.sign_standings(it, who_);
    found_(next, describe_ ? "validator " + text(who_) + " " + words() : std::string());
  }

  const Model& model_;
  const State& state_;
  int who_;
  const Model::Found& found_;
  bool describe_;
  const Validator& now_;
};

}  // namespace

// For an epoch that it may know, and never one before that of the certificate for the number before (E6).
void Model::owner_signs(const State& state, const Found& found, bool describe) const {
  int number = 0;
  while (number < scope_.numbers && state.signed_for[number]) ++number;
  if (number == scope_.numbers) return;
  int epoch = 0;
  if (number > 0) {
    if (!certified(state, number - 1, 1)) return;
    while (!certified(state, epoch, number - 1, 1)) ++epoch;
    epoch = std::max(epoch, *state.signed_for[number - 1]);
  }
  for (; epoch < scope_.committees.epochs(); ++epoch) {
    State next = state;
    next.signed_for[number] = epoch;
    found(next, describe ? "the owner signs request " + text(number) + " for epoch " + text(epoch) : std::string());
  }
}

void Model::instance_decides(const State& state, const Found& found, bool describe) const {
  if (!scope_.locked || state.decision != Decision::open) return;
  State next = state;
  next.decision = Decision::aborted;
  found(next, describe ? "the instance is aborted" : "");
  if (!certified(state, 0, 0, 1)) return;
  next.decision = Decision::confirmed;
  found(next, describe ? "the instance is confirmed" : "");
}

void Model::for_each_step(const State& state, const Found& found, bool describe) const {
  instance_decides(state, found, describe);
  if (scope_.owner == Owner::honest) owner_signs(state, found, describe);
  Steps::Bounds bounds;
  for (int who = 0; who < scope_.committees.validators(); ++who) {
    if (!state.validators[who].known) continue;
    const Steps steps(*this, state, who, found, describe);
    steps.votes();
    steps.leaves();
    steps.executes();
    steps.enters(bounds);
    steps.narrows(bounds);
  }
}

}  // namespace zef::model::epochs::accounts
