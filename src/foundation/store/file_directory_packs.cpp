// How a pack (file_pack.h) and the files of other writers share a key. A paused writer delays the SEAL
// that fences it only by a short wait.
//
//   Q1  A file with the key takes precedence over a record.
//   Q2  The pack's writer writes and syncs a record, then commits it only if the directory of the key's group does not
//       exist (append_to_pack). Otherwise it abandons the pack and creates a file.
//   Q3  Any other writer opens the group's directory, then looks into the pack, then links its file into that open
//       directory (link_temp). If the pack holds the key, the key is taken.
//   Q4  A reader of an undecided record links a copy of it, and the first link decides (get_packed). Syncing the pack
//       would prove nothing: after a failed sync, Linux keeps the unwritten pages and reports success. The copy
//       goes through the key's stage, or it could undo a deletion (try_unpack).
//
// Each side writes before it reads what the other writes, so at least one sees the other. If the check of Q2 finds
// no directory, every later link goes into a directory made after the record, so its writer has seen the record (Q3): no
// file with other bytes can appear. If the check finds one, link() alone decides. A power cut may lose the commit mark,
// but then the record is undecided and Q4 finds the same bytes.
//
// After a failed write to a pack, the writer uses one file per object for the rest of that group of 4,096.

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <thread>

#include "base/check.h"
#include "base/mutant.h"
#include "crypto/sha256.h"
#include "store/errors.h"
#include "store/file_directory.h"
#include "store/file_stage.h"
#include "store/file_waiting.h"
#include "store/keys.h"

namespace zef::store {
namespace {

constexpr std::size_t pack_writers_max = 64;  // one for each WAL that this process writes
constexpr std::chrono::milliseconds commit_pause_max(64);

// Whether the group certainly has no directory.
bool has_no_group(const files::Descriptor& root, const std::string& key) {
  struct stat info{};
  const std::string group = directory_of(locations_of(key).front());
  return ::fstatat(root.get(), group.c_str(), &info, 0) != 0 && errno == ENOENT;
}

// Whether the open file is the one at this path. Asking for its times would make the next write update them.
bool is_at_path(const files::Descriptor& file, const files::Descriptor& root, const std::string& path) {
  struct statx open{};
  struct statx named{};
  return ::statx(file.get(), "", AT_EMPTY_PATH, STATX_INO, &open) == 0 &&
         ::statx(root.get(), path.c_str(), 0, STATX_INO, &named) == 0 && open.stx_ino == named.stx_ino;
}

}  // namespace

// ---- the pack's writer

std::vector<StoreResult<PutIfAbsent>> FileDirectory::append(std::span<const Append> objects) {
  std::vector<StoreResult<PutIfAbsent>> outcomes;
  while (!objects.empty()) {
    const std::span<const Append> run = objects.first(count_for_one_pack(objects));
    const auto hashes = run.empty() ? std::nullopt : append_to_pack(run);
    const std::size_t count = std::max<std::size_t>(run.size(), 1);
    // A pack that fails is not reported: writing the file meets the same error, if it lasts.
    for (std::size_t i = 0; i < count; ++i) {
      auto outcome = hashes ? Created{tag_of((*hashes)[i])} : put_if_absent(objects[i].key, *objects[i].bytes);
      if (!outcome && outcome.error().kind == StoreErrorKind::unavailable && !run.empty())
        outcome.error().kind = StoreErrorKind::ambiguous;  // the pack may have an undecided record
      outcomes.push_back(std::move(outcome));
    }
    objects = objects.subspan(count);
  }
  return outcomes;
}

std::size_t FileDirectory::count_for_one_pack(std::span<const Append> objects) const {
  const auto first = pack_location_of(objects.front().key);
  if (!first) return 0;
  std::uint32_t count = 0;
  for (const auto& [key, bytes] :
       objects.first(std::min<std::size_t>(objects.size(), pack_objects_max - first->index))) {
    if (key != key_in_pack(first->path, first->index + count) || check_key(key) ||
        bytes->size() > options_.object_size_max || is_taken(key).value_or(true))
      break;
    ++count;
  }
  return count;
}

std::optional<std::vector<crypto::Hash>> FileDirectory::append_to_pack(std::span<const Append> run) {
  const std::string& key = run.front().key;
  const PackLocation location = *pack_location_of(key);
  auto found = pack_writers_.find(location.path);
  if (found == pack_writers_.end()) {
    auto started = has_no_group(root_, key) ? start_pack(location) : std::nullopt;
    if (!started) return std::nullopt;
    if (pack_writers_.size() >= pack_writers_max) pack_writers_.clear();  // their groups continue as files
    found = pack_writers_.emplace(location.path, std::move(*started)).first;
  }
  PackWriter& writer = found->second;
  std::vector<Content> contents;
  for (const Append& object : run) contents.push_back(object.bytes);
  auto hashes = writer.next() == location.index ? writer.write(contents) : std::nullopt;
  // is_at_path: nothing may be acknowledged into a pack that was removed, alone or with the store.
  const bool committed = hashes && (!options_.fsync || ::fdatasync(writer.file().get()) == 0) &&
                         has_no_group(root_, key) && is_at_path(writer.file(), root_, location.path) && writer.commit();
  if (!committed || writer.full()) pack_writers_.erase(found);
  if (!committed) return std::nullopt;
  return hashes;
}

std::optional<PackWriter> FileDirectory::start_pack(const PackLocation& location) {
  PackNonce nonce;
  ZEF_CHECK(::getrandom(nonce.bytes.data(), PackNonce::size, 0) == static_cast<ssize_t>(PackNonce::size));
  const auto temp = write_temp(PackWriter::empty_pack(nonce, location.index));
  if (!temp) return std::nullopt;
  // The lock only signals to other processes that records may follow. It ends with the descriptor.
  files::Descriptor file(::fcntl(temp->file.get(), F_DUPFD_CLOEXEC, 0));
  if (!file.valid() || ::flock(file.get(), LOCK_EX | LOCK_NB) != 0) return std::nullopt;
  const auto directory = link_temp(*temp, location.path);
  if (!directory || !*directory || !sync(**directory, directory_of(location.path))) return std::nullopt;
  return PackWriter(std::move(file), nonce, location.index);
}

// ---- readers and other writers

StoreResult<std::optional<PackReader>> FileDirectory::open_pack(const std::string& path, int access) {
  files::Descriptor file(::openat(root_.get(), path.c_str(), access | O_CLOEXEC | O_NONBLOCK));
  if (!file.valid() && (errno == ENOENT || errno == ENOTDIR)) return std::nullopt;
  if (!file.valid()) return std::unexpected(failed(errno, "open", path));
  return PackReader::open(std::move(file), fmt::format("{}/{}", path_, path), pack_offsets_);
}

StoreResult<bool> FileDirectory::is_packed(const std::string& key) {
  const auto location = pack_location_of(key);
  if (!location) return false;
  ZEF_TRY_ASSIGN(auto& pack, open_pack(location->path, O_RDONLY));
  return pack ? pack->holds(location->index) : false;
}

StoreResult<std::optional<Object>> FileDirectory::get_packed(const std::string& key) {
  const auto location = pack_location_of(key);
  if (!location) return std::nullopt;
  for (std::chrono::milliseconds pause(1);; pause *= 2) {
    ZEF_TRY_ASSIGN(auto& pack, open_pack(location->path, O_RDONLY));
    if (!pack) return get_file(key, std::nullopt);  // a copy may have replaced the pack since the caller looked
    ZEF_TRY_ASSIGN(auto& object, pack->read(location->index));
    if (!object) return get_file(key, std::nullopt);  // or only the record
    if (object->committed || (mutant("file_record_synced_twice") && ::fdatasync(pack->file().get()) == 0))
      return Object{std::move(object->bytes), tag_of(object->hash)};
    // A copy makes a live writer abandon its pack, so it gets a moment to commit.
    if (pause > std::min(commit_pause_max, options_.rival_wait) || !has_no_group(root_, key) ||
        ::flock(pack->file().get(), LOCK_SH | LOCK_NB) == 0) {
      ZEF_TRY(unpack(key, object->bytes));  // Q4
      return get_file(key, std::nullopt);
    }
    std::this_thread::sleep_for(pause);
  }
}

StoreResult<bool> FileDirectory::try_unpack(const std::string& key, ByteView bytes, int tries) {
  const PackLocation record = *pack_location_of(key);
  const std::string location = locations_of(key).front();
  ZEF_TRY_ASSIGN(const auto& temp, write_temp(bytes, pending_bit()));
  ZEF_TRY_ASSIGN(const auto& directory, open_for_names(directory_of(location)));
  {
    ZEF_TRY_ASSIGN(auto& stage, acquire_stage(key, tries));
    ZEF_TRY_ASSIGN(auto& pack, open_pack(record.path, O_RDONLY));
    if (!pack) return true;
    ZEF_TRY_ASSIGN(const auto& object, pack->read(record.index));
    if (!object || object->hash != crypto::sha256(bytes)) return true;
    if (!stage.move_in(temps_, temp.name) || !stage.link_out(directory, name_in_directory(location)))
      return errno == EEXIST ? true : retry_if_gone(errno, "create", location);
  }
  ZEF_TRY(settle(temp.file, directory, location));
  return true;
}

StoreResult<std::monostate> FileDirectory::unpack(const std::string& key, ByteView bytes) {
  for (int tries = 0; tries < file_tries_max; ++tries) {
    const auto done = try_unpack(key, bytes, tries);
    if (!done) return std::unexpected(as_disk_failure(done.error()));
    if (*done) return std::monostate{};
    forget_open_directories();  // the group may have gone
  }
  return std::unexpected(contended(path_ + "/" + key));
}

StoreResult<std::monostate> FileDirectory::unpack_to_replace(const std::string& key, const Tag& tag) {
  ZEF_TRY_ASSIGN(const bool packed, is_packed(key));
  if (!packed) return std::monostate{};
  ZEF_TRY_ASSIGN(const bool has_file, is_taken(key));
  if (has_file) return std::monostate{};
  ZEF_TRY_ASSIGN(const auto& object, get_packed(key));
  return object && object->tag == tag ? unpack(key, object->bytes) : std::monostate{};
}

// An unreadable pack lists nothing, so that its damage is reported only to calls that name one of its keys.
StoreResult<std::vector<std::uint32_t>> FileDirectory::list_pack(const std::string& path) {
  ZEF_TRY_ASSIGN(auto& pack, open_pack(path, O_RDONLY));
  if (!pack || pack->is_unreadable()) return {};
  ZEF_TRY_ASSIGN(auto& indexes, pack->indexes());
  if (indexes.empty()) remove_if_unused(*pack, path);  // its writer was still running at the last deletion
  return std::move(indexes);
}

// The first check needs no lock, so of several concurrent deletions the last one sees the marks of all. Under the lock
// no record can be added, and no other process removes the pack.
void FileDirectory::remove_if_unused(PackReader& pack, const std::string& path) {
  const auto has_durable_file = [&](std::uint32_t index) {
    const auto found = find_settled(key_in_pack(path, index));
    return found && *found;
  };
  const auto is_unused = [&] {
    const auto indexes = pack.indexes();
    return indexes && std::ranges::all_of(*indexes, has_durable_file);
  };
  if (is_unused() && ::flock(pack.file().get(), LOCK_EX | LOCK_NB) == 0 && is_unused() &&
      is_at_path(pack.file(), root_, path))
    (void)::unlinkat(root_.get(), path.c_str(), 0);
}

}  // namespace zef::store
