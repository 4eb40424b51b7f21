// A local directory as an object store, in blocking calls; FileStore gives them to its threads.
//
// An object is a plain file, so that any tool can read it, unless append() put it into a pack
// (file_directory_packs.cpp). file_layout.h specifies its path. A key cannot also be the directory of another key.
// Names that no key can have are ours: ~work for files being written, ~lock for stages, two markers, groups and packs.
//
// Several processes may use one directory at the same time (one machine; not NFS). Why that is safe:
//   - a file is complete and on disk before it gets its name, and is never written again; readers see whole objects;
//   - link() creates a name only if it is free: put_if_absent;
//   - put_if_match and del hold the key's stage (file_stage.h) from the comparison to the rename, and any other writer
//     needs the name to be free. A frozen process loses its stage after a short wait;
//   - a group goes with its last object. Who puts a name into it does so through the open directory whose own name is on
//     disk, not by its path: if that directory was removed this fails, and begins again;
//   - a tag is the SHA-256 of the contents. Values that are compared and set carry a nonce, so a tag never comes back.
// Durability. A call that reports an object first makes sure that the object is on disk ("settled",
// file_directory_syncs.cpp); only list() does not. A deletion is not synced: a power cut may undo it. A kill -9 leaves at
// worst an unfinished file, which open() removes when it is old, a staged file, which the stage's next holder removes,
// an empty group, and an unsettled object, which the next reader settles.
//
// Thread rule: any thread, but only one at a time in append(). Every call may block on the disk.
#pragma once

#include <sys/stat.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "files/descriptor.h"
#include "store/file_errors.h"
#include "store/file_layout.h"
#include "store/file_pack.h"
#include "store/object_store.h"

namespace zef::store {

class FileStage;

struct DirectoryOptions {
  bool fsync = true;                                       // false: tests and throw-away networks
  std::chrono::seconds temp_age_max{3600};                 // older unfinished files are removed by open()
  std::chrono::milliseconds rival_wait{200};               // then a process that is in the way counts as frozen
  std::uint64_t object_size_max = store::object_size_max;  // a larger file in the directory is `corrupt`
};

class FileDirectory {
 public:
  // Creates the directory and its parents if they do not exist. `path` must be absolute.
  static Result<std::unique_ptr<FileDirectory>> open(const std::string& path, DirectoryOptions options);

  StoreResult<PutIfAbsent> put_if_absent(const std::string& key, ByteView bytes);
  StoreResult<PutIfMatch> put_if_match(const std::string& key, ByteView bytes, const Tag& tag);
  StoreResult<std::optional<Object>> get(const std::string& key, std::optional<Range> range);
  StoreResult<std::monostate> del(const std::string& key);
  StoreResult<std::vector<std::string>> list(const std::string& prefix, const std::string& start_after,
                                             std::size_t limit);

  struct Append {
    std::string key;
    Content bytes;
  };
  // ObjectStore::append for each object, in order. Consecutive keys share one write and one sync.
  std::vector<StoreResult<PutIfAbsent>> append(std::span<const Append> objects);

 private:
  // A complete file without a name of its own yet, removed when its owner goes (the object keeps its other name).
  struct Temp {
    const FileDirectory* directory;
    std::string name;
    files::Descriptor file;

    Temp(const FileDirectory* f, std::string n, files::Descriptor fd)
        : directory(f), name(std::move(n)), file(std::move(fd)) {}
    Temp(Temp&&) noexcept = default;
    Temp& operator=(Temp&&) = delete;
    ~Temp();
  };
  struct Found {
    files::Descriptor file;
    std::string location;  // one of locations_of()
    struct stat info;
  };
  struct OpenDirectory {
    files::Descriptor fd;
    bool flat_beside = false;  // a group, and objects lay flat in the directory around it
  };
  // Shared with the cache of open directories, which other threads may empty.
  using SharedDirectory = std::shared_ptr<const OpenDirectory>;

  FileDirectory(std::string path, DirectoryOptions options) : path_(std::move(path)), options_(options) {}

  Result<void> prepare();
  void remove_old_temps();
  [[nodiscard]] StoreError failed(int error, std::string_view doing, std::string_view name) const;
  StoreResult<Temp> write_temp(ByteView bytes, unsigned extra_mode = 0);
  // Gives the file its name in the directory that is returned; nothing if the name is taken, or if a pack holds the
  // key `unless_packed`.
  StoreResult<std::optional<files::Descriptor>> link_temp(const Temp& temp, const std::string& location,
                                                          const std::string& unless_packed = "");
  // Whether a file or directory has this key.
  StoreResult<bool> is_taken(const std::string& key) const;
  // The outcome of a creation whose key is taken.
  StoreResult<PutIfAbsent> settle_taken(const std::string& key);
  // The open file of an object, settled or not, or nothing.
  StoreResult<std::optional<Found>> find(const std::string& key);
  StoreResult<Bytes> read_range(const files::Descriptor& file, const std::string& key, Range range);
  StoreResult<std::uint64_t> size_of(const files::Descriptor& file, const std::string& key);
  StoreResult<Bytes> read_whole(const files::Descriptor& file, const std::string& key);
  StoreResult<std::optional<Object>> get_file(const std::string& key, std::optional<Range> range);
  static Tag tag_of(ByteView bytes);
  static Tag tag_of(const crypto::Hash& hash);

  // Below, `tries` counts the earlier tries of the call, and false means that a rival interfered: try again.

  // ---- file_directory_syncs.cpp
  // For the mode of a new object or directory.
  [[nodiscard]] unsigned pending_bit() const;
  StoreResult<std::monostate> sync(const files::Descriptor& directory, std::string_view name) const;
  // Makes the file's new name in its directory durable. A failure is `ambiguous`, because the name is there.
  StoreResult<std::monostate> settle(const files::Descriptor& file, const files::Descriptor& directory,
                                     const std::string& location) const;
  StoreResult<bool> settle_found(const std::string& key, const Found& found, int tries);
  StoreResult<std::optional<Found>> find_settled(const std::string& key);
  // Opens the last part of `path`, which is created if necessary and has a durable name.
  StoreResult<files::Descriptor> make_directory(const files::Descriptor& parent, const std::string& path);
  StoreResult<SharedDirectory> open_shared(const std::string& dir);
  // A directory that exists, and will after a power cut. Names are put into it by this descriptor only.
  StoreResult<files::Descriptor> open_for_names(const std::string& directory);
  void forget_open_directories();

  // ---- file_directory_changes.cpp
  StoreResult<FileStage> acquire_stage(const std::string& key, int tries) const;
  // False for ENOENT: a rival removed the stage, a file or a directory. Otherwise the error.
  StoreResult<bool> retry_if_gone(int error, std::string_view doing, std::string_view name) const;
  // Durably replaces this very file.
  StoreResult<bool> replace(const std::string& key, const Found& old, ByteView bytes, int tries);
  StoreResult<std::optional<std::string>> location_of_file(const std::string& key) const;
  StoreResult<bool> delete_file(FileStage& stage, const std::string& location);
  // `mark_synced`: the pack in which an earlier try has durably marked the key's record.
  StoreResult<bool> try_delete(const std::string& key, int tries, std::optional<PackNonce>& mark_synced);

  // ---- file_directory_packs.cpp
  // How many of the first objects have consecutive keys of one pack, and no file.
  [[nodiscard]] std::size_t count_for_one_pack(std::span<const Append> objects) const;
  // The hashes of the objects once they are committed. Empty if they need files, and may have undecided records.
  std::optional<std::vector<crypto::Hash>> append_to_pack(std::span<const Append> run);
  std::optional<PackWriter> start_pack(const PackLocation& location);
  StoreResult<std::optional<PackReader>> open_pack(const std::string& path, int access);
  StoreResult<bool> is_packed(const std::string& key);
  // For a key that had no file. The result is durable and decided.
  StoreResult<std::optional<Object>> get_packed(const std::string& key);
  // Copies a record into a file, unless the key has one or the record was deleted.
  StoreResult<std::monostate> unpack(const std::string& key, ByteView bytes);
  StoreResult<bool> try_unpack(const std::string& key, ByteView bytes, int tries);
  StoreResult<std::monostate> unpack_to_replace(const std::string& key, const Tag& tag);
  StoreResult<std::vector<std::uint32_t>> list_pack(const std::string& path);
  // Removes a pack that has no writer, and whose records are all deleted or superseded by files.
  void remove_if_unused(PackReader& pack, const std::string& path);

  const std::string path_;
  const DirectoryOptions options_;
  files::Descriptor root_;
  files::Descriptor temps_;
  files::Descriptor locks_;
  PackOffsets pack_offsets_;
  std::map<std::string, PackWriter> pack_writers_;  // by path; of append()

  std::mutex mutex_;                                                   // guards the two below
  std::unordered_map<std::string, SharedDirectory> open_directories_;  // of open_shared()
};

}  // namespace zef::store
