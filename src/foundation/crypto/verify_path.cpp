#include "crypto/verify_path.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <vector>

#include "base/check.h"

namespace zef::crypto {
namespace {

constexpr std::array all_paths{VerifyPath::libsodium, VerifyPath::avx2, VerifyPath::ifma, VerifyPath::avx512};
constexpr std::array slowest_first{VerifyPath::libsodium, VerifyPath::avx2, VerifyPath::avx512, VerifyPath::ifma};

// __builtin_cpu_supports also asks whether the operating system keeps the wide registers.
bool has(VerifyPath path) {
#if defined(__x86_64__)
  switch (path) {
    case VerifyPath::libsodium: return true;
    case VerifyPath::avx2: return __builtin_cpu_supports("avx2") != 0 && __builtin_cpu_supports("fma") != 0;
    case VerifyPath::avx512:
      return has(VerifyPath::avx2) && __builtin_cpu_supports("avx512f") != 0 &&
             __builtin_cpu_supports("avx512dq") != 0 && __builtin_cpu_supports("avx512bw") != 0 &&
             __builtin_cpu_supports("avx512vl") != 0;
    case VerifyPath::ifma: return has(VerifyPath::avx512) && __builtin_cpu_supports("avx512ifma") != 0;
  }
  return false;
#else
  return path == VerifyPath::libsodium;
#endif
}

std::string names(std::span<const VerifyPath> paths) {
  std::string text;
  for (const VerifyPath path : paths) text += (text.empty() ? "" : ", ") + std::string(name_of(path));
  return text;
}

}  // namespace

std::string_view name_of(VerifyPath path) {
  switch (path) {
    case VerifyPath::libsodium: return "libsodium";
    case VerifyPath::avx2: return "avx2";
    case VerifyPath::ifma: return "ifma";
    case VerifyPath::avx512: return "avx512";
  }
  return "unknown";
}

std::span<const VerifyPath> available_verify_paths() {
  static const std::vector<VerifyPath> available = [] {
    std::vector<VerifyPath> found;
    std::ranges::copy_if(slowest_first, std::back_inserter(found), has);
    return found;
  }();
  return available;
}

Result<VerifyPath> choose_verify_path(std::optional<std::string_view> wanted) {
  const auto available = available_verify_paths();
  if (!wanted) return available.back();
  const auto* const named = std::ranges::find(all_paths, *wanted, name_of);
  if (named == all_paths.end())
    return fail(ErrorKind::invalid_input,
                fmt::format("ZEF_VERIFY is '{}', which is not one of {}", *wanted, names(all_paths)));
  if (std::ranges::find(available, *named) == available.end())
    return fail(
        ErrorKind::invalid_input,
        fmt::format("ZEF_VERIFY is '{}', which this CPU does not support; it supports {}", *wanted, names(available)));
  return *named;
}

const Result<VerifyPath>& chosen_verify_path() {
  static const Result<VerifyPath> chosen = [] {
    const char* const wanted = std::getenv("ZEF_VERIFY");  // NOLINT(concurrency-mt-unsafe): no thread writes it
    return choose_verify_path(wanted != nullptr ? std::optional<std::string_view>(wanted) : std::nullopt);
  }();
  return chosen;
}

}  // namespace zef::crypto

zef::crypto::VerifyPath zef_verify_path() {
  const auto& chosen = zef::crypto::chosen_verify_path();
  ZEF_CHECK(chosen.has_value());
  return *chosen;
}
