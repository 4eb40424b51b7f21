#include "model/epochs_committees.h"

#include <algorithm>
#include <bit>

namespace zef::model::epochs {

std::optional<Committees> Committees::named(std::string_view text) {
  constexpr std::size_t width = honest_members + 1;  // with the comma
  if (text.empty() || (text.size() + 1) % width != 0 || text.size() / width >= epochs_max) return std::nullopt;
  Committees committees;
  unsigned all = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (i % width == honest_members) {
      if (text[i] != ',') return std::nullopt;
      continue;
    }
    const int validator = text[i] - '0';
    unsigned& members = committees.members_[i / width];
    if (validator < 0 || validator >= validators_max || (members >> validator & 1) != 0) return std::nullopt;
    members |= 1U << validator;
    all |= members;
  }
  if (!std::has_single_bit(all + 1)) return std::nullopt;
  committees.epochs_ = static_cast<int>((text.size() + 1) / width);
  committees.validators_ = std::bit_width(all);
  return committees;
}

Committees Committees::one_of_many() {
  Committees committees;
  committees.members_[1] = (1U << honest_members) - 1;
  committees.epochs_ = 3;
  committees.validators_ = honest_members;
  return committees;
}

std::vector<std::vector<int>> Committees::interchangeable() const {
  const auto alike = [this](int one, int other) {
    return std::ranges::all_of(members_, [&](unsigned m) { return (m >> one & 1) == (m >> other & 1); });
  };
  std::vector<std::vector<int>> groups;
  for (int validator = 0; validator < validators_; ++validator) {
    const auto group = std::ranges::find_if(groups, [&](const auto& g) { return alike(g.front(), validator); });
    if (group == groups.end())
      groups.push_back({validator});
    else
      group->push_back(validator);
  }
  return groups;
}

}  // namespace zef::model::epochs
