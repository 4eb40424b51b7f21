// Which validators are in the committees of an epoch and of the next ones, for the models of epochs.
//
// A committee has 4 validators of equal weight, one of them Byzantine: it votes for everything and signs every standing, so
// 2 honest votes make a certificate, and whether the Byzantine ones of two epochs are the same does not matter. The honest
// ones are named by digits: "012,234" is a committee of 0, 1 and 2, then one of 2, 3 and 4.
#pragma once

#include <array>
#include <optional>
#include <string_view>
#include <vector>

namespace zef::model::epochs {

inline constexpr int epochs_max = 3;
inline constexpr int validators_max = 9;  // honest ones, of all epochs
inline constexpr int honest_members = 3;
inline constexpr int honest_votes_needed = 2;

class Committees {
 public:
  // Nothing unless every committee has three members and no digit is left out.
  static std::optional<Committees> named(std::string_view text);
  // Epoch 1 of three, where the other two have members that do not occur: what epoch 0 leaves behind is given, and what
  // epoch 1 leaves behind is looked at.
  static Committees one_of_many();

  [[nodiscard]] int epochs() const { return epochs_; }
  [[nodiscard]] int validators() const { return validators_; }
  [[nodiscard]] bool has(int epoch, int validator) const { return (members_[epoch] >> validator & 1) != 0; }
  // Groups of validators that are in the same committees.
  [[nodiscard]] std::vector<std::vector<int>> interchangeable() const;

 private:
  std::array<unsigned, epochs_max> members_{};  // bit for each validator
  int epochs_ = 0;
  int validators_ = 0;
};

}  // namespace zef::model::epochs
