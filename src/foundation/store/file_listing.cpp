#include "store/file_listing.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <memory>
#include <set>
#include <utility>

#include "store/file_errors.h"
#include "store/file_layout.h"
#include "store/keys.h"

namespace zef::store {
namespace {

class Page {
 public:
  Page(const ListedStore& store, const std::string& prefix, const std::string& start_after, std::size_t limit)
      : store_(store), prefix_(prefix), start_after_(start_after), limit_(limit) {}

  // Adds the keys below a directory, which come after all that the page has.
  StoreResult<void> add_directory(const std::string& directory);
  std::vector<std::string> take() { return std::move(keys_); }

 private:
  struct Names {
    std::vector<std::string> plain;   // files, and directories with their slash, in the byte order of whole keys
    std::vector<std::string> groups;  // in order
    std::vector<std::string> packs;   // in order
  };
  [[nodiscard]] StoreError failed(int error, const std::string& directory) const {
    return error_of_errno(error, "list", store_.path + "/" + directory);
  }
  [[nodiscard]] bool takes(std::string_view key) const { return key.starts_with(prefix_) && key > start_after_; }
  // Whether the page may have keys that begin so.
  [[nodiscard]] bool may_take(const std::string& beginning) const {
    return (beginning.starts_with(prefix_) || prefix_.starts_with(beginning)) &&
           (beginning >= start_after_ || start_after_.starts_with(beginning));
  }
  StoreResult<std::vector<std::string>> keys_in_packs(const std::string& beginning,
                                                      const std::vector<std::string>& packs, std::size_t limit) const;
  StoreResult<Names> names_of(const std::string& directory, const std::string& beginning) const;
  StoreResult<void> add_plain(const std::string& beginning, const std::vector<std::string>& names);
  StoreResult<std::vector<std::string>> keys_in_groups(const std::string& beginning,
                                                       const std::vector<std::string>& groups, std::size_t limit) const;

  const ListedStore& store_;
  const std::string& prefix_;
  const std::string& start_after_;
  std::size_t limit_;
  std::vector<std::string> keys_;
};

StoreResult<Page::Names> Page::names_of(const std::string& directory, const std::string& beginning) const {
  const files::Descriptor fd = open_directory(store_.root, directory);
  if (!fd.valid() && (errno == ENOENT || errno == ENOTDIR)) return Names{};
  if (!fd.valid()) return std::unexpected(failed(errno, directory));
  std::set<std::string> files;  // only the first ones, which fit in the page
  std::vector<std::string> directories;
  Names names;
  std::string key = beginning;
  const int error = read_directory(fd, [&](std::string_view name, EntryType type) {
    if (type == EntryType::directory && is_group(name)) names.groups.emplace_back(name);
    if (type == EntryType::file && is_pack(name)) names.packs.emplace_back(name);
    if (!std::ranges::all_of(name, is_key_character)) return true;
    if (type == EntryType::directory) {
      directories.push_back(std::string(name) + "/");
      return true;
    }
    key.resize(beginning.size());
    key += name;
    if (takes(key)) files.emplace(name);
    if (files.size() > limit_ - keys_.size()) files.erase(std::prev(files.end()));
    return true;
  });
  if (error != 0) return std::unexpected(failed(error, directory));
  std::ranges::sort(directories);
  // Before a pack is read, its objects may move into a group that does not exist yet.
  for (const std::string& pack : names.packs) names.groups.push_back(group_of_pack(pack));
  std::ranges::sort(names.groups);
  names.groups.erase(std::unique(names.groups.begin(), names.groups.end()), names.groups.end());
  std::ranges::sort(names.packs);
  std::ranges::merge(files, directories, std::back_inserter(names.plain));
  return names;
}

StoreResult<void> Page::add_plain(const std::string& beginning, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (keys_.size() >= limit_) break;
    std::string key = beginning + name;
    if (!key.ends_with('/')) {
      keys_.push_back(std::move(key));
      continue;
    }
    if (!may_take(key)) continue;
    key.pop_back();
    ZEF_TRY(add_directory(key));
  }
  return {};
}

StoreResult<std::vector<std::string>> Page::keys_in_groups(const std::string& beginning,
                                                           const std::vector<std::string>& groups,
                                                           std::size_t limit) const {
  std::vector<std::string> keys;
  for (const std::string& group : groups) {
    if (keys.size() >= limit) break;
    if (!may_take(beginning + group.substr(1))) continue;
    const std::string path = beginning + group;
    const files::Descriptor fd = open_directory(store_.root, path);
    if (!fd.valid() && errno == ENOENT) continue;  // it has no objects
    if (!fd.valid()) return std::unexpected(failed(errno, path));
    const std::size_t before = keys.size();
    const int error = read_directory(fd, [&](std::string_view name, EntryType type) {
      if (type != EntryType::file || !belongs_to_group(group, name)) return true;
      std::string key = beginning + std::string(name);
      if (takes(key)) keys.push_back(std::move(key));
      return true;
    });
    if (error != 0) return std::unexpected(failed(error, path));
    std::sort(keys.begin() + static_cast<std::ptrdiff_t>(before), keys.end());
  }
  return keys;
}

StoreResult<std::vector<std::string>> Page::keys_in_packs(const std::string& beginning,
                                                          const std::vector<std::string>& packs,
                                                          std::size_t limit) const {
  std::vector<std::string> keys;
  for (const std::string& pack : packs) {
    if (keys.size() >= limit) break;
    if (!may_take(beginning + pack.substr(1, pack.find('.') - 1))) continue;
    const std::string path = beginning + pack;
    ZEF_TRY_ASSIGN(const auto& indexes, store_.list_pack(path));
    for (const std::uint32_t index : indexes)
      if (std::string key = key_in_pack(path, index); takes(key)) keys.push_back(std::move(key));
  }
  return keys;
}

StoreResult<void> Page::add_directory(const std::string& directory) {
  const std::string beginning = directory.empty() ? "" : directory + "/";
  const std::size_t before = keys_.size();
  ZEF_TRY_ASSIGN(const auto& names, names_of(directory, beginning));
  ZEF_TRY(add_plain(beginning, names.plain));
  if (names.groups.empty()) return {};  // each pack has a group

  ZEF_TRY_ASSIGN(const auto& packed, keys_in_packs(beginning, names.packs, limit_ - before));
  ZEF_TRY_ASSIGN(const auto& grouped, keys_in_groups(beginning, names.groups, limit_ - before));
  std::vector<std::string> numbered;
  std::ranges::set_union(packed, grouped, std::back_inserter(numbered));
  const auto first = keys_.begin() + static_cast<std::ptrdiff_t>(before);
  const std::vector<std::string> plain(std::move_iterator(first), std::move_iterator(keys_.end()));
  keys_.erase(first, keys_.end());
  // A union: one that was deleted where it lay flat, and created again in its group while we read, is in both.
  std::ranges::set_union(plain, numbered, std::back_inserter(keys_));
  if (keys_.size() > limit_) keys_.resize(limit_);
  return {};
}

}  // namespace

files::Descriptor open_directory(const files::Descriptor& base, const std::string& directory) {
  return files::Descriptor(
      ::openat(base.get(), directory.empty() ? "." : directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

int read_directory(const files::Descriptor& directory, const std::function<bool(std::string_view, EntryType)>& found) {
  files::Descriptor own = open_directory(directory, "");  // with a position of its own
  if (!own.valid()) return errno;
  const std::unique_ptr<DIR, int (*)(DIR*)> dir(::fdopendir(own.get()), ::closedir);
  if (dir == nullptr) return errno;
  (void)own.release();  // closedir() closes it
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(dir.get());
    if (entry == nullptr) return errno;
    const std::string_view name(entry->d_name);
    if (name == "." || name == "..") continue;
    unsigned char type = entry->d_type;
    if (type == DT_UNKNOWN || type == DT_LNK) {
      struct stat info{};
      if (::fstatat(directory.get(), entry->d_name, &info, 0) != 0) {
        if (errno != EIO) continue;  // it went away, or is a broken link
        return errno;
      }
      type = S_ISDIR(info.st_mode) ? DT_DIR : (S_ISREG(info.st_mode) ? DT_REG : DT_UNKNOWN);
    }
    if (type == DT_DIR && !found(name, EntryType::directory)) return 0;
    if (type == DT_REG && !found(name, EntryType::file)) return 0;
  }
}

StoreResult<std::vector<std::string>> list_keys(const ListedStore& store, const std::string& prefix,
                                                const std::string& start_after, std::size_t limit) {
  Page page(store, prefix, start_after, limit);
  if (limit > 0) ZEF_TRY(page.add_directory(directory_of(prefix)));
  return page.take();
}

}  // namespace zef::store
