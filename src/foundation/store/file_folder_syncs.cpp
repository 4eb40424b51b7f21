// How the names of files and directories become durable, and how other processes know that they are (F1).
//
// A name is on disk once its directory was synced. After a failed sync Linux may drop the change and report success to
// later syncs, so a sync counts only on a descriptor that was opened before the change and that no other thread syncs.
// The mode of a file or directory records its state:
//
//   pending    sticky bit. Its writer has not reported a sync, and may have failed, frozen or died. After a short wait,
//              a process that needs it makes the name again: it replaces a file with a copy, and a directory, which
//              is still empty, with a new one.
//   settled    a read-only file. Its name is on disk.
//   otherwise  possibly written by an earlier release, without syncs, or by a copying tool. It is synced before use.
//
// Modes are not synced: a lost change of mode only repeats the work.

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>

#include "base/mutant.h"
#include "store/errors.h"
#include "store/file_folder.h"
#include "store/file_listing.h"
#include "store/file_waiting.h"

namespace zef::store {
namespace {

constexpr std::size_t open_folders_max = 64;

bool is_pending(const struct stat& info) { return (info.st_mode & S_ISVTX) != 0 && !mutant("file_name_synced_twice"); }

// Updates `info` until the file or directory is no longer pending, or has lost its name. False after the wait.
bool wait_for_writer(const files::Descriptor& file, struct stat& info, std::chrono::milliseconds wait) {
  return poll_for(wait, [&] { return ::fstat(file.get(), &info) == 0 && (!is_pending(info) || info.st_nlink == 0); });
}

}  // namespace

unsigned FileFolder::pending_bit() const { return options_.fsync ? S_ISVTX : 0; }

StoreResult<std::monostate> FileFolder::sync(const files::Descriptor& folder, std::string_view name) const {
  if (!options_.fsync) return std::monostate{};
  if (!folder.valid() || ::fsync(folder.get()) != 0) return std::unexpected(failed(errno, "sync the directory", name));
  return std::monostate{};
}

// ---- files

StoreResult<std::monostate> FileFolder::settle(const files::Descriptor& file, const files::Descriptor& folder,
                                               const std::string& place) const {
  if (auto synced = sync(folder, folder_of(place)); !synced)
    return store_fail(StoreErrorKind::ambiguous, std::move(synced.error().message));
  if (options_.fsync) (void)::fchmod(file.get(), 0400);  // may fail for another owner, or on a read-only disk
  return std::monostate{};
}

StoreResult<bool> FileFolder::settle_found(const std::string& key, const Found& found, int tries) {
  struct stat info = found.info;
  if (!options_.fsync || (info.st_mode & S_IWUSR) == 0) return true;
  if (is_pending(info)) {
    // Also for a file that was replaced meanwhile, so that a stream of writers cannot starve a reader.
    const auto is_settled = [&] { return ::fstat(found.file.get(), &info) == 0 && !is_pending(info); };
    if (poll_for(wait_at_try(options_.rival_wait, tries), is_settled)) return true;
    ZEF_TRY_ASSIGN(const auto& bytes, read_whole(found.file, key));
    return replace(key, found, bytes, tries);
  }
  const files::Descriptor folder = open_folder(root_, folder_of(found.place));
  if (!folder.valid() && errno == ENOENT) return false;  // deleted meanwhile, and its group with it
  if (!folder.valid()) return std::unexpected(failed(errno, "open the directory", folder_of(found.place)));
  const auto settled = ::fsync(found.file.get()) == 0 ? settle(found.file, folder, found.place)
                                                      : std::unexpected(failed(errno, "sync", found.place));
  if (settled) return true;
  (void)::fchmod(found.file.get(), 0600 | pending_bit());
  return std::unexpected(settled.error());
}

StoreResult<std::optional<FileFolder::Found>> FileFolder::find_settled(const std::string& key) {
  for (int tries = 0; tries < file_tries_max; ++tries) {
    ZEF_TRY_ASSIGN(auto& found, find(key));
    if (!found) return std::nullopt;
    const auto settled = settle_found(key, *found, tries);
    if (!settled) return std::unexpected(as_disk_failure(settled.error()));
    if (*settled) return std::move(found);
  }
  return std::unexpected(contended(path_ + "/" + key));
}

// ---- directories

StoreResult<files::Descriptor> FileFolder::make_directory(const files::Descriptor& parent, const std::string& path) {
  const std::string name = name_in_folder(path);
  for (int tries = 0; tries < file_tries_max; ++tries) {
    const bool made = ::mkdirat(parent.get(), name.c_str(), 0700 | pending_bit()) == 0;
    if (!made && errno != EEXIST) return std::unexpected(failed(errno, "create the directory", path));
    files::Descriptor directory = open_folder(parent, name);
    if (!directory.valid() && errno == ENOENT) continue;
    struct stat info{};
    if (!directory.valid() || ::fstat(directory.get(), &info) != 0)
      return std::unexpected(failed(errno, "open the directory", path));
    if (!options_.fsync) return directory;
    if (!made && is_pending(info) && !wait_for_writer(directory, info, wait_at_try(options_.rival_wait, tries))) {
      if (::unlinkat(parent.get(), name.c_str(), AT_REMOVEDIR) == 0 || errno == ENOENT) continue;
      // Not empty: it was synced after all, or an earlier release uses it.
      if (errno != ENOTEMPTY) return std::unexpected(failed(errno, "remove the directory", path));
    }
    if (!made && is_pending(info) && info.st_nlink == 0) continue;  // another process is replacing it
    // After it was opened, so that it is this very directory whose name is on disk.
    ZEF_TRY(sync(parent, folder_of(path)));
    if (is_pending(info)) (void)::fchmod(directory.get(), info.st_mode & ALLPERMS & ~pending_bit());
    return directory;
  }
  return std::unexpected(contended(path_ + "/" + path));
}

StoreResult<FileFolder::SharedFolder> FileFolder::open_shared(const std::string& folder) {
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = open_folders_.find(folder); known != open_folders_.end()) return known->second;
  }
  auto opened = std::make_shared<OpenFolder>(open_folder(root_, ""));
  if (!opened->fd.valid()) return std::unexpected(failed(errno, "open the directory", ""));
  files::Descriptor parent;
  for (std::size_t slash = 0; !folder.empty() && slash != std::string::npos;) {
    slash = folder.find('/', slash + 1);
    parent = std::move(opened->fd);
    ZEF_TRY_ASSIGN(auto& directory, make_directory(parent, folder.substr(0, slash)));
    opened->fd = std::move(directory);
  }
  if (is_group(folder)) {
    const auto look = [&](std::string_view name, EntryType type) {
      opened->flat_beside = type == EntryType::file && is_numbered(name);
      return !opened->flat_beside;
    };
    if (const int error = read_folder(parent, look); error != 0)
      return std::unexpected(failed(error, "read the directory", folder_of(folder)));
    ZEF_TRY(sync(parent, folder_of(folder)));  // the last flat object may have gone since the sync above
  }
  const std::lock_guard lock(mutex_);
  if (open_folders_.size() >= open_folders_max) open_folders_.clear();
  open_folders_.insert_or_assign(folder, opened);
  return opened;
}

StoreResult<files::Descriptor> FileFolder::open_for_names(const std::string& folder) {
  ZEF_TRY_ASSIGN(const auto& shared, open_shared(folder));
  // The caller's key may have had a flat object until a moment ago.
  if (shared->flat_beside) ZEF_TRY(sync(open_folder(root_, folder_of(folder)), folder_of(folder)));
  files::Descriptor own = open_folder(shared->fd, "");
  if (own.valid()) return own;
  const int error = errno;
  forget_open_folders();
  return std::unexpected(failed(error, "open the directory", folder));
}

void FileFolder::forget_open_folders() {
  const std::lock_guard lock(mutex_);
  open_folders_.clear();
}

}  // namespace zef::store
