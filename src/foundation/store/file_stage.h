// A stage: a file lock on the keys of a local store that can be taken from a frozen process, so that such a process
// cannot block a failover.
//
// A stage is one of 16 directories ~lock/stage-<n>, and its holder has the directory's flock. Each change that needs
// the lock is one system call that goes through the open directory: a file is renamed or linked out of it, or renamed
// into it. A rival that has waited long enough *revokes* the stage: it empties and removes the directory, and makes a
// new one. The kernel then fails every further change of the former holder, which starts again.
//
// Safety does not depend on time. A name has one directory at a time, a directory has one holder, and a removed
// directory never comes back. A change that succeeds therefore proves that no rival has held the stage since acquire().
// A killed holder releases the flock at once, and the next holder removes what it staged.
//
// A deletion mark in a pack is a plain write, which cannot be fenced. The holder first links the pack into the stage,
// and any process writes the mark before it removes such a link. A late write then changes nothing.
//
// Thread rule: a FileStage belongs to one thread. Its holder should not sync, or a slow disk would cause revocations.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "files/descriptor.h"
#include "store/object_store.h"

namespace zef::store {

// A file name that no other call returns, in any process.
[[nodiscard]] std::string unique_file_name();

class FileStage {
 public:
  // Makes the directories in advance, if it can, so that deletions work on a full disk.
  static void create_all(const files::Descriptor& locks);
  // `locks` is the directory ~lock, and `path` names it in errors. A rival's stage is revoked after `wait`.
  static StoreResult<FileStage> acquire(const files::Descriptor& locks, const std::string& path, const std::string& key,
                                        std::chrono::milliseconds wait);
  FileStage(FileStage&&) noexcept = default;
  ~FileStage();

  // Moves one file into the stage, where it is removed in the end. False: errno is set, ENOENT after a revocation.
  [[nodiscard]] bool move_in(const files::Descriptor& from, const std::string& path);
  // Renames the staged file. Fails like move_in().
  [[nodiscard]] bool move_out(const files::Descriptor& to, const std::string& name);
  // As move_out(), but fails with EEXIST if the name is taken.
  [[nodiscard]] bool link_out(const files::Descriptor& to, const std::string& name);
  // Must succeed before the holder marks an object of this pack as deleted. Fails like move_in().
  [[nodiscard]] bool announce_deletion(const files::Descriptor& root, const std::string& pack, std::uint32_t index);

 private:
  explicit FileStage(files::Descriptor directory) : directory_(std::move(directory)) {}

  files::Descriptor directory_;
  std::string staged_;  // the name of the holder's file in the directory, or empty
};

}  // namespace zef::store
