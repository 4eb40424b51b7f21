// Exhaustive visitors for std::visit. A variant's new alternative does not compile until every visitor handles it, so
// use OneOf for a shared case, never a plain `auto` parameter.
#pragma once

#include <concepts>

namespace zef {

template <class... Cases>
struct Overload : Cases... {
  using Cases::operator()...;
};

template <class T, class... Types>
concept OneOf = (std::same_as<T, Types> || ...);

}  // namespace zef
