// Since which head each listed book and table is known to be public. An audit uses this only to accuse: a file that is not
// known to be older counts as new, which never makes a fault.
//
// Thread rule: that of the store. One call at a time.
#pragma once

#include <map>

#include "audit/inventory.h"
#include "audit/public_reader.h"

namespace zef::audit {

class FileDates {
 public:
  using Saved = std::vector<std::pair<protocol::Hash, std::uint64_t>>;
  FileDates() = default;
  explicit FileDates(const Saved& saved) : first_head_(saved.begin(), saved.end()) {}
  [[nodiscard]] Saved save() const { return {first_head_.begin(), first_head_.end()}; }

  // The earlier files that learn() has read.
  struct Used {
    std::map<std::uint64_t, protocol::Hash> heads;  // by number
    std::vector<protocol::Hash> catalogs;
  };
  // Dates the files of this head, by reading the heads later than `after` that its shelves name.
  Task<Result<Used>> learn(PublicReader& certified, const protocol::Network& network, books::Head head,
                           const Catalogs& catalogs, std::uint64_t after);
  // Of a listed file. A compacted book is as old as the newest book that it was made from.
  [[nodiscard]] std::uint64_t since(const protocol::Hash& file, const std::vector<protocol::Hash>& merged) const;
  void keep_only(const Catalogs& catalogs);

 private:
  void date(const books::Catalog& catalog, std::uint64_t head);

  std::map<protocol::Hash, std::uint64_t> first_head_;
};

}  // namespace zef::audit
