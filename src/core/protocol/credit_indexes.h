// Numbers the distinct recipients of a transfer, each of which gets one credit (C3). Pure; private to this module.
#pragma once

#include <array>
#include <functional>
#include <unordered_map>

#include "protocol/types.h"

namespace zef::protocol {

// Uses a hash table only for large transfers: comparing a few UIDs is cheaper than hashing them.
class CreditIndexes {
 public:
  explicit CreditIndexes(std::size_t payments) : use_table_(payments > list_max) {}

  // A new recipient gets the next index, and must outlive this object.
  std::size_t index_of(const Uid& recipient) {
    if (use_table_) return table_.try_emplace(recipient, table_.size()).first->second;
    std::size_t index = 0;
    while (index < listed_ && *list_[index] != recipient) ++index;
    if (index == listed_) list_[listed_++] = &recipient;
    return index;
  }
  [[nodiscard]] std::size_t count() const { return use_table_ ? table_.size() : listed_; }

 private:
  static constexpr std::size_t list_max = 16;
  bool use_table_;
  std::array<const Uid*, list_max> list_;
  std::size_t listed_ = 0;
  std::unordered_map<std::reference_wrapper<const Uid>, std::size_t, std::hash<Uid>, std::equal_to<Uid>> table_;
};

}  // namespace zef::protocol
