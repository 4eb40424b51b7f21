// A validator's configuration file as a list of entries (docs/reference/configuration.md). The file is TOML with keys
// at the top level and in one level of tables. config/schema.h decides what the entries mean.
//
// Thread rule: any thread; read_file() blocks.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace zef::config {

inline constexpr std::uint64_t file_bytes_max = 64 << 10;

struct Entry {
  enum class Kind { text, number, boolean, list, table, other };
  std::string table;  // "" at the top level
  std::string key;
  Kind kind = Kind::other;
  std::vector<std::string> values;  // as a flag takes them: any number for a list, none for a table or `other`
  std::uint32_t line = 0;
};

struct File {
  std::filesystem::path path;  // empty: there is no file
  std::string text;            // UTF-8
  std::vector<Entry> entries;  // by line; a table has an entry of its own

  [[nodiscard]] std::string location_of(const Entry& entry) const;  // "zef.toml:12"
};

// Errors: invalid_input, as "PATH:LINE: cause".
[[nodiscard]] Result<File> parse_file(std::filesystem::path path, std::string_view content);
// Errors: those of parse_file(), not_found, io.
[[nodiscard]] Result<File> read_file(const std::filesystem::path& path);

// `text` as a TOML string.
[[nodiscard]] std::string toml_string(std::string_view text);

}  // namespace zef::config
