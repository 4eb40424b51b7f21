// The files in which Amazon's tools keep profiles: ~/.aws/credentials and ~/.aws/config. Lines may end as on any
// system, and a byte-order mark may come first. Blocks on the disk; any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "store/credentials.h"

namespace zef::store {

inline constexpr std::size_t credentials_file_bytes_max = 1U << 20;

// The file as UTF-8; "" if it cannot be read or decoded. Fails only if it is too large.
[[nodiscard]] StoreResult<std::string> read_text_file(const std::string& path);

struct ProfileFiles {
  std::string credentials;  // sections [name]
  std::string config;       // sections [profile name], and [default]
};
// The paths in AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE, or the defaults.
[[nodiscard]] ProfileFiles profile_files(const VariableLookup& environment, const std::string& variable_prefix);

using ProfileSettings = std::map<std::string, std::string, std::less<>>;

// The settings of one profile, of both files; the credentials file counts where both have one. Empty if neither has
// the profile.
[[nodiscard]] StoreResult<std::optional<ProfileSettings>> read_profile(const ProfileFiles& files,
                                                                       std::string_view profile);

// The same of a text.
[[nodiscard]] std::optional<ProfileSettings> settings_of(std::string_view text, std::string_view section);

}  // namespace zef::store
