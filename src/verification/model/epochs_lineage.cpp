#include "model/epochs_lineage.h"

#include <algorithm>
#include <array>

#include "model/epochs_rows.h"

namespace zef::model::epochs::lineage {
namespace {

constexpr int window_numbers = 2;  // E6
constexpr int late_max = 4;        // of an account that moves and of the accounts that descend from it in epoch 1

// E8: how a child begins at one validator.
enum class Start : std::uint8_t { old_epoch, old_epoch_left, window, no_window };
enum class Signed : std::uint8_t { nothing, for_epoch_0, for_epoch_1 };

struct Validator {
  int epoch = 0;
  int next = 0;
  bool voted = false;  // at `next`, in `epoch`
  bool bound = false;  // to the request at `next`
  int window = 0;      // numbers from `next` on at which a request of epoch 0 gets a late vote
  bool left = false;   // epoch 0
  int left_at = 0;     // `next` of its first standing; later ones name nothing
  bool names = false;  // that standing names the request
  std::array<Start, numbers_max> children{};

  static void each_field(auto& self, auto field) {
    field(1, self.epoch);
    field(2, self.next);
    field(1, self.voted);
    field(1, self.bound);
    field(2, self.window);
    field(1, self.left);
    field(2, self.left_at);
    field(1, self.names);
    for (auto& child : self.children) field(2, child);
  }
};

struct State {
  std::array<Validator, validators_max> validators;
  std::array<Signed, numbers_max> requests{};
  std::array<std::array<int, numbers_max>, 2> votes{};  // honest ones by epoch and number, up to a certificate's
  bool opened_in_epoch_0 = true;                        // by a certificate of that epoch, or by the genesis
  int late_before = 0;                                  // requests of its ancestors, back to the one that moved

  static void each_field(auto& self, auto field) {
    for (auto& request : self.requests) field(2, request);
    for (auto& epoch : self.votes)
      for (auto& votes : epoch) field(2, votes);
    field(1, self.opened_in_epoch_0);
    field(4, self.late_before);
  }
  [[nodiscard]] bool certified(int epoch, int number) const { return votes[epoch][number] == honest_votes_needed; }
  [[nodiscard]] int late() const {
    int count = late_before;
    for (int number = 0; number < numbers_max; ++number)
      if (requests[number] == Signed::for_epoch_0 && certified(1, number)) ++count;
    return count;
  }
  [[nodiscard]] int first_uncertified() const {
    int number = 0;
    while (number < numbers_max && (certified(0, number) || certified(1, number))) ++number;
    return number;
  }
};
using Steps = Successors<State>;

std::string request_text(int number) { return "request " + std::to_string(number); }

class Model : public Rows<State> {
 public:
  Model(const Scope& scope, Rule rule) : Rows(scope.committees), scope_(scope), rule_(rule) {}

  [[nodiscard]] static State first() { return {}; }

  void for_each_step(const State& state, const Steps::Found& found, bool describe) const {
    const Steps steps{state, found, describe};
    owner_signs(steps);
    int executed_by_all = scope_.numbers;
    for (int who = 0; who < validators(); ++who) {
      const Validator& now = state.validators[who];
      executed_by_all = std::min(executed_by_all, now.next);
      if (!now.left && sits(0, who))
        steps.add(who, [&](State&, Validator& it) { leave(it, who); }, [] { return "leaves epoch 0"; });
      votes(steps, who);
      executes(steps, who);
      enters(steps, who);
    }
    for (int number = 0; number < executed_by_all; ++number)
      steps.add([&](State& next) { next = child(state, number); },
                [&] { return "the remaining steps concern the child that " + request_text(number) + " opened"; });
  }

  [[nodiscard]] std::optional<std::string> conflict(const State& state) const {
    if (state.late() > late_max) return "an account that moves yields more than four late requests";
    int cheap_children = 0;
    for (int number = 0; number < scope_.numbers; ++number) {
      int windows = 0;
      for (int who = 0; who < validators(); ++who) {
        const Validator& it = state.validators[who];
        if (sits(1, who) && it.next > number && it.children[number] != Start::no_window) ++windows;
      }
      if (windows >= honest_votes_needed && !state.certified(0, number)) ++cheap_children;
    }
    if (cheap_children > 1) return "two children opened in epoch 1 can get late requests certified";
    return std::nullopt;
  }

  // An honest owner signs for epoch 0 only if that epoch certified the previous request, or the account's opening.
  [[nodiscard]] std::optional<std::string> refusal(const State& state) const {
    const int number = state.first_uncertified();
    if (number == scope_.numbers || state.requests[number] != Signed::for_epoch_0) return std::nullopt;
    const bool honest =
        number > 0 ? state.certified(0, number - 1) : state.opened_in_epoch_0 || rule_ == Rule::epochs_asked_early;
    for (int who = 0; who < validators() && honest; ++who) {
      const Validator& it = state.validators[who];
      if (sits(1, who) && it.epoch == 1 && it.next == number && !votes_late(it))
        return "the honest owner is stuck: validator " + std::to_string(who) + " refuses its only request";
    }
    return std::nullopt;
  }

 private:
  [[nodiscard]] int validators() const { return scope_.committees.validators(); }
  [[nodiscard]] bool sits(int epoch, int who) const { return scope_.committees.has(epoch, who); }
  [[nodiscard]] bool votes_late(const Validator& it) const {
    return rule_ == Rule::late_votes_need_bound ? it.bound : it.window > 0;
  }

  void leave(Validator& it, int who) const {
    if (it.left || !sits(0, who)) return;
    it.left = true;
    it.left_at = it.next;
    it.names = it.voted;
  }
  void move(Validator& it, int who) const {
    leave(it, who);
    it.epoch = 1;
    it.voted = false;
    it.window = window_numbers;
  }

  [[nodiscard]] State child(const State& parent, int number) const {
    State state;
    state.opened_in_epoch_0 = parent.certified(0, number);
    state.late_before = state.opened_in_epoch_0 ? 0 : parent.late();
    for (int who = 0; who < validators(); ++who) {
      Validator& it = state.validators[who];
      const Start start = parent.validators[who].children[number];
      if (start == Start::old_epoch_left) leave(it, who);
      if (start == Start::window || start == Start::no_window) move(it, who);
      if (start == Start::no_window) it.window = 0;
    }
    return state;
  }

  // ---- steps

  void owner_signs(const Steps& steps) const {
    const int number = steps.state.first_uncertified();
    if (number == scope_.numbers || steps.state.requests[number] != Signed::nothing) return;
    for (const int epoch : {0, 1})
      steps.add([&](State& next) { next.requests[number] = epoch == 0 ? Signed::for_epoch_0 : Signed::for_epoch_1; },
                [&] { return "the owner signs " + request_text(number) + " for epoch " + std::to_string(epoch); });
  }

  void votes(const Steps& steps, int who) const {
    const Validator& now = steps.state.validators[who];
    if (!sits(now.epoch, who) || now.voted || now.next == scope_.numbers) return;
    const Signed request = steps.state.requests[now.next];
    const bool old = request == Signed::for_epoch_0;
    if (!(now.epoch == 0 ? old && !now.left : request == Signed::for_epoch_1 || (old && votes_late(now)))) return;
    const auto vote = [](State& next, Validator& it) {
      int& votes = next.votes[it.epoch][it.next];
      votes = std::min(votes + 1, honest_votes_needed);
      it.voted = true;
    };
    steps.add(who, vote,
              [&] { return "votes in epoch " + std::to_string(now.epoch) + " for " + request_text(now.next); });
  }

  // Moved: by the proof that contains the opening request (E7).
  [[nodiscard]] Start start_in_epoch_1(const Validator& parent, Signed opening, bool moved) const {
    bool window = parent.bound || moved;
    if (rule_ == Rule::no_child_window) window = false;
    if (rule_ == Rule::window_by_bound_only) window = parent.bound;
    if (rule_ == Rule::window_by_proof_only) window = moved;
    if (rule_ == Rule::window_by_opening_epoch) window = opening == Signed::for_epoch_0;
    return window || rule_ == Rule::children_get_old_prices ? Start::window : Start::no_window;
  }

  // A proof of the requests from `next` to `last`, with a certificate of that epoch.
  void execute(const State& state, Validator& it, int who, int epoch, int last) const {
    const bool moved = epoch > it.epoch;
    for (; it.next <= last; ++it.next) {
      const Signed opening = state.requests[it.next];
      const bool in_epoch_1 = it.epoch == 1 || (moved && (it.next == last || opening == Signed::for_epoch_1));
      const Start in_epoch_0 = it.left ? Start::old_epoch_left : Start::old_epoch;
      it.children[it.next] = in_epoch_1 ? start_in_epoch_1(it, opening, moved) : in_epoch_0;
      it.voted = it.bound = false;
      it.window = std::max(it.window - 1, 0);
    }
    if (moved) move(it, who);
  }

  void executes(const Steps& steps, int who) const {
    const Validator& now = steps.state.validators[who];
    for (int last = now.next; last < scope_.numbers; ++last)
      for (const int epoch : {0, 1})
        if (steps.state.certified(epoch, last) && (epoch >= now.epoch || (now.bound && last == now.next)))
          steps.add(
              who, [&](State& next, Validator& it) { execute(next, it, who, epoch, last); },
              [&] {
                return "executes up to " + request_text(last) + " by a certificate of epoch " + std::to_string(epoch);
              });
  }

  // The Byzantine member completes a quorum of standings, and may name the request or not. Narrowing ends a bound.
  void enters(const Steps& steps, int who) const {
    const Validator& now = steps.state.validators[who];
    if (!sits(1, who)) return;
    int standings = 0;
    int silent = 0;  // about the request at `next`
    for (const Validator& member : steps.state.validators) {
      if (!member.left || member.left_at > now.next) continue;
      ++standings;
      if (member.left_at < now.next || !member.names) ++silent;
    }
    if (silent >= honest_votes_needed && now.bound)
      steps.add(who, [](State&, Validator& it) { it.bound = false; }, [] { return "narrows its bound to nothing"; });
    if (now.epoch == 1 || standings < honest_votes_needed) return;
    const bool is_signed = now.next < scope_.numbers && steps.state.requests[now.next] != Signed::nothing;
    for (const bool bound : {false, true}) {
      if (bound ? !is_signed : silent < honest_votes_needed) continue;
      const auto enter = [&](State&, Validator& it) {
        move(it, who);
        it.bound = bound;
      };
      steps.add(who, enter,
                [&] { return "enters epoch 1, " + (bound ? "bound to " + request_text(now.next) : "free"); });
    }
  }

  Scope scope_;
  Rule rule_;
};

}  // namespace

SearchResult search(const Scope& scope, Rule rule, int steps_max) {
  return epochs::search(Model(scope, rule), steps_max, [](const State&) {});
}

}  // namespace zef::model::epochs::lineage
