#include "config/file.h"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>
#include <utility>

#include "codec/text.h"
#include "files/files.h"

namespace zef::config {
namespace {

// The library recurses once for each part of a dotted key, without a limit.
constexpr std::ptrdiff_t dots_max = 2000;

// Appends the text of a string, number or boolean, and returns its kind.
Entry::Kind add_scalar(const toml::node& node, std::vector<std::string>& values) {
  if (const auto* text = node.as_string(); text != nullptr && !text->get().contains('\0')) {
    values.push_back(text->get());
    return Entry::Kind::text;
  }
  if (const auto* boolean = node.as_boolean()) {
    values.emplace_back(boolean->get() ? "true" : "false");
    return Entry::Kind::boolean;
  }
  if (const auto* whole = node.as_integer())
    values.push_back(fmt::format("{}", whole->get()));
  else if (const auto* real = node.as_floating_point())
    values.push_back(fmt::format("{}", real->get()));
  else
    return Entry::Kind::other;
  return Entry::Kind::number;
}

Entry::Kind add_values(const toml::node& node, std::vector<std::string>& values) {
  if (node.is_table()) return Entry::Kind::table;
  if (!node.is_array()) return add_scalar(node, values);
  for (const toml::node& item : *node.as_array())
    if (add_scalar(item, values) == Entry::Kind::other) return Entry::Kind::other;
  return Entry::Kind::list;
}

void add_entries(const toml::table& table, const std::string& name, bool is_top, std::vector<Entry>& entries) {
  for (const auto& [key, node] : table) {
    Entry entry{.table = name, .key = std::string(key.str()), .values = {}, .line = key.source().begin.line};
    entry.kind = add_values(node, entry.values);
    entries.push_back(entry);
    if (is_top && node.is_table() && !entry.key.empty()) add_entries(*node.as_table(), entry.key, false, entries);
  }
}

std::string_view advice_for(std::string_view cause) {
  if (!cause.contains("redefine")) return "; write each setting as key = 'text', in UTF-8";
  return cause.contains("'signer'") ? "; beside a [signer] table, write the signer's address as signer-address" : "";
}

}  // namespace

std::string File::location_of(const Entry& entry) const { return fmt::format("{}:{}", path.string(), entry.line); }

Result<File> parse_file(std::filesystem::path path, std::string_view content) {
  auto text = codec::plain_text(content);
  if (!text) return fail(ErrorKind::invalid_input, fmt::format("{}: {}", path.string(), text.error()));
  File file{.path = std::move(path), .text = std::move(*text), .entries = {}};
  std::size_t line = 1;
  std::ptrdiff_t dots = 0;
  for (const char c : file.text) {
    if (c == '\n') ++line;
    if (c == '.' && ++dots > dots_max)
      return fail(ErrorKind::invalid_input, fmt::format("{}:{}: the file has more than {} dots, which is the limit",
                                                        file.path.string(), line, dots_max));
  }
  try {
    add_entries(toml::parse(file.text), "", true, file.entries);
  } catch (const toml::parse_error& error) {
    const toml::source_position at = error.source().begin;
    return fail(ErrorKind::invalid_input,
                fmt::format("{}:{}: not valid TOML in column {}: {}{}", file.path.string(), at.line, at.column,
                            error.description(), advice_for(error.description())));
  }
  std::ranges::sort(file.entries, {}, &Entry::line);
  return file;
}

Result<File> read_file(const std::filesystem::path& path) {
  const auto content = files::read_file(path, file_bytes_max);
  if (!content) return fail(content.error().kind, "the configuration file: " + content.error().message);
  return parse_file(path, as_text(*content));
}

std::string toml_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') out += '\\';
    out += byte < ' ' || byte == 0x7f ? fmt::format("\\u{:04x}", byte) : std::string(1, c);
  }
  return out + '"';
}

}  // namespace zef::config
