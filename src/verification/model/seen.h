// The states that a search has seen: each is a row of words in one array, in the order in which they were found, with the
// place of the state before; a hash table of places finds them again. One thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "base/check.h"

namespace zef::model {

// Word: an unsigned number. Rows are equal exactly when the states are.
template <class Word>
class Seen {
 public:
  using Row = std::span<const Word>;
  static constexpr std::uint32_t none = UINT32_MAX;

  // Width: of every row, in words.
  explicit Seen(std::size_t width) : width_(width) {}

  // The place of the state, if it is new.
  std::uint32_t add(Row state, std::uint32_t parent) {
    ZEF_CHECK(state.size() == width_);
    if ((size() + 1) * 2 > table_.size()) grow();
    std::uint32_t& slot = find(state);
    if (slot != none) return none;
    ZEF_CHECK(size() < none);
    slot = static_cast<std::uint32_t>(size());
    words_.insert(words_.end(), state.begin(), state.end());
    parents_.push_back(parent);
    return slot;
  }
  // The place of the row, which is added if it is new.
  std::uint32_t intern(Row row) {
    const std::uint32_t index = add(row, none);
    return index == none ? find(row) : index;
  }
  [[nodiscard]] std::size_t size() const { return parents_.size(); }
  // Until the next one is added.
  [[nodiscard]] Row at(std::uint32_t index) const { return Row(words_).subspan(index * width_, width_); }

  // The places from the first state to this one.
  [[nodiscard]] std::vector<std::uint32_t> path_to(std::uint32_t index) const {
    std::vector<std::uint32_t> path;
    for (; index != none; index = parents_[index]) path.push_back(index);
    std::ranges::reverse(path);
    return path;
  }

 private:
  static std::uint64_t mix(Row state) {
    std::uint64_t hash = 0x9e3779b97f4a7c15;
    for (const auto word : state) {
      hash = (hash ^ word) * 0xff51afd7ed558ccd;
      hash ^= hash >> 32;
    }
    return hash;
  }
  std::uint32_t& find(Row state) {
    std::size_t i = mix(state) & (table_.size() - 1);
    while (table_[i] != none && !std::ranges::equal(at(table_[i]), state)) i = (i + 1) & (table_.size() - 1);
    return table_[i];
  }
  void grow() {
    table_.assign(std::max<std::size_t>(1024, table_.size() * 2), none);
    for (std::uint32_t index = 0; index < size(); ++index) find(at(index)) = index;
  }

  std::size_t width_;
  std::vector<Word> words_;
  std::vector<std::uint32_t> parents_;
  std::vector<std::uint32_t> table_;
};

}  // namespace zef::model
