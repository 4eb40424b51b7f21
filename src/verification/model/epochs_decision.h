// The committee's decision on the next epoch (rule E2) as an explicit state machine. It works like an instance (L4),
// but has no leader: each operator sets its validator's round.
//
// What is modelled and why it is enough: docs/internals/testing.md#the-model-of-epochs, and docs/internals/testing.md#the-model-of-instances for instances. L4 itself is that of
// model/instance_model.h.
#pragma once

#include <array>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "model/epochs_committees.h"
#include "model/epochs_rules.h"
#include "model/epochs_search.h"
#include "model/instance_model.h"

namespace zef::model::epochs::decision {

using State = std::array<Validator, honest_members>;

class Model {
 public:
  using Found = std::function<void(const State&, const std::string&)>;

  Model(int rounds, Rule rule);

  [[nodiscard]] static State first() { return {}; }
  [[nodiscard]] static std::size_t width() { return honest_members; }
  static void pack(const State& state, std::span<std::uint64_t> row);
  [[nodiscard]] static State unpack(std::span<const std::uint64_t> row);

  void for_each_step(const State& state, const Found& found, bool describe) const;
  // Two decisions.
  [[nodiscard]] std::optional<std::string> conflict(const State& state) const;
  // Operators who go on with the next round, and carry the highest lock, do not get the votes of all.
  [[nodiscard]] std::optional<std::string> refusal(const State& state) const;

 private:
  template <class Act, class Words>
  void step(const State& state, std::size_t who, const Found& found, bool describe, const Act& act,
            const Words& words) const;
  void votes(const State& state, std::size_t who, const Found& found, bool describe) const;

  int rounds_;
  model::Model instance_;
};

[[nodiscard]] SearchResult search(int rounds, Rule rule, int steps_max);

}  // namespace zef::model::epochs::decision
