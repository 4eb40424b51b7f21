// An account that moves from epoch to epoch (rules E3 to E8) as an explicit state machine, small enough to be searched
// exhaustively.
//
// docs/internals/testing.md#the-model-of-epochs describes and justifies the model. Votes and signed standings are never retracted, so
// the adversary, which also delivers all messages, is modelled as their set. It delivers any of them to any validator,
// in any order, repeatedly or never. It also delivers the operators' decisions at any time, so the state omits who
// knows them.
//
// A validator signs a standing after every change, and its Timeout votes from before leaving still count. An honest
// owner signs one request per number, for any epoch that it can know. In `child`, the parent's owner signs one request
// and the child's owner signs all. Narrowing (E12), if enabled, is optional for each validator, as with mixed releases.
//
// E7 also lets a later epoch's certificate move an account. That clause serves validators that were offline during the
// move, and the model does not need it while the old validators respond.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "model/epochs_committees.h"
#include "model/epochs_rules.h"
#include "model/epochs_search.h"

namespace zef::model::epochs::accounts {

inline constexpr int numbers_max = 2;   // sequence numbers of an account
inline constexpr int requests_max = 3;  // different ones for one number: 1, 2 and 3, told as a, b and c

// What stands in the place of a request: no vote, no pending order, an account that is free; and, as a bound or a pending
// order, several requests, of which any may be certified.
inline constexpr int none = 0;
inline constexpr int several = requests_max + 1;

enum class Owner {
  signs_all,  // every request there is, for every number
  signs_one,  // for each number
  honest,     // the same, for an epoch that it may know; from every state there must be a way to its next certificate
};

struct Scope {
  Committees committees;
  int numbers = 2;   // 1 to numbers_max
  int requests = 2;  // different ones for each number, 1 to requests_max
  Owner owner = Owner::signs_all;
  // Request a of number 0 locks the account into an instance of epoch 0, which decides what is executed in its place (E9); the
  // others do not. In a later epoch it is a skipped number.
  bool locked = false;
  // Any validator may narrow its bound by later standings (E12). None has to, so this includes mixed committees.
  bool narrowing = false;
};

enum class Decision : std::uint8_t { open, aborted, confirmed };

// The account as an honest validator keeps it, with all that this validator ever signed.
struct Validator {
  bool known = true;  // the account was opened here
  int epoch = 0;      // in which the account stands here
  bool left = false;  // it votes no more in that epoch
  int next = 0;
  int bound = none;  // at `next` it votes for nothing else (E5)
  int entered = 0;   // `next` when the account came into this epoch
  std::array<std::array<int, numbers_max>, epochs_max> votes{};
  std::array<unsigned, epochs_max - 1> standings{};  // of that epoch: bit standing_of(next, pending)
};
constexpr int standing_of(int next, int pending) { return (several + 1) * next + pending; }
// E4.
void enter(Validator& validator, int epoch, int bound);

struct State {
  std::array<Validator, validators_max> validators;
  std::array<std::optional<int>, numbers_max>
      signed_for;                      // by the honest owner: the epoch of its request of this number
  Decision decision = Decision::open;  // of the instance, if there is one
};

// What all epochs before have left behind, in the place of epoch 0.
struct Legacy {
  std::array<int, numbers_max> certified{};        // by number
  std::array<unsigned, numbers_max + 1> bounds{};  // by `next` of who is shown standings: bit for each bound
  friend auto operator<=>(const Legacy&, const Legacy&) = default;
};

// Standings of one epoch, counted by what they say to a validator of a certain `next`: the pending order there, `below` or
// `above`.
struct Shown {
  static constexpr int below = several + 1;
  static constexpr int above = several + 2;
  std::array<int, above + 1> saying{};
  int count = 0;
  void add(int lock_text, int times = 1) {
    saying[lock_text] += times;
    count += times;
  }
};

class Model {
 public:
  using Found = std::function<void(const State&, const std::string&)>;

  Model(const Scope& scope, Rule rule, std::optional<Legacy> legacy = std::nullopt)
      : scope_(scope), rule_(rule), legacy_(legacy) {}

  // What the votes cast so far can certify: in this epoch, or in any.
  [[nodiscard]] bool certified(const State& state, int epoch, int number, int request) const;
  [[nodiscard]] bool certified(const State& state, int number, int request) const;
  // There is a certificate of this epoch that executes the request.
  [[nodiscard]] bool executable(const State& state, int epoch, int number, int request) const;
  // It is a lock in this epoch.
  [[nodiscard]] bool is_lock(int epoch, int number, int request) const {
    return scope_.locked && epoch == 0 && number == 0 && request == 1;
  }

  // E3, E5, E6: for this request at `next`.
  [[nodiscard]] bool may_vote(const State& state, int who, int request) const;
  // E3, E9: it may still leave the epoch in which the account stands.
  [[nodiscard]] bool may_leave(const State& state, int who) const;
  // E3: what a standing says beside `next`.
  [[nodiscard]] int pending(const Validator& validator) const;
  // E3: everything that the validator would sign is signed at once, as no client can obtain more.
  void sign_standings(Validator& validator, int who) const;
  // E7: a certificate of this epoch for the request at `next`.
  [[nodiscard]] bool takes(const Validator& validator, int epoch, int request) const;
  void execute(Validator& validator, int epoch) const;
  // E4, E5: the bound that these standings give, or nothing: others have executed more.
  [[nodiscard]] std::optional<int> bound_by(const Shown& shown) const;
  // All that standings of this epoch can give to a validator at `next`: bit for each bound.
  [[nodiscard]] unsigned bounds_by(const State& state, int epoch, int next) const;
  // E8: the account that this one has opened here.
  [[nodiscard]] Validator child_of(const Validator& parent, int who) const;

  // Calls `found(next, step)` for everything that can happen next.
  void for_each_step(const State& state, const Found& found, bool describe) const;

  // Two certified requests for one number.
  [[nodiscard]] std::optional<std::string> conflict(const State& state) const;
  // Something certified that a validator can never execute, or an honest owner that gets no further.
  [[nodiscard]] std::optional<std::string> refusal(const State& state) const;

  // What epoch 1 and those before leave behind.
  [[nodiscard]] Legacy legacy_of(const State& state) const;
  [[nodiscard]] const Scope& scope() const { return scope_; }
  [[nodiscard]] Rule rule() const { return rule_; }

 private:
  [[nodiscard]] bool voted(const Validator& validator, int epoch, int number, int request) const;
  [[nodiscard]] bool in_time(const State& state, const Validator& validator) const;
  [[nodiscard]] unsigned byzantine_standings(int next) const;
  [[nodiscard]] unsigned honest_standings(const Validator& validator, int epoch, int next) const;
  void add_bounds(std::span<const unsigned> members, Shown& shown, unsigned& bounds) const;
  void owner_signs(const State& state, const Found& found, bool describe) const;
  void instance_decides(const State& state, const Found& found, bool describe) const;
  [[nodiscard]] bool refuses(const State& state, int who, int number, int request) const;
  [[nodiscard]] std::optional<std::string> stuck(State state) const;
  bool catch_up_to(const State& state, Validator& validator, int next) const;
  std::optional<std::string> move_all_to(State& state, int epoch) const;
  std::optional<std::string> certify_next(State& state) const;

  Scope scope_;
  Rule rule_;
  std::optional<Legacy> legacy_;
};

// One account.
[[nodiscard]] SearchResult search(const Scope& scope, Rule rule, int steps_max);
// And the account that its request 0 opens, which moves by itself (E8): two epochs, one number. The owner of the first
// signs one request, that of the child every one.
[[nodiscard]] SearchResult search_with_child(Scope scope, Rule rule, int steps_max);
// Any number of epochs whose committees have no common members. All that a committee leaves to the next one is what is
// certified and what its standings can say; the search goes on until none leaves anything new.
[[nodiscard]] SearchResult search_by_induction(Scope scope, Rule rule);

}  // namespace zef::model::epochs::accounts
