// The searches of accounts that move from epoch to epoch: packing, an account with its child, and induction.
#include <algorithm>
#include <set>

#include "base/check.h"
#include "model/epochs_accounts.h"
#include "model/epochs_rows.h"

namespace zef::model::epochs::accounts {
namespace {

// One list of fields for both directions: `field(width, value)` reads or writes the value.
template <class Validator, class Field>
void each_field(Validator& validator, const Scope& scope, Field field) {
  field(1, validator.known);
  field(2, validator.epoch);
  field(1, validator.left);
  field(2, validator.next);
  field(3, validator.bound);
  field(2, validator.entered);
  const int epochs = scope.committees.epochs();
  for (int epoch = 0; epoch < epochs; ++epoch)
    for (int number = 0; number < scope.numbers; ++number) field(2, validator.votes[epoch][number]);
  for (int epoch = 0; epoch + 1 < epochs; ++epoch)
    field(standing_of(scope.numbers + 1, none), validator.standings[epoch]);
}

// An account, and perhaps the one that its request 0 opens.
struct Family {
  State account;
  State child;
};

class FamilyModel {
 public:
  using Found = std::function<void(const Family&, const std::string&)>;

  explicit FamilyModel(const Model& account, const std::optional<Model>& child = std::nullopt)
      : account_(account), child_(child), groups_(committees().interchangeable()) {}

  [[nodiscard]] static Family first() {
    Family family;
    for (Validator& validator : family.child.validators) validator.known = false;
    return family;
  }

  // A word for each validator, and one for the owner.
  [[nodiscard]] std::size_t width() const { return static_cast<std::size_t>(committees().validators()) + 1; }
  void pack(const Family& family, std::span<std::uint64_t> row) const {
    auto next = row.begin();
    for (const auto& group : groups_) {
      const auto from = next;
      for (const int who : group) {
        Bits bits;
        const auto put = [&bits](int width, const auto& value) { bits.put(width, static_cast<unsigned>(value)); };
        each_field(family.account.validators[who], account_.scope(), put);
        if (child_) each_field(family.child.validators[who], child_->scope(), put);
        *next++ = bits.bits();
      }
      std::sort(from, next);
    }
    Bits bits;
    for (const auto& epoch : family.account.signed_for) bits.put(2, static_cast<unsigned>(epoch.value_or(-1) + 1));
    bits.put(2, static_cast<unsigned>(family.account.decision));
    *next = bits.bits();
  }
  [[nodiscard]] Family unpack(std::span<const std::uint64_t> row) const {
    Family family = first();
    auto next = row.begin();
    for (const auto& group : groups_)
      for (const int who : group) {
        Bits bits(*next++);
        const auto take = [&bits]<class T>(int width, T& value) { value = static_cast<T>(bits.take(width)); };
        each_field(family.account.validators[who], account_.scope(), take);
        if (child_) each_field(family.child.validators[who], child_->scope(), take);
      }
    Bits bits(*next);
    for (auto& epoch : family.account.signed_for)
      if (const unsigned label = bits.take(2)) epoch = static_cast<int>(label) - 1;
    family.account.decision = static_cast<Decision>(bits.take(2));
    return family;
  }

  void for_each_step(const Family& family, const Found& found, bool describe) const {
    account_.for_each_step(
        family.account,
        [&](const State& next, const std::string& words) {
          Family after{next, family.child};
          if (child_) open_child(after);
          found(after, words);
        },
        describe);
    if (!child_) return;
    child_->for_each_step(
        family.child,
        [&](const State& next, const std::string& words) {
          found({family.account, next}, describe ? "child: " + words : words);
        },
        describe);
  }

  [[nodiscard]] std::optional<std::string> conflict(const Family& family) const {
    if (auto why = account_.conflict(family.account)) return why;
    return child_ ? of_child(child_->conflict(family.child)) : std::nullopt;
  }
  [[nodiscard]] std::optional<std::string> refusal(const Family& family) const {
    if (auto why = account_.refusal(family.account)) return why;
    return child_ ? of_child(child_->refusal(family.child)) : std::nullopt;
  }

 private:
  [[nodiscard]] const Committees& committees() const { return account_.scope().committees; }
  static std::optional<std::string> of_child(const std::optional<std::string>& why) {
    return why ? std::optional("child: " + *why) : why;
  }
  void open_child(Family& family) const {
    for (int who = 0; who < committees().validators(); ++who) {
      const Validator& parent = family.account.validators[who];
      Validator& child = family.child.validators[who];
      if (!child.known && parent.next > 0) child = child_->child_of(parent, who);
    }
  }

  Model account_;
  std::optional<Model> child_;
  std::vector<std::vector<int>> groups_;
};

constexpr auto nobody = [](const Family&) {};

}  // namespace

SearchResult search(const Scope& scope, Rule rule, int steps_max) {
  return epochs::search(FamilyModel(Model(scope, rule)), steps_max, nobody);
}

SearchResult search_with_child(Scope scope, Rule rule, int steps_max) {
  ZEF_CHECK(scope.numbers == 1 && scope.committees.epochs() == 2);  // both fit into one word
  const Model child(scope, rule);
  scope.owner = Owner::signs_one;
  return epochs::search(FamilyModel(Model(scope, rule), child), steps_max, nobody);
}

SearchResult search_by_induction(Scope scope, Rule rule) {
  scope.committees = Committees::one_of_many();
  Legacy genesis;
  genesis.bounds.fill(1U << none);
  std::set<Legacy> known = {genesis};
  std::vector<Legacy> open = {genesis};
  SearchResult all;
  while (!open.empty() && all.holds()) {
    const Model model(scope, rule, open.back());
    open.pop_back();
    SearchResult one = epochs::search(FamilyModel(model), all_steps, [&](const Family& family) {
      const Legacy legacy = model.legacy_of(family.account);
      if (known.insert(legacy).second) open.push_back(legacy);
    });
    all.states += one.states;
    all.transitions += one.transitions;
    all.depth = std::max(all.depth, one.depth);
    all.conflict = std::move(one.conflict);
    all.refusal = std::move(one.refusal);
  }
  all.legacies = known.size();
  return all;
}

}  // namespace zef::model::epochs::accounts
