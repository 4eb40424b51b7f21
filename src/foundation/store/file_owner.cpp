#include "store/file_owner.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string_view>

#include "store/file_listing.h"
#include "store/file_stage.h"

namespace zef::store {
namespace {

struct EntryOwner {
  uid_t user;
  gid_t group;
};

// A container's root may lack the capabilities with which it could still use a file that it has given away.
bool can_use_files_of_others() {
  constexpr std::uint32_t needed = (1U << CAP_CHOWN) | (1U << CAP_DAC_OVERRIDE) | (1U << CAP_FOWNER);
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  return ::syscall(SYS_capget, &header, sets.data()) == 0 && (sets[0].effective & needed) == needed;
}

// Sets `owner` if new entries of the directory are to be given away. False: errno is set.
bool find_other_owner(const files::Descriptor& directory, std::optional<EntryOwner>& owner) {
  if (::geteuid() != 0) return true;
  struct stat info{};
  if (::fstat(directory.get(), &info) != 0) return false;
  if (info.st_uid != 0 && can_use_files_of_others()) owner = EntryOwner{info.st_uid, info.st_gid};
  return true;
}

void give_entry(const files::Descriptor& created, const std::optional<EntryOwner>& owner) {
  if (!owner || !created.valid()) return;
  [[maybe_unused]] const int refused = ::fchown(created.get(), owner->user, owner->group);
}

files::Descriptor open_unless_link(const files::Descriptor& base, const std::string& name) {
  return files::Descriptor(::openat(base.get(), name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

bool is_empty_and_of_root(const files::Descriptor& directory) {
  struct stat info{};
  if (!directory.valid() || ::fstat(directory.get(), &info) != 0 || info.st_uid != 0) return false;
  bool empty = true;
  const auto note = [&empty](std::string_view, EntryType) {
    empty = false;
    return false;
  };
  return read_directory(directory, note) == 0 && empty;
}

bool create_in_place(const files::Descriptor& directory, const std::string& name, mode_t mode,
                     const std::optional<EntryOwner>& owner) {
  const mode_t permissions = mode & ALLPERMS;
  if (!S_ISDIR(mode)) {
    const files::Descriptor file(
        ::openat(directory.get(), name.c_str(), O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, permissions));
    give_entry(file, owner);
    return file.valid();
  }
  if (::mkdirat(directory.get(), name.c_str(), permissions) != 0) return false;
  if (!owner) return true;
  // mkdirat() returns no descriptor, and the owner may have renamed another directory to this name since.
  if (const files::Descriptor made = open_unless_link(directory, name); is_empty_and_of_root(made))
    give_entry(made, owner);
  return true;
}

files::Descriptor open_trusted_part(const files::Descriptor& base, const std::string& name) {
  files::Descriptor part = open_unless_link(base, name);
  if (part.valid() || (errno != ENOTDIR && errno != ELOOP)) return part;
  struct stat info{};
  const bool only_root_writes =
      ::fstat(base.get(), &info) == 0 && info.st_uid == 0 && (info.st_mode & (S_IWGRP | S_IWOTH)) == 0;
  if (only_root_writes) return open_directory(base, name);
  return part;
}

}  // namespace

files::Descriptor create_temp_file(const files::Descriptor& directory, const std::string& name, int flags,
                                   mode_t mode) {
  std::optional<EntryOwner> owner;
  if (!find_other_owner(directory, owner)) return {};
  files::Descriptor file(::openat(directory.get(), name.c_str(), flags | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  give_entry(file, owner);
  return file;
}

bool create_entry(const files::Descriptor& directory, const std::string& name, mode_t mode) {
  std::optional<EntryOwner> owner;
  if (!find_other_owner(directory, owner)) return false;
  if (!owner) return create_in_place(directory, name, mode, owner);
  if (struct stat info{}; ::fstatat(directory.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0) {
    errno = EEXIST;
    return false;
  }
  const std::string draft = "~draft-" + unique_file_name();  // no key has such a name
  if (!create_in_place(directory, draft, mode, owner)) return false;
  if (::renameat2(directory.get(), draft.c_str(), directory.get(), name.c_str(), RENAME_NOREPLACE) == 0) return true;
  (void)::unlinkat(directory.get(), draft.c_str(), S_ISDIR(mode) ? AT_REMOVEDIR : 0);
  // The name is taken by now, or the file system lacks RENAME_NOREPLACE.
  return create_in_place(directory, name, mode, owner);
}

files::Descriptor open_directory_to_write(const files::Descriptor& base, const std::string& path) {
  if (::geteuid() != 0 || path.empty()) return open_directory(base, path);
  files::Descriptor directory;
  for (std::size_t from = 0;;) {
    const std::size_t slash = path.find('/', from);
    directory = open_trusted_part(from == 0 ? base : directory, path.substr(from, slash - from));
    if (!directory.valid() || slash == std::string::npos) return directory;
    from = slash + 1;
  }
}

}  // namespace zef::store
