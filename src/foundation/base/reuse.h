// Vectors that are filled anew in each turn.
#pragma once

#include <cstddef>
#include <vector>

namespace zef {

// Empties it. Its memory stays, unless a rare large turn made it larger than any usual one needs.
template <class T>
void empty_for_reuse(std::vector<T>& values, std::size_t kept_bytes_max = std::size_t{1} << 22) {
  if (values.capacity() * sizeof(T) > kept_bytes_max)
    values = std::vector<T>();
  else
    values.clear();
}

}  // namespace zef
