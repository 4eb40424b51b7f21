// A file that is compiled into the program (cmake/data_files.cmake).
#pragma once

#include <span>
#include <string_view>

namespace zef {

struct DataFile {
  std::string_view name;
  std::string_view text;
};
using DataFiles = std::span<const DataFile>;

}  // namespace zef
