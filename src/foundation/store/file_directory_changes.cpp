// Replacing and deleting the objects of a local store, so that a frozen process cannot block others. Each try writes
// and syncs first, then acquires the key's stage (file_stage.h), checks the object, and changes it with one system call
// through the stage. A try that was revoked has changed nothing that a reader can see.

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>

#include "base/mutant.h"
#include "store/errors.h"
#include "store/file_directory.h"
#include "store/file_owner.h"
#include "store/file_stage.h"
#include "store/file_waiting.h"
#include "store/keys.h"

namespace zef::store {

StoreResult<FileStage> FileDirectory::acquire_stage(const std::string& key, int tries) const {
  return FileStage::acquire(locks_, path_ + "/" + lock_directory, key, wait_at_try(options_.rival_wait, tries));
}

StoreResult<bool> FileDirectory::retry_if_gone(int error, std::string_view doing, std::string_view name) const {
  if (error == ENOENT) return false;
  return std::unexpected(failed(error, doing, name));
}

StoreResult<bool> FileDirectory::replace(const std::string& key, const Found& old, ByteView bytes, int tries) {
  ZEF_TRY_ASSIGN(auto& temp, write_temp(bytes, pending_bit()));
  const files::Descriptor directory = open_directory_to_write(root_, directory_of(old.location));
  if (!directory.valid()) return retry_if_gone(errno, "replace", old.location);
  const std::string name = name_in_directory(old.location);
  {
    ZEF_TRY_ASSIGN(auto& stage, acquire_stage(key, tries));
    struct stat now{};
    if (::fstatat(directory.get(), name.c_str(), &now, 0) != 0) return retry_if_gone(errno, "replace", old.location);
    // The old file is open, so no other file can have its inode.
    if (now.st_ino != old.info.st_ino || now.st_dev != old.info.st_dev) return false;
    if (!stage.move_in(temps_, temp.name) || !stage.move_out(directory, name))
      return retry_if_gone(errno, "replace", old.location);
    temp.name.clear();
  }
  ZEF_TRY(settle(temp.file, directory, old.location));
  return true;
}

StoreResult<PutIfMatch> FileDirectory::put_if_match(const std::string& key, ByteView bytes, const Tag& tag) {
  if (auto bad = check_key(key)) return std::unexpected(std::move(*bad));
  if (auto large = check_size(bytes.size(), options_.object_size_max)) return std::unexpected(std::move(*large));
  ZEF_TRY(unpack_to_replace(key, tag));
  for (int tries = 0; tries < file_tries_max; ++tries) {
    ZEF_TRY_ASSIGN(const auto& old, find_settled(key));
    if (!old) return Mismatch{};
    ZEF_TRY_ASSIGN(const auto& old_bytes, read_whole(old->file, key));
    if (tag_of(old_bytes) != tag) return Mismatch{};
    ZEF_TRY_ASSIGN(const bool replaced, replace(key, *old, bytes, tries));
    if (replaced) return Updated{tag_of(bytes)};
  }
  return std::unexpected(contended(path_ + "/" + key));
}

StoreResult<std::optional<std::string>> FileDirectory::location_of_file(const std::string& key) const {
  for (std::string& location : locations_of(key)) {
    struct stat info{};
    const bool exists = ::fstatat(root_.get(), location.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0;
    if (exists && !S_ISDIR(info.st_mode)) return std::move(location);
    if (!exists && errno != ENOENT && errno != ENOTDIR) return std::unexpected(failed(errno, "look for", location));
  }
  return std::nullopt;
}

StoreResult<bool> FileDirectory::delete_file(FileStage& stage, const std::string& location) {
  const bool gone = mutant("file_deletion_unfenced") ? ::unlinkat(root_.get(), location.c_str(), 0) == 0
                                                     : stage.move_in(root_, location);
  if (!gone) return retry_if_gone(errno, "delete", location);
  const std::string directory = directory_of(location);
  if (is_group(directory)) (void)::unlinkat(root_.get(), directory.c_str(), AT_REMOVEDIR);  // only if it is empty
  return true;
}

StoreResult<bool> FileDirectory::try_delete(const std::string& key, int tries, std::optional<PackNonce>& mark_synced) {
  const auto location = pack_location_of(key);
  std::optional<PackReader> pack;
  bool has_file = false;
  {
    ZEF_TRY_ASSIGN(auto& stage, acquire_stage(key, tries));
    // The pack first: an object can move from a pack into a file, but not back.
    if (location) ZEF_TRY_SET(pack, open_pack(location->path, O_RDWR));
    ZEF_TRY_ASSIGN(const bool held, pack ? pack->holds(location->index) : false);
    ZEF_TRY_ASSIGN(const auto& file, location_of_file(key));
    has_file = file.has_value();
    if (has_file) {
      const bool hides_record = held || (pack && pack->is_deleted(location->index) && mark_synced != pack->nonce());
      if (!hides_record) return delete_file(stage, *file);
    } else {
      if (!held) return true;
      if (!stage.announce_deletion(root_, location->path, location->index))
        return retry_if_gone(errno, "delete from", location->path);
    }
    ZEF_TRY(pack->mark_deleted(location->index));
  }
  if (has_file) {
    // A record that lost to a file must not come back in its place after a power cut, so the file goes in the next try.
    // The mark was written even if it was set, because its first sync may have failed.
    if (options_.fsync && ::fdatasync(pack->file().get()) != 0)
      return std::unexpected(failed(errno, "sync", location->path));
    mark_synced = pack->nonce();
  }
  remove_if_unused(*pack, location->path);
  return !has_file;
}

StoreResult<std::monostate> FileDirectory::del(const std::string& key) {
  if (auto bad = check_key(key)) return std::unexpected(std::move(*bad));
  std::optional<PackNonce> mark_synced;
  for (int tries = 0; tries < file_tries_max; ++tries) {
    ZEF_TRY_ASSIGN(const bool deleted, try_delete(key, tries, mark_synced));
    if (deleted) return std::monostate{};
  }
  return std::unexpected(contended(path_ + "/" + key));
}

}  // namespace zef::store
