#include "store/file_listing.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <optional>
#include <utility>

#include "store/file_layout.h"
#include "store/keys.h"

namespace zef::store {
namespace {

bool is_object_name(std::string_view name) {
  return name != "." && name != ".." && std::ranges::all_of(name, is_key_character);
}

// The first names in byte order of all that are added, without keeping the others.
class FirstNames {
 public:
  explicit FirstNames(std::size_t limit) : limit_(limit) {}
  void add(std::string_view name) {
    names_.emplace_back(name);
    if (names_.size() > names_at_once && names_.size() / 2 > limit_) cut();
  }
  std::vector<std::string> take() {
    cut();
    std::ranges::sort(names_);
    return std::move(names_);
  }

 private:
  static constexpr std::size_t names_at_once = 2000;  // so that small pages do not cut all the time
  void cut() {
    if (names_.size() <= limit_) return;
    std::ranges::nth_element(names_, names_.begin() + static_cast<std::ptrdiff_t>(limit_));
    names_.resize(limit_);
  }
  std::size_t limit_;
  std::vector<std::string> names_;
};

class Page {
 public:
  Page(const files::Descriptor& root, const std::string& prefix, const std::string& start_after, std::size_t limit)
      : root_(root), prefix_(prefix), start_after_(start_after), limit_(limit) {}

  // Adds the keys below a folder, which come after all that the page has.
  std::optional<ListFailure> add_folder(const std::string& folder);
  std::vector<std::string> take() { return std::move(keys_); }

 private:
  struct Names {
    std::vector<std::string> plain;   // files, and folders with their slash, in the byte order of whole keys
    std::vector<std::string> groups;  // in order
  };
  [[nodiscard]] bool takes(std::string_view key) const { return key.starts_with(prefix_) && key > start_after_; }
  // Whether keys that begin so may have the prefix.
  [[nodiscard]] bool may_match(std::string_view beginning) const {
    return beginning.starts_with(prefix_) || std::string_view(prefix_).starts_with(beginning);
  }
  std::expected<Names, ListFailure> names_of(const std::string& folder, const std::string& beginning) const;
  std::optional<ListFailure> add_plain(const std::string& beginning, const std::vector<std::string>& names);
  std::expected<std::vector<std::string>, ListFailure> keys_in_groups(const std::string& beginning,
                                                                      const std::vector<std::string>& groups,
                                                                      std::size_t limit) const;

  const files::Descriptor& root_;
  const std::string& prefix_;
  const std::string& start_after_;
  std::size_t limit_;
  std::vector<std::string> keys_;
};

std::expected<Page::Names, ListFailure> Page::names_of(const std::string& folder, const std::string& beginning) const {
  const files::Descriptor fd = open_folder(root_, folder);
  if (!fd.valid() && (errno == ENOENT || errno == ENOTDIR)) return Names{};
  if (!fd.valid()) return std::unexpected(ListFailure{errno, folder});
  FirstNames files(limit_ - keys_.size());
  std::vector<std::string> folders;
  Names names;
  std::string key = beginning;
  const int error = read_folder(fd, [&](std::string_view name, EntryType type) {
    if (type == EntryType::folder && is_group(name)) names.groups.emplace_back(name);
    if (!is_object_name(name)) return true;
    if (type == EntryType::folder) {
      folders.push_back(std::string(name) + "/");
      return true;
    }
    key.resize(beginning.size());
    key += name;
    if (takes(key)) files.add(name);
    return true;
  });
  if (error != 0) return std::unexpected(ListFailure{error, folder});
  std::ranges::sort(folders);
  std::ranges::sort(names.groups);
  std::ranges::merge(files.take(), folders, std::back_inserter(names.plain));
  return names;
}

std::optional<ListFailure> Page::add_plain(const std::string& beginning, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (keys_.size() >= limit_) break;
    std::string key = beginning + name;
    if (!key.ends_with('/')) {
      keys_.push_back(std::move(key));
      continue;
    }
    const bool all_before = key < start_after_ && !start_after_.starts_with(key);
    if (!may_match(key) || all_before) continue;
    key.pop_back();
    if (auto failure = add_folder(key)) return failure;
  }
  return std::nullopt;
}

std::expected<std::vector<std::string>, ListFailure> Page::keys_in_groups(const std::string& beginning,
                                                                          const std::vector<std::string>& groups,
                                                                          std::size_t limit) const {
  std::vector<std::string> keys;
  for (const std::string& group : groups) {
    if (keys.size() >= limit) break;
    const std::string digits = beginning + group.substr(1);
    const bool all_before = digits < start_after_ && !start_after_.starts_with(digits);
    if (!may_match(digits) || all_before) continue;
    const std::string path = beginning + group;
    const files::Descriptor fd = open_folder(root_, path);
    if (!fd.valid() && errno == ENOENT) continue;  // its last object was deleted
    if (!fd.valid()) return std::unexpected(ListFailure{errno, path});
    const std::size_t before = keys.size();
    const int error = read_folder(fd, [&](std::string_view name, EntryType type) {
      if (type != EntryType::file || !belongs_to_group(group, name)) return true;
      std::string key = beginning + std::string(name);
      if (takes(key)) keys.push_back(std::move(key));
      return true;
    });
    if (error != 0) return std::unexpected(ListFailure{error, path});
    std::sort(keys.begin() + static_cast<std::ptrdiff_t>(before), keys.end());
  }
  return keys;
}

std::optional<ListFailure> Page::add_folder(const std::string& folder) {
  const std::string beginning = folder.empty() ? "" : folder + "/";
  const std::size_t before = keys_.size();
  const auto names = names_of(folder, beginning);
  if (!names) return names.error();
  if (auto failure = add_plain(beginning, names->plain)) return failure;
  if (names->groups.empty()) return std::nullopt;

  const auto numbered = keys_in_groups(beginning, names->groups, limit_ - before);
  if (!numbered) return numbered.error();
  const auto first = keys_.begin() + static_cast<std::ptrdiff_t>(before);
  const std::vector<std::string> plain(std::move_iterator(first), std::move_iterator(keys_.end()));
  keys_.erase(first, keys_.end());
  // A union: one that was deleted where it lay flat, and created again in its group while we read, is in both.
  std::ranges::set_union(plain, *numbered, std::back_inserter(keys_));
  if (keys_.size() > limit_) keys_.resize(limit_);
  return std::nullopt;
}

}  // namespace

files::Descriptor open_folder(const files::Descriptor& base, const std::string& folder) {
  return files::Descriptor(
      ::openat(base.get(), folder.empty() ? "." : folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

int read_folder(const files::Descriptor& folder, const std::function<bool(std::string_view, EntryType)>& found) {
  files::Descriptor own = open_folder(folder, "");  // with a position of its own
  if (!own.valid()) return errno;
  DIR* dir = ::fdopendir(own.get());
  if (dir == nullptr) return errno;
  (void)own.release();  // closedir() closes it
  int error = 0;
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(dir);
    if (entry == nullptr) {
      error = errno;
      break;
    }
    const std::string_view name(entry->d_name);
    if (name == "." || name == "..") continue;
    unsigned char type = entry->d_type;
    if (type == DT_UNKNOWN || type == DT_LNK) {
      struct stat info{};
      if (::fstatat(folder.get(), entry->d_name, &info, 0) != 0) continue;  // it went away
      type = S_ISDIR(info.st_mode) ? DT_DIR : (S_ISREG(info.st_mode) ? DT_REG : DT_UNKNOWN);
    }
    if (type == DT_DIR && !found(name, EntryType::folder)) break;
    if (type == DT_REG && !found(name, EntryType::file)) break;
  }
  ::closedir(dir);
  return error;
}

std::expected<std::vector<std::string>, ListFailure> list_keys(const files::Descriptor& root, const std::string& prefix,
                                                               const std::string& start_after, std::size_t limit) {
  Page page(root, prefix, start_after, limit);
  if (limit > 0)
    if (auto failure = page.add_folder(folder_of(prefix))) return std::unexpected(std::move(*failure));
  return page.take();
}

}  // namespace zef::store
