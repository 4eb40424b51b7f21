// Lists the keys of a local folder in byte order, whichever layout it has (file_layout.h). Any thread.
//
// Cost: the names of the folders on the way are read, and those of groups that the page needs. Where objects lie flat
// each page reads all names of their folder, so ask for large pages. Memory: in proportion to `limit`, and to the
// number of sub-folders.
#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "files/descriptor.h"

namespace zef::store {

// Opens a folder relative to `base`; "" is `base` itself.
[[nodiscard]] files::Descriptor open_folder(const files::Descriptor& base, const std::string& folder);

enum class EntryType { file, folder };
// Calls `found` with each file and folder in it, in any order, until it returns false. Returns 0, or what errno said.
[[nodiscard]] int read_folder(const files::Descriptor& folder,
                              const std::function<bool(std::string_view, EntryType)>& found);

struct ListFailure {
  int error;  // of errno
  std::string folder;
};
// As ObjectStore::list.
[[nodiscard]] std::expected<std::vector<std::string>, ListFailure> list_keys(const files::Descriptor& root,
                                                                             const std::string& prefix,
                                                                             const std::string& start_after,
                                                                             std::size_t limit);

}  // namespace zef::store
