// The files of costs/data/, which are part of the program (cmake/data_files.cmake): price sheets, and what was measured.
#pragma once

#include <span>
#include <string_view>

namespace zef::costs {

struct DataFile {
  std::string_view name;  // without ".json"
  std::string_view text;
};
extern const std::span<const DataFile> data_files;  // by name

}  // namespace zef::costs
