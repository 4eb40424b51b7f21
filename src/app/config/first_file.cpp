#include "config/first_file.h"

#include <fmt/format.h>

#include <algorithm>

namespace zef::config {
namespace {

// `text` with the line ends of `file`.
std::string in_style_of(const File& file, std::string_view text) {
  const bool is_crlf = file.text.contains("\r\n");
  std::string styled;
  for (const char c : text) styled += c == '\n' && is_crlf ? "\r\n" : std::string(1, c);
  return styled;
}

// Replaces the value of an entry, and any comment after it.
Result<void> replace_value(File& file, const Entry& entry, const std::string& value) {
  std::size_t start = 0;
  for (std::uint32_t line = 1; line < entry.line; ++line) start = file.text.find('\n', start) + 1;
  const std::string line = file.text.substr(start, file.text.find_first_of("\r\n", start) - start);
  const std::size_t equals = line.find('=');
  if (!parse_file(file.path, line) || !line.substr(0, equals).contains(entry.key))
    return fail(ErrorKind::invalid_input, fmt::format("{}: write '{}' and its value on one line of their own, then "
                                                      "repeat this command",
                                                      file.location_of(entry), entry.key));
  file.text.replace(start + equals, line.size() - equals, "= " + value);
  return {};
}

}  // namespace

std::string with_keys(const File& file, const NewKeys& keys) {
  std::string lines;
  for (const auto& [key, value] : keys) lines += fmt::format("{} = {}\n", key, value);
  return in_style_of(file, lines) + file.text;
}

Result<std::string> with_changes(const File& file, NewKeys keys, const Listeners& before, const Listeners& after) {
  File changed = file;
  for (const Entry& entry : file.entries) {
    const auto moves = [&](const char* key, const std::string& from, const std::string& to) {
      return entry.key == key && from != to && entry.values == std::vector{from};
    };
    const auto given = std::ranges::find(keys, entry.key, &NewKeys::value_type::first);
    if (given != keys.end()) ZEF_TRY(replace_value(changed, entry, given->second));
    if (moves("listen", before.clients, after.clients))
      ZEF_TRY(replace_value(changed, entry, toml_string(after.clients)));
    if (moves("balancer", before.balancer, after.balancer))
      ZEF_TRY(replace_value(changed, entry, "[" + toml_string(after.balancer) + "]"));
  }
  const auto is_at_top = [&](const std::string& key) {
    return std::ranges::any_of(file.entries, [&](const Entry& one) { return one.table.empty() && one.key == key; });
  };
  if (!is_at_top("validator"))
    changed.text += in_style_of(file, "\n[validator]\nlisten = " + toml_string(after.clients) + "\n");
  std::erase_if(keys, [&](const auto& one) { return is_at_top(one.first); });
  return with_keys(changed, keys);
}

std::string signer_table(const File& file, const std::string& address) {
  const auto is_taken = [](const Entry& entry) { return entry.table.empty() && entry.key == "signer"; };
  if (address.empty() || std::ranges::any_of(file.entries, is_taken)) return "";
  return in_style_of(file, "\n[signer]\nlisten = " + toml_string(address) + "\n");
}

std::string first_file(const File& draft, const NewKeys& keys, const Listeners& listeners) {
  std::string tables;
  // Unless the draft has the table, or one of the keys that the table would override.
  const auto add = [&](std::initializer_list<std::string_view> taken, const std::string& text) {
    const auto is_taken = [&](const Entry& entry) { return std::ranges::count(taken, entry.key) > 0; };
    if (std::ranges::none_of(draft.entries, is_taken)) tables += "\n" + text;
  };
  const std::string listen = "listen = " + toml_string(listeners.clients) + "\n";
  add({"validator"}, "# One process: zef validator\n[validator]\n" + listen +
                         "# http-listen = \"0.0.0.0:8080\"\n# metrics = \"127.0.0.1:7009\"\n");
  add({"balancer"},
      "# Separate processes: zef worker --name w0 and w1, zef balancer, zef controller, zef gateway\n"
      "[balancer]\n" +
          listen + "# metrics = \"127.0.0.1:7009\"\n");
  add({"controller", "workers-min", "workers-max", "pool"},
      "[controller]\nworkers-min = 2\nworkers-max = 2\n# metrics = \"127.0.0.1:7008\"\n");
  add({"gateway", "balancer-address"},
      "[gateway]\nbalancer = [" + toml_string(listeners.balancer) + "]\n# listen = \"0.0.0.0:8080\"\n");
  constexpr std::string_view heading =
      "# Configuration of a validator. Keys are spelt like flags, and paths are relative to this file.\n"
      "# Check it with 'zef config check'. Never change store-id: it keeps the key from voting twice.\n";
  return in_style_of(draft, heading) + with_keys(draft, keys) + in_style_of(draft, tables) +
         signer_table(draft, listeners.signer);
}

}  // namespace zef::config
