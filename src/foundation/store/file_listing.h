// Lists the keys of a local directory in byte order, whichever layout it has (file_layout.h). Any thread.
//
// Cost: the names of the directories on the way are read, and those of groups and packs that the page needs. Where
// objects lie flat each page reads all names of their directory, so ask for large pages. Memory: in proportion to
// `limit`, and to the number of subdirectories.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "files/descriptor.h"
#include "store/object_store.h"

namespace zef::store {

// Opens a directory relative to `base`; "" is `base` itself.
[[nodiscard]] files::Descriptor open_directory(const files::Descriptor& base, const std::string& directory);

enum class EntryType { file, directory };
// Calls `found` with each file and directory in it, in any order, until it returns false. Returns 0, or an errno.
[[nodiscard]] int read_directory(const files::Descriptor& directory,
                                 const std::function<bool(std::string_view, EntryType)>& found);

struct ListedStore {
  const files::Descriptor& root;
  const std::string& path;  // for errors
  // The indexes that the pack at a path below the root holds, ascending.
  std::function<StoreResult<std::vector<std::uint32_t>>(const std::string&)> list_pack;
};
// As ObjectStore::list.
[[nodiscard]] StoreResult<std::vector<std::string>> list_keys(const ListedStore& store, const std::string& prefix,
                                                              const std::string& start_after, std::size_t limit);

}  // namespace zef::store
