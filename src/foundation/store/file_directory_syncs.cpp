// How the names of files and directories become durable, and how other processes know that they are. No
// operation reports success, and no read returns an object, before its name would survive a power cut.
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
#include "store/file_directory.h"
#include "store/file_listing.h"
#include "store/file_owner.h"
#include "store/file_waiting.h"

namespace zef::store {
namespace {

constexpr std::size_t open_directories_max = 64;

bool is_pending(const struct stat& info) { return (info.st_mode & S_ISVTX) != 0 && !mutant("file_name_synced_twice"); }

// Updates `info` until the file or directory is no longer pending, or has lost its name. False after the wait.
bool wait_for_writer(const files::Descriptor& file, struct stat& info, std::chrono::milliseconds wait) {
  return poll_for(wait, [&] { return ::fstat(file.get(), &info) == 0 && (!is_pending(info) || info.st_nlink == 0); });
}

}  // namespace

unsigned FileDirectory::pending_bit() const { return options_.fsync ? S_ISVTX : 0; }

StoreResult<std::monostate> FileDirectory::sync(const files::Descriptor& directory, std::string_view name) const {
  if (!options_.fsync) return std::monostate{};
  if (!directory.valid() || ::fsync(directory.get()) != 0)
    return std::unexpected(failed(errno, "sync the directory", name));
  return std::monostate{};
}

// ---- files

StoreResult<std::monostate> FileDirectory::settle(const files::Descriptor& file, const files::Descriptor& directory,
                                                  const std::string& location) const {
  if (auto synced = sync(directory, directory_of(location)); !synced)
    return store_fail(StoreErrorKind::ambiguous, synced.error().cause, std::move(synced.error().message));
  if (options_.fsync) (void)::fchmod(file.get(), 0400);  // may fail for another owner, or on a read-only disk
  return std::monostate{};
}

StoreResult<bool> FileDirectory::settle_found(const std::string& key, const Found& found, int tries) {
  struct stat info = found.info;
  if (!options_.fsync || (info.st_mode & S_IWUSR) == 0) return true;
  if (is_pending(info)) {
    // Also for a file that was replaced meanwhile, so that a stream of writers cannot starve a reader.
    const auto is_settled = [&] { return ::fstat(found.file.get(), &info) == 0 && !is_pending(info); };
    if (poll_for(wait_at_try(options_.rival_wait, tries), is_settled)) return true;
    ZEF_TRY_ASSIGN(const auto& bytes, read_whole(found.file, key));
    return replace(key, found, bytes, tries);
  }
  const files::Descriptor directory = open_directory(root_, directory_of(found.location));
  if (!directory.valid() && errno == ENOENT) return false;  // deleted meanwhile, and its group with it
  if (!directory.valid()) return std::unexpected(failed(errno, "open the directory", directory_of(found.location)));
  const auto settled = ::fsync(found.file.get()) == 0 ? settle(found.file, directory, found.location)
                                                      : std::unexpected(failed(errno, "sync", found.location));
  if (settled) return true;
  (void)::fchmod(found.file.get(), 0600 | pending_bit());
  return std::unexpected(settled.error());
}

StoreResult<std::optional<FileDirectory::Found>> FileDirectory::find_settled(const std::string& key) {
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

StoreResult<files::Descriptor> FileDirectory::make_directory(const files::Descriptor& parent, const std::string& path) {
  const std::string name = name_in_directory(path);
  for (int tries = 0; tries < file_tries_max; ++tries) {
    const bool made = create_entry(parent, name, S_IFDIR | 0700 | pending_bit());
    if (!made && errno != EEXIST) return std::unexpected(failed(errno, "create the directory", path));
    files::Descriptor directory = open_directory_to_write(parent, name);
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
    ZEF_TRY(sync(parent, directory_of(path)));
    if (is_pending(info)) (void)::fchmod(directory.get(), info.st_mode & ALLPERMS & ~pending_bit());
    return directory;
  }
  return std::unexpected(contended(path_ + "/" + path));
}

StoreResult<FileDirectory::SharedDirectory> FileDirectory::open_shared(const std::string& dir) {
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = open_directories_.find(dir); known != open_directories_.end()) return known->second;
  }
  auto opened = std::make_shared<OpenDirectory>(open_directory(root_, ""));
  if (!opened->fd.valid()) return std::unexpected(failed(errno, "open the directory", ""));
  files::Descriptor parent;
  for (std::size_t slash = 0; !dir.empty() && slash != std::string::npos;) {
    slash = dir.find('/', slash + 1);
    parent = std::move(opened->fd);
    ZEF_TRY_SET(opened->fd, make_directory(parent, dir.substr(0, slash)));
  }
  if (is_group(dir)) {
    const auto look = [&](std::string_view name, EntryType type) {
      opened->flat_beside = type == EntryType::file && is_numbered(name);
      return !opened->flat_beside;
    };
    if (const int error = read_directory(parent, look); error != 0)
      return std::unexpected(failed(error, "read the directory", directory_of(dir)));
    ZEF_TRY(sync(parent, directory_of(dir)));  // the last flat object may have gone since the sync above
  }
  const std::lock_guard lock(mutex_);
  if (open_directories_.size() >= open_directories_max) open_directories_.clear();
  open_directories_.insert_or_assign(dir, opened);
  return opened;
}

StoreResult<files::Descriptor> FileDirectory::open_for_names(const std::string& directory) {
  ZEF_TRY_ASSIGN(const auto& shared, open_shared(directory));
  // The caller's key may have had a flat object until a moment ago.
  if (shared->flat_beside) ZEF_TRY(sync(open_directory(root_, directory_of(directory)), directory_of(directory)));
  files::Descriptor own = open_directory(shared->fd, "");
  if (own.valid()) return own;
  const int error = errno;
  forget_open_directories();
  return std::unexpected(failed(error, "open the directory", directory));
}

void FileDirectory::forget_open_directories() {
  const std::lock_guard lock(mutex_);
  open_directories_.clear();
}

}  // namespace zef::store
