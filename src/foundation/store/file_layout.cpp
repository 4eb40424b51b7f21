#include "store/file_layout.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>

namespace zef::store {
namespace {

constexpr std::size_t digits_of_number = 16;
constexpr std::size_t digits_of_group = 13;
constexpr std::size_t digits_of_pack = 14;
constexpr std::string_view pack_suffix = ".pack";

bool is_hex(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

}  // namespace

bool is_numbered(std::string_view name) { return name.size() == digits_of_number && is_hex(name); }

std::optional<PackLocation> pack_location_of(const std::string& key) {
  const std::string name = name_in_directory(key);
  if (!is_numbered(name)) return std::nullopt;
  PackLocation location{key.substr(0, key.size() - name.size()) + "~" + name.substr(0, digits_of_pack), 0};
  location.path += pack_suffix;
  std::from_chars(name.data() + digits_of_pack, name.data() + name.size(), location.index, 16);
  return location;
}

std::string key_in_pack(std::string_view path, std::uint32_t index) {
  const std::size_t name = path.rfind('/') + 1;
  return fmt::format("{}{}{:02x}", path.substr(0, name), path.substr(name + 1, digits_of_pack), index);
}

bool is_pack(std::string_view name) {
  return name.size() == 1 + digits_of_pack + pack_suffix.size() && name.front() == '~' && name.ends_with(pack_suffix) &&
         is_hex(name.substr(1, digits_of_pack));
}

std::string group_of_pack(std::string_view name) { return std::string(name.substr(0, 1 + digits_of_group)); }

std::vector<std::string> locations_of(const std::string& key) {
  const std::string name = name_in_directory(key);
  if (!is_numbered(name)) return {key};
  std::string grouped = key;
  grouped.insert(key.size() - name.size(), "~" + name.substr(0, digits_of_group) + "/");
  return {std::move(grouped), key};
}

std::string directory_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return std::string(slash == std::string_view::npos ? std::string_view() : path.substr(0, slash));
}

std::string name_in_directory(std::string_view path) { return std::string(path.substr(path.rfind('/') + 1)); }

bool is_group(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  return name.size() == 1 + digits_of_group && name.front() == '~' && is_hex(name.substr(1));
}

bool belongs_to_group(std::string_view group, std::string_view name) {
  return is_numbered(name) && name.starts_with(group.substr(1));
}

}  // namespace zef::store
