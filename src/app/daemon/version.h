// The program's version. cmake/version.cmake generates the definition.
#pragma once

#include <string_view>

namespace zef::daemon {

struct Version {
  std::string_view number;  // MAJOR.MINOR.PATCH
  std::string_view commit;  // its first 12 digits; empty if it was not built from a clone
  std::string_view date;    // of the commit
};
extern const Version version;

}  // namespace zef::daemon
