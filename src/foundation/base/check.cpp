#include "base/check.h"

#include <fmt/core.h>

#include <cstdlib>

#include "base/error_output.h"

namespace zef {

void check_failed(const char* file, int line, std::string_view what) {
  write_last_words(fmt::format("{}:{}: check failed: {}\n", file, line, what));
  std::abort();
}

}  // namespace zef
