#include "setup/validator_directory.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "base/text.h"
#include "daemon/store_setup.h"
#include "files/files.h"
#include "net/transport.h"
#include "terminal/configuration.h"

namespace zef::setup {

Result<ValidatorDirectory> ValidatorDirectory::open(const std::filesystem::path& path, CLI::App& program) {
  const config::Schema schema = terminal::schema_of(program);
  ZEF_TRY_ASSIGN(auto& lock, files::FileLock::take(path / ".lock"));
  ValidatorDirectory directory(path, std::move(lock));
  if (is_present(directory.config_path()))
    ZEF_TRY_SET(directory.file_, terminal::read_configuration(schema, directory.config_path()));
  for (const auto& [app, role] : terminal::configurable_commands(program)) {
    if (role.kind != config::Command::Kind::role) continue;
    const auto collect = [&](const config::EnvironmentMap& environment, auto& values) -> Result<void> {
      ZEF_TRY_ASSIGN(const auto& settings, schema.settings_for(role, directory.file_, environment));
      for (const config::Setting& setting : settings)
        if (!setting.values.empty()) values.emplace(setting.key, setting.values.front());
      return {};
    };
    ZEF_TRY(collect({}, directory.written_));
    ZEF_TRY(collect(terminal::environment_variables("ZEF_"), directory.role_settings_[role.name]));
    directory.settings_.insert(directory.role_settings_[role.name].begin(), directory.role_settings_[role.name].end());
  }
  for (const config::Entry& entry : directory.file_.entries)  // such as a `network` that no role uses yet
    if (entry.table.empty() && !entry.values.empty()) directory.written_.emplace(entry.key, entry.values.front());
  return directory;
}

std::filesystem::path ValidatorDirectory::beside(const std::string& suffix) const {
  std::error_code ignored;
  return std::filesystem::absolute(path_ / "", ignored).lexically_normal().parent_path() += "." + suffix;
}

// Outside a container's volume, the file would vanish with the container.
Result<void> ValidatorDirectory::check_passphrase_place(const std::filesystem::path& file) const {
  struct stat own{}, parent{};
  const std::filesystem::path place = file.parent_path();
  if (::stat(path_.c_str(), &own) == 0 && ::stat(place.c_str(), &parent) == 0 && own.st_dev == parent.st_dev &&
      ::access(place.c_str(), W_OK) == 0)
    return {};
  return terminal::invalid_usage(
      "the new key's passphrase must stay outside {}, but {} is not writable or is another volume: write a passphrase "
      "to a file of mode 0600, and name it with --passphrase-file",
      path_.string(), place.string());
}

std::string ValidatorDirectory::setting(const std::string& key, const std::string& otherwise) const {
  return settings_.contains(key) ? settings_.at(key) : otherwise;
}

std::string ValidatorDirectory::setting_of(const std::string& role, const std::string& key) const {
  const auto& settings = role_settings_.at(role);
  return settings.contains(key) ? settings.at(key) : "";
}

std::string ValidatorDirectory::written(const std::string& key) const {
  return written_.contains(key) ? written_.at(key) : "";
}

std::uint64_t ValidatorDirectory::initial_workers() const {
  const auto configured = parse_integer<std::uint64_t>(setting("workers-min"));
  return std::clamp<std::uint64_t>(configured.value_or(daemon::StoreSetup().workers), 1, protocol::shard_count);
}

std::string ValidatorDirectory::spelling_of(const std::filesystem::path& path) const {
  std::error_code ignored;
  const auto whole = std::filesystem::absolute(path, ignored).lexically_normal();
  const auto inside = whole.lexically_relative(std::filesystem::absolute(path_ / "", ignored).lexically_normal());
  return inside.empty() || *inside.begin() == ".." ? whole.string() : inside.string();
}

Result<void> ValidatorDirectory::write(const std::string& text) const {
  ZEF_TRY(config::parse_file(config_path(), text));
  if (file_.path.empty()) return files::write_file(config_path(), as_bytes(text));
  std::error_code error;
  const auto mode = std::filesystem::status(config_path(), error).permissions() & std::filesystem::perms::all;
  if (error) return fail(ErrorKind::io, config_path().string() + ": " + error.message());
  return files::write_file(config_path(), as_bytes(text), static_cast<::mode_t>(mode));
}

bool is_present(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::exists(std::filesystem::symlink_status(path, ignored));
}

// Behind a tls:// or https:// address there is usually a proxy, whose port is unrelated to the validator's.
config::Listeners listeners_for(const std::string& address, const std::string& signer) {
  net::Address own{.host = "0.0.0.0", .port = 7000};
  if (const auto plain = net::parse_address(address); plain && !address.contains("://")) own = *plain;
  const bool is_ipv6 = own.host.contains(':');
  const auto on = [&](const char* host) {
    return net::to_string({.host = is_loopback(own.host) ? own.host : host, .port = own.port});
  };
  return {.clients = on(is_ipv6 ? "::" : "0.0.0.0"), .balancer = on(is_ipv6 ? "::1" : "127.0.0.1"), .signer = signer};
}

}  // namespace zef::setup
