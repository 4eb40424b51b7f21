// An SQLite table that keeps neighbouring records in one row of the state file. Books, tables and sorted deliveries all
// visit accounts in the order of their keys, so most accesses need no query. Thread rule: that of the file.
#pragma once

#include "audit/state/state_file.h"

namespace zef::audit {

class PagedTable {
 public:
  using Entry = std::pair<Bytes, Bytes>;  // key and value
  PagedTable(StateFile& file, std::string_view name) : file_(file), pages_(file, name) {}

  // Null if there is none. Valid until the next call.
  [[nodiscard]] const Entry* find(ByteView key);
  [[nodiscard]] const Entry* above(ByteView key);
  void put(ByteView key, ByteView value);
  // Call before the file commits.
  void flush();

 private:
  // Its row's key is the least key that it covers.
  struct Page {
    Bytes end;  // the next page's key; empty in the last
    std::vector<Entry> entries;
    static constexpr auto fields = codec::fields<&Page::end, &Page::entries>;
  };
  // Loads the key's page, and returns the first entry that is not below the key.
  std::vector<Entry>::iterator seek(ByteView key);
  void split(std::size_t at);

  StateFile& file_;
  StateTable<Page> pages_;
  Bytes start_;  // of the loaded page; empty: none is
  Page page_;
  std::size_t bytes_ = 0;
  bool is_changed_ = false;
};

}  // namespace zef::audit
