#include "store/file_directory.h"

#include <fcntl.h>
#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>

#include "base/log.h"
#include "crypto/sha256.h"
#include "store/errors.h"
#include "store/file_listing.h"
#include "store/file_markers.h"
#include "store/file_owner.h"
#include "store/file_stage.h"
#include "store/file_waiting.h"
#include "store/keys.h"

namespace zef::store {

FileDirectory::Temp::~Temp() {
  if (file.valid() && !name.empty()) ::unlinkat(directory->temps_.get(), name.c_str(), 0);
}

Tag FileDirectory::tag_of(const crypto::Hash& hash) { return {to_hex(hash.view())}; }
Tag FileDirectory::tag_of(ByteView bytes) { return tag_of(crypto::sha256(bytes)); }

Result<std::unique_ptr<FileDirectory>> FileDirectory::open(const std::string& path, DirectoryOptions options) {
  if (!path.starts_with('/'))
    return fail(ErrorKind::invalid_input, fmt::format("file store \"{}\": give an absolute path", path));
  std::string plain = std::filesystem::path(path).lexically_normal().string();  // no doubled or trailing slashes
  if (plain.size() > 1 && plain.ends_with('/')) plain.pop_back();
  std::unique_ptr<FileDirectory> directory(new FileDirectory(std::move(plain), options));
  ZEF_TRY(directory->prepare());
  return directory;
}

Result<void> FileDirectory::prepare() {
  const auto problem = [this](std::string_view doing, std::string_view name) {
    return std::unexpected(
        to_error(error_of_errno(errno, doing, name.empty() ? path_ : fmt::format("{}/{}", path_, name))));
  };
  // Parents that do not exist yet are made and synced one by one, so that the store survives a power cut as a whole.
  int not_made = 0;
  for (std::size_t slash = path_.find('/', 1);; slash = path_.find('/', slash + 1)) {
    const std::string part = path_.substr(0, slash);
    const bool made = ::mkdir(part.c_str(), 0700) == 0;
    if (!made && errno != EEXIST && not_made == 0)
      not_made = errno;  // matters only if the directory is not there at last
    if (options_.fsync) {
      // Also above directories that exist: another process may have made them a moment ago.
      const std::filesystem::path above = std::filesystem::path(part).parent_path();
      const files::Descriptor parent(::open(above.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
      if (made && (!parent.valid() || ::fsync(parent.get()) != 0)) {
        auto error = problem("create", "");
        // A later sync may report success without writing the name, so the next start must create it again.
        (void)::unlinkat(AT_FDCWD, part.c_str(), AT_REMOVEDIR);
        return error;
      }
      if (!made && parent.valid()) (void)::fsync(parent.get());
    }
    if (slash == std::string::npos) break;
  }
  root_ = files::Descriptor(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root_.valid()) {
    if (errno == ENOENT && not_made != 0) errno = not_made;
    return problem("open", "");
  }
  ZEF_TRY(claim_markers(root_, path_));
  // The markers are on disk before anything that depends on them.
  if (options_.fsync && ::fsync(root_.get()) != 0) return problem("sync", "");
  for (const char* own : {temp_directory, lock_directory})
    if (!create_entry(root_, own, S_IFDIR | 0700) && errno != EEXIST) return problem("create", own);
  temps_ = open_directory_to_write(root_, temp_directory);
  if (!temps_.valid()) return problem("open", temp_directory);
  locks_ = open_directory_to_write(root_, lock_directory);
  if (!locks_.valid()) return problem("open", lock_directory);
  FileStage::create_all(locks_);
  remove_old_temps();
  // A directory that cannot be written is reported now, not at the first vote.
  if (const auto temp = write_temp({}); !temp) return std::unexpected(to_error(temp.error()));
  return {};
}

void FileDirectory::remove_old_temps() {
  std::vector<std::string> names;
  const auto note = [&names](std::string_view name, EntryType) {
    names.emplace_back(name);
    return true;
  };
  if (read_directory(temps_, note) != 0) return;
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  for (const std::string& name : names) {
    struct stat info{};
    if (::fstatat(temps_.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(info.st_mode)) continue;
    // If the clock jumped and the file is in use after all, its writer's link() finds it gone and starts again.
    if (now.tv_sec - info.st_mtim.tv_sec <= options_.temp_age_max.count()) continue;
    if (::unlinkat(temps_.get(), name.c_str(), 0) == 0)
      log::debug("store", "removed the unfinished file {}/{}/{}", path_, temp_directory, name);
  }
}

StoreError FileDirectory::failed(int error, std::string_view doing, std::string_view name) const {
  return error_of_errno(error, doing, fmt::format("{}/{}", path_, name));
}

StoreResult<FileDirectory::Temp> FileDirectory::write_temp(ByteView bytes, unsigned extra_mode) {
  std::string name = unique_file_name();
  files::Descriptor file = create_temp_file(temps_, name, O_RDWR | O_NOATIME, 0600 | extra_mode);
  const std::string shown = fmt::format("{}/{}", temp_directory, name);
  if (!file.valid()) return std::unexpected(failed(errno, "create", shown));
  Temp temp(this, std::move(name), std::move(file));
  if (!write_all(temp.file, bytes)) return std::unexpected(failed(errno, "write", shown));
  if (options_.fsync && ::fsync(temp.file.get()) != 0) return std::unexpected(failed(errno, "sync", shown));
  return temp;
}

StoreResult<std::optional<FileDirectory::Found>> FileDirectory::find(const std::string& key) {
  for (std::string& location : locations_of(key)) {
    files::Descriptor file(::openat(root_.get(), location.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file.valid() && (errno == ENOENT || errno == ENOTDIR)) continue;
    if (!file.valid()) return std::unexpected(failed(errno, "open", location));
    struct stat info{};
    if (::fstat(file.get(), &info) != 0) return std::unexpected(failed(errno, "open", location));
    if (S_ISREG(info.st_mode)) return Found{std::move(file), std::move(location), info};
  }
  return std::nullopt;
}

StoreResult<std::uint64_t> FileDirectory::size_of(const files::Descriptor& file, const std::string& key) {
  struct stat info{};
  if (::fstat(file.get(), &info) != 0) return std::unexpected(failed(errno, "read", key));
  const auto size = static_cast<std::uint64_t>(info.st_size);
  if (size > options_.object_size_max)
    return store_fail(StoreErrorKind::corrupt,
                      fmt::format("{}/{} has {} bytes, more than any object: zef did not write it", path_, key, size));
  return size;
}

StoreResult<Bytes> FileDirectory::read_range(const files::Descriptor& file, const std::string& key, Range range) {
  Bytes bytes(range.length);
  const std::string path = fmt::format("{}/{}", path_, key);
  ZEF_TRY_ASSIGN(const std::size_t got, read_at(file, path, range.from, bytes));
  if (got < bytes.size())
    return store_fail(StoreErrorKind::corrupt, fmt::format("{} was truncated: another program is writing to it", path));
  return bytes;
}

StoreResult<bool> FileDirectory::is_taken(const std::string& key) const {
  for (const std::string& location : locations_of(key)) {
    struct stat info{};
    if (::fstatat(root_.get(), location.c_str(), &info, 0) == 0) return true;
    if (errno != ENOENT && errno != ENOTDIR) return std::unexpected(failed(errno, "look for", location));
  }
  return false;
}

StoreResult<PutIfAbsent> FileDirectory::settle_taken(const std::string& key) {
  ZEF_TRY_ASSIGN(const auto& found, find_settled(key));
  if (found) return Exists{};
  ZEF_TRY_ASSIGN(const auto& packed, get_packed(key));
  if (packed) return Exists{};
  struct stat info{};
  if (::fstatat(root_.get(), key.c_str(), &info, 0) == 0 && S_ISDIR(info.st_mode))
    return std::unexpected(failed(EISDIR, "create", key));
  return store_fail(StoreErrorKind::unavailable, fmt::format("{}/{} was deleted concurrently", path_, key));
}

StoreResult<std::optional<files::Descriptor>> FileDirectory::link_temp(const Temp& temp, const std::string& location,
                                                                       const std::string& unless_packed) {
  const std::string name = name_in_directory(location);
  for (int tries = 1;; ++tries) {
    auto directory = open_for_names(directory_of(location));
    if (directory) {
      ZEF_TRY_ASSIGN(const bool packed, is_packed(unless_packed));  // Q3: only now that the directory is open
      if (packed) return std::nullopt;
      if (::linkat(temps_.get(), temp.name.c_str(), directory->get(), name.c_str(), 0) == 0)
        return std::move(*directory);
      if (errno == EEXIST) return std::nullopt;
      if (errno == EPERM || errno == EOPNOTSUPP) return std::unexpected(no_hard_links(path_));
      if (errno != ENOENT) return std::unexpected(failed(errno, "create", location));
      // Another process removed the directory (or our unfinished file): it is made again.
      directory = std::unexpected(failed(ENOENT, "create", location));
      forget_open_directories();
    }
    if (directory.error().kind != StoreErrorKind::unavailable || tries == file_tries_max)
      return std::unexpected(std::move(directory.error()));
  }
}

StoreResult<PutIfAbsent> FileDirectory::put_if_absent(const std::string& key, ByteView bytes) {
  if (auto bad = check_key(key)) return std::unexpected(std::move(*bad));
  if (auto large = check_size(bytes.size(), options_.object_size_max)) return std::unexpected(std::move(*large));
  // Saves writing the bytes for nothing. Of a numbered key it is also the proof that no object lies flat, and none ever
  // will (file_layout.h): from here on link() alone decides.
  ZEF_TRY_ASSIGN(const auto& taken, is_taken(key));
  ZEF_TRY_ASSIGN(const bool packed, is_packed(key));
  if (taken || packed) return settle_taken(key);

  ZEF_TRY_ASSIGN(auto& temp, write_temp(bytes, pending_bit()));
  const std::string location = locations_of(key).front();
  ZEF_TRY_ASSIGN(const auto& directory, link_temp(temp, location, key));
  if (!directory) return settle_taken(key);
  ZEF_TRY(settle(temp.file, *directory, location));
  return Created{tag_of(bytes)};
}

StoreResult<Bytes> FileDirectory::read_whole(const files::Descriptor& file, const std::string& key) {
  ZEF_TRY_ASSIGN(const auto& size, size_of(file, key));
  return read_range(file, key, {0, size});
}

StoreResult<std::optional<Object>> FileDirectory::get(const std::string& key, std::optional<Range> range) {
  if (auto bad = check_key(key)) return std::unexpected(std::move(*bad));
  ZEF_TRY_ASSIGN(auto& of_file, get_file(key, range));
  if (of_file) return std::move(of_file);
  ZEF_TRY_ASSIGN(auto& packed, get_packed(key));
  if (packed && range) {
    const ByteView rest = ByteView(packed->bytes).subspan(std::min<std::uint64_t>(range->from, packed->bytes.size()));
    packed->bytes = to_bytes(rest.first(std::min<std::uint64_t>(range->length, rest.size())));
  }
  return std::move(packed);
}

StoreResult<std::optional<Object>> FileDirectory::get_file(const std::string& key, std::optional<Range> range) {
  ZEF_TRY_ASSIGN(const auto& found, find_settled(key));
  if (!found) return std::nullopt;
  const files::Descriptor& file = found->file;
  ZEF_TRY_ASSIGN(const auto& size, size_of(file, key));
  if (!range) {
    ZEF_TRY_ASSIGN(auto& bytes, read_range(file, key, {0, size}));
    Tag tag = tag_of(bytes);
    return Object{std::move(bytes), std::move(tag)};
  }
  const std::uint64_t from = std::min(range->from, size);
  ZEF_TRY_ASSIGN(auto& bytes, read_range(file, key, {from, std::min(range->length, size - from)}));
  return Object{std::move(bytes), {}};  // the tag would cost a hash of the whole file
}

StoreResult<std::vector<std::string>> FileDirectory::list(const std::string& prefix, const std::string& start_after,
                                                          std::size_t limit) {
  if (auto bad = check_key_prefix(prefix)) return std::unexpected(std::move(*bad));
  return list_keys({root_, path_, [this](const std::string& pack) { return list_pack(pack); }}, prefix, start_after,
                   limit);
}

}  // namespace zef::store
