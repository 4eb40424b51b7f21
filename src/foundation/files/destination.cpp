#include "files/destination.h"

#include <fcntl.h>
#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <string>
#include <vector>

#include "files/files.h"

namespace zef::files {
namespace {

constexpr int followed_links_max = 40;

// Appends the owner of each link that it follows.
Result<Destination> follow_links(const std::filesystem::path& named, std::vector<::uid_t>& link_owners) {
  std::filesystem::path path = named;
  for (int links = 0; links <= followed_links_max; ++links) {
    Descriptor directory(::open((path.parent_path() / ".").c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!directory.valid()) return io_error("create", path);
    const Descriptor entry(::openat(directory.get(), path.filename().c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    if (!entry.valid() && errno == ENOENT) return Destination{path, std::move(directory), std::nullopt};
    struct stat status{};
    if (!entry.valid() || ::fstat(entry.get(), &status) != 0) return io_error("create", path);
    if (!S_ISLNK(status.st_mode)) return Destination{path, std::move(directory), status};
    std::string target(PATH_MAX, '\0');
    const ::ssize_t size = ::readlinkat(entry.get(), "", target.data(), target.size());
    if (size < 0) return io_error("follow", path);
    target.resize(static_cast<std::size_t>(size));
    link_owners.push_back(status.st_uid);
    path = path.parent_path() / target;
  }
  return fail(ErrorKind::invalid_input, named.string() + " is a loop of symbolic links");
}

}  // namespace

Result<Destination> Destination::of(const std::filesystem::path& path) {
  std::vector<::uid_t> link_owners;
  ZEF_TRY_ASSIGN(auto& found, follow_links(path, link_owners));
  struct stat parent{};
  if (::fstat(found.directory.get(), &parent) != 0) return io_error("examine", found.path);
  const auto may_lead_there = [&](::uid_t owner) {
    return owner == 0 || owner == ::geteuid() || owner == parent.st_uid;
  };
  if (!std::ranges::all_of(link_owners, may_lead_there))
    return fail(ErrorKind::refused,
                fmt::format("{} leads to {} through another user's symbolic link; if that is intended, name the file "
                            "itself, or create the link yourself",
                            path.string(), found.path.string()));
  if (found.existing && !S_ISREG(found.existing->st_mode) && !S_ISDIR(found.existing->st_mode))
    return fail(ErrorKind::invalid_input, path.string() + " is not a file");
  return std::move(found);
}

void Destination::pass_owner_to(const Descriptor& file) const {
  struct stat parent{};
  if (!existing || ::fstat(directory.get(), &parent) != 0 || (parent.st_mode & S_IWOTH) != 0) return;
  [[maybe_unused]] const int refused = ::fchown(file.get(), existing->st_uid, existing->st_gid);
}

}  // namespace zef::files
