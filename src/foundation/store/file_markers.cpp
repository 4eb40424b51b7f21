#include "store/file_markers.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>

#include "store/errors.h"
#include "store/file_errors.h"
#include "store/file_layout.h"
#include "store/file_owner.h"
#include "store/file_waiting.h"
#include "store/open_store.h"

namespace zef::store {
namespace {

constexpr std::array markers = {layout_marker, "~new"};

bool is_directory(const files::Descriptor& root, const char* name) {
  struct stat info{};
  return ::fstatat(root.get(), name, &info, 0) == 0 && S_ISDIR(info.st_mode);
}

std::unexpected<Error> cannot(std::string_view verb, int error, std::string_view path, std::string_view marker) {
  return std::unexpected(to_error(error_of_errno(error, verb, fmt::format("{}/{}", path, marker))));
}

Result<void> check_no_directory(const files::Descriptor& root, const std::string& path) {
  for (const char* marker : markers)
    if (is_directory(root, marker))
      return fail(ErrorKind::refused,
                  fmt::format("{} has the layout of an earlier release: stop all processes of the validator, run 'zef "
                              "store upgrade', then start them again. Nothing was changed",
                              path));
  return {};
}

}  // namespace

Result<void> claim_markers(const files::Descriptor& root, const std::string& path) {
  ZEF_TRY(check_no_directory(root, path));
  for (const char* marker : markers)
    if (::faccessat(root.get(), marker, F_OK, 0) != 0 && !create_entry(root, marker, 0400) && errno != EEXIST)
      return cannot("create", errno, path, marker);
  return check_no_directory(root, path);  // an earlier release may have started meanwhile
}

Result<void> upgrade_directory(std::string_view url) {
  const std::string path(directory_of_store(url).value_or(""));
  const files::Descriptor root(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root.valid() || check_no_directory(root, path)) return {};  // opening the store reports any error
  for (const char* marker : markers) {
    std::error_code error;
    // A running process may add or remove a file meanwhile.
    for (int tries = 0; tries < file_tries_max && is_directory(root, marker); ++tries)
      std::filesystem::remove_all(std::filesystem::path(path) / marker, error);
    if (error && is_directory(root, marker)) return cannot("remove", error.value(), path, marker);
  }
  return claim_markers(root, path);
}

}  // namespace zef::store
