// Building blocks of the models of epochs: states packed into the rows that a search stores, and the enumeration of steps.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/check.h"
#include "model/epochs_committees.h"

namespace zef::model::epochs {

// One word of a row.
class Bits {
 public:
  explicit Bits(std::uint64_t bits = 0) : bits_(bits) {}
  void put(int width, unsigned value) {
    ZEF_CHECK(used_ + width <= 64 && value >> width == 0);
    bits_ |= static_cast<std::uint64_t>(value) << used_;
    used_ += width;
  }
  unsigned take(int width) {
    const auto value = static_cast<unsigned>(bits_ >> used_ & ((std::uint64_t{1} << width) - 1));
    used_ += width;
    return value;
  }
  [[nodiscard]] std::uint64_t bits() const { return bits_; }

 private:
  std::uint64_t bits_;
  int used_ = 0;
};

// Packs a State into one word per validator and one for the remaining fields, with interchangeable validators sorted.
// State and its `validators` each list their fields once: `each_field(self, field)` calls `field(width, value)`.
template <class State>
class Rows {
 public:
  explicit Rows(const Committees& committees)
      : width_(static_cast<std::size_t>(committees.validators()) + 1), groups_(committees.interchangeable()) {}

  [[nodiscard]] std::size_t width() const { return width_; }
  void pack(const State& state, std::span<std::uint64_t> row) const {
    auto next = row.begin();
    for (const auto& group : groups_) {
      const auto from = next;
      for (const int who : group) *next++ = packed(state.validators[who]);
      std::sort(from, next);
    }
    *next = packed(state);
  }
  [[nodiscard]] State unpack(std::span<const std::uint64_t> row) const {
    State state;
    auto next = row.begin();
    for (const auto& group : groups_)
      for (const int who : group) read(*next++, state.validators[who]);
    read(*next, state);
    return state;
  }

 private:
  template <class Part>
  static std::uint64_t packed(const Part& part) {
    Bits bits;
    Part::each_field(part, [&bits](int width, const auto& value) { bits.put(width, static_cast<unsigned>(value)); });
    return bits.bits();
  }
  template <class Part>
  static void read(std::uint64_t word, Part& part) {
    Bits bits(word);
    Part::each_field(part, [&bits]<class T>(int width, T& value) { value = static_cast<T>(bits.take(width)); });
  }

  std::size_t width_;
  std::vector<std::vector<int>> groups_;
};

// Reports the successors of one state to a search. A step is described only when a trace is printed.
template <class State>
struct Successors {
  using Found = std::function<void(const State&, const std::string&)>;
  const State& state;
  const Found& found;
  bool describe;

  // `act` changes a copy of the state.
  template <class Act, class Words>
  void add(const Act& act, const Words& words) const {
    State next = state;
    act(next);
    found(next, describe ? std::string(words()) : std::string());
  }
  // A step of one validator: `act` gets the copy of the state and that validator in it.
  template <class Act, class Words>
  void add(int who, const Act& act, const Words& words) const {
    add([&](State& next) { act(next, next.validators[who]); },
        [&] { return "validator " + std::to_string(who) + " " + words(); });
  }
};

}  // namespace zef::model::epochs
