// The accounts that a shard has stamped last (H1). A healer that is nearly level asks only for these, so its queries need
// no scan of the working rows. Private to this module.
//
// Thread rule: the shard's thread.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "shard/account_record.h"

namespace zef::shard {

class RecentStamps {
 public:
  // Call after each execution. `before`: the shard's count before it.
  void add(const AccountRecord& account, std::uint64_t before) {
    if (entries_.size() == entries_max) entries_.erase(entries_.begin(), entries_.begin() + entries_max / 2);
    entries_.push_back({before, &account});
  }
  // Call when the records move, or their stamps change in another way.
  void clear() { entries_ = std::vector<Entry>(); }

  // Every account that was stamped after this count, and perhaps a few more. Empty if that is too long ago.
  [[nodiscard]] std::optional<std::vector<const AccountRecord*>> since(std::uint64_t count) const {
    auto first = std::ranges::upper_bound(entries_, count, {}, &Entry::before);
    if (first == entries_.begin()) return std::nullopt;
    std::vector<const AccountRecord*> accounts;
    for (--first; first != entries_.end(); ++first) accounts.push_back(first->account);
    return accounts;
  }

 private:
  static constexpr std::size_t entries_max = 256;
  struct Entry {
    std::uint64_t before;
    const AccountRecord* account;
  };
  std::vector<Entry> entries_;
};

}  // namespace zef::shard
