#include "store/profile_files.h"

#include <fmt/core.h>

#include <algorithm>
#include <fstream>
#include <iterator>

#include "base/text.h"
#include "codec/text.h"
#include "store/errors.h"

namespace zef::store {
namespace {

constexpr std::string_view blanks = " \t";

// A comment starts at the beginning of a line, or after a blank.
std::string_view without_remark(std::string_view line) {
  for (std::size_t i = 0; i < line.size(); ++i)
    if ((line[i] == '#' || line[i] == ';') && (i == 0 || blanks.contains(line[i - 1]))) return line.substr(0, i);
  return line;
}

// "[profile  a]" is named "profile a", and "[ b ]" "b"; names may be quoted.
std::string name_of_section(std::string_view line) {
  std::string name;
  for (const char c : trimmed(line.substr(1, line.find(']') - 1), blanks)) {
    if (c == '"' || c == '\'') continue;
    const bool space = blanks.contains(c);
    if (!space || !name.ends_with(' ')) name.push_back(space ? ' ' : c);
  }
  return name;
}

}  // namespace

// Not files::read_file(), because the path may name a pipe or /dev/null.
StoreResult<std::string> read_text_file(const std::string& path) {
  std::string text(credentials_file_bytes_max + 1, '\0');
  const auto size = std::ifstream(path, std::ios::binary).read(text.data(), std::ssize(text)).gcount();
  text.resize(static_cast<std::size_t>(size));
  if (text.size() > credentials_file_bytes_max)
    return store_fail(
        StoreErrorKind::denied, ErrorCause::bad_credentials,
        fmt::format("{} exceeds the limit of {} bytes for a file with credentials", path, credentials_file_bytes_max));
  return codec::plain_text(text).value_or("");
}

ProfileFiles profile_files(const VariableLookup& environment, const std::string& variable_prefix) {
  const auto path = [&](const char* variable, const char* usual) {
    std::string named = environment(variable_prefix + variable);
    if (named.empty()) named = usual;
    return named.starts_with("~/") ? environment("HOME") + named.substr(1) : named;
  };
  return {.credentials = path("SHARED_CREDENTIALS_FILE", "~/.aws/credentials"),
          .config = path("CONFIG_FILE", "~/.aws/config")};
}

std::optional<ProfileSettings> settings_of(std::string_view text, std::string_view section) {
  std::optional<ProfileSettings> settings;
  bool inside = false;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = trimmed(without_remark(text.substr(0, end)), blanks);
    text.remove_prefix(std::min(text.size(), end + 1));
    if (line.starts_with('[')) {
      inside = line.contains(']') && name_of_section(line) == section;
      if (inside && !settings) settings.emplace();
    } else if (const auto equals = line.find('='); inside && equals != std::string_view::npos) {
      (*settings)[lower(trimmed(line.substr(0, equals), blanks))] = trimmed(line.substr(equals + 1), blanks);
    }
  }
  return settings;
}

StoreResult<std::optional<ProfileSettings>> read_profile(const ProfileFiles& files, std::string_view profile) {
  ZEF_TRY_ASSIGN(const auto& credentials, read_text_file(files.credentials));
  ZEF_TRY_ASSIGN(const auto& config, read_text_file(files.config));
  auto settings = settings_of(credentials, profile);
  auto more = settings_of(config, "profile " + std::string(profile));
  if (!more && profile == "default") more = settings_of(config, profile);
  if (!settings) return more;
  if (more) settings->merge(*more);
  return settings;
}

}  // namespace zef::store
