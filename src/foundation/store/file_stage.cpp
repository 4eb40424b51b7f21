#include "store/file_stage.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>

#include <cerrno>
#include <charconv>
#include <cstdio>
#include <vector>

#include "base/check.h"
#include "base/mutant.h"
#include "crypto/sha256.h"
#include "store/errors.h"
#include "store/file_errors.h"
#include "store/file_listing.h"
#include "store/file_owner.h"
#include "store/file_pack.h"
#include "store/file_waiting.h"

namespace zef::store {
namespace {

// All releases must agree on these.
constexpr unsigned stage_count = 16;
constexpr std::string_view deletion_prefix = "delete-";  // then the index, a dash and a unique name

std::string stage_name(unsigned hash) { return fmt::format("stage-{}", hash % stage_count); }

// Returns 0 or an errno: EWOULDBLOCK after the wait, ENOENT if the file was removed during it.
int flock_within(const files::Descriptor& file, std::chrono::milliseconds wait) {
  int error = 0;
  (void)poll_for(wait, [&] {
    error = ::flock(file.get(), LOCK_EX | LOCK_NB) == 0 ? 0 : errno;
    struct stat info{};
    if (error == EWOULDBLOCK && ::fstat(file.get(), &info) == 0 && info.st_nlink == 0) error = ENOENT;
    return error != EWOULDBLOCK;
  });
  return error;
}

StoreResult<std::monostate> finish_deletion(const files::Descriptor& stage, const std::string& name,
                                            const std::string& path) {
  std::uint32_t index = pack_objects_max;
  std::from_chars(name.data() + deletion_prefix.size(), name.data() + name.size(), index);
  if (index >= pack_objects_max || mutant("file_deletion_not_finished")) return {};
  files::Descriptor file(::openat(stage.get(), name.c_str(), O_RDWR | O_CLOEXEC));
  if (!file.valid() && errno == ENOENT) return {};
  if (!file.valid()) return std::unexpected(error_of_errno(errno, "open", path));
  PackOffsets offsets;
  auto pack = PackReader::open(std::move(file), path, offsets);
  if (pack) return pack->mark_deleted(index);
  if (pack.error().kind == StoreErrorKind::corrupt) return {};  // must not block the stage's other keys
  return std::unexpected(std::move(pack.error()));
}

// Names are unique, so a process that resumes here cannot remove what was staged later.
StoreResult<std::monostate> empty_stage(const files::Descriptor& stage, const std::string& path) {
  std::vector<std::string> names;
  const int error = read_directory(stage, [&names](std::string_view name, EntryType) {
    names.emplace_back(name);
    return true;
  });
  if (error != 0 && error != ENOENT) return std::unexpected(error_of_errno(error, "list", path));
  for (const std::string& name : names) {
    const std::string shown = fmt::format("{}/{}", path, name);
    if (name.starts_with(deletion_prefix)) ZEF_TRY(finish_deletion(stage, name, shown));
    if (::unlinkat(stage.get(), name.c_str(), 0) != 0 && errno != ENOENT)
      return std::unexpected(error_of_errno(errno, "delete", shown));
  }
  return {};
}

}  // namespace

std::string unique_file_name() {
  std::array<std::uint8_t, 12> raw{};
  ZEF_CHECK(::getrandom(raw.data(), raw.size(), 0) == static_cast<ssize_t>(raw.size()));
  return to_hex(raw);
}

void FileStage::create_all(const files::Descriptor& locks) {
  for (unsigned i = 0; i < stage_count; ++i) (void)create_entry(locks, stage_name(i), S_IFDIR | 0700);
}

StoreResult<FileStage> FileStage::acquire(const files::Descriptor& locks, const std::string& path,
                                          const std::string& key, std::chrono::milliseconds wait) {
  const unsigned hash = crypto::sha256(as_bytes(key)).view()[0];
  const std::string name = stage_name(hash);
  const std::string shown = fmt::format("{}/{}", path, name);
  for (int tries = 0; tries < 2 * file_tries_max; ++tries) {  // a revocation takes two
    files::Descriptor directory = open_directory_to_write(locks, name);
    const int error = directory.valid() ? flock_within(directory, wait) : errno;
    // An earlier release that ran as root may have made the directory.
    if (error == ENOENT || (error == EACCES && ::unlinkat(locks.get(), name.c_str(), AT_REMOVEDIR) == 0)) {
      if (!create_entry(locks, name, S_IFDIR | 0700) && errno != EEXIST)
        return std::unexpected(error_of_errno(errno, "create the directory", shown));
      continue;
    }
    if (error != 0 && error != EWOULDBLOCK) return std::unexpected(error_of_errno(error, "lock", shown));
    ZEF_TRY(empty_stage(directory, shown));
    if (error == 0 || mutant("file_stage_not_revoked")) return FileStage(std::move(directory));
    // The name may have a newer directory by now. Revoking that one only costs its holder a try.
    if (::unlinkat(locks.get(), name.c_str(), AT_REMOVEDIR) != 0 && errno != ENOENT && errno != ENOTEMPTY)
      return std::unexpected(error_of_errno(errno, "remove the directory", shown));
  }
  return std::unexpected(contended(shown));
}

FileStage::~FileStage() {
  if (directory_.valid() && !staged_.empty()) (void)::unlinkat(directory_.get(), staged_.c_str(), 0);
}

bool FileStage::move_in(const files::Descriptor& from, const std::string& path) {
  staged_ = unique_file_name();
  return ::renameat(from.get(), path.c_str(), directory_.get(), staged_.c_str()) == 0;
}

bool FileStage::move_out(const files::Descriptor& to, const std::string& name) {
  if (::renameat(directory_.get(), staged_.c_str(), to.get(), name.c_str()) != 0) return false;
  staged_.clear();
  return true;
}

bool FileStage::link_out(const files::Descriptor& to, const std::string& name) {
  return ::linkat(directory_.get(), staged_.c_str(), to.get(), name.c_str(), 0) == 0;
}

bool FileStage::announce_deletion(const files::Descriptor& root, const std::string& pack, std::uint32_t index) {
  staged_ = fmt::format("{}{}-{}", deletion_prefix, index, unique_file_name());
  return ::linkat(root.get(), pack.c_str(), directory_.get(), staged_.c_str(), 0) == 0;
}

}  // namespace zef::store
