// The directory that `zef validator init` fills and `zef validator join` completes (docs/operate/first-validator.md).
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "config/first_file.h"
#include "files/file_lock.h"
#include "terminal/command.h"

namespace zef::setup {

class ValidatorDirectory {
 public:
  // Locks the directory, which exists, and reads its configuration file if it has one. The keys are the flags of `program`.
  [[nodiscard]] static Result<ValidatorDirectory> open(const std::filesystem::path& path, CLI::App& program);

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  [[nodiscard]] std::filesystem::path operator/(const std::string& name) const { return path_ / name; }
  [[nodiscard]] std::filesystem::path config_path() const { return path_ / "zef.toml"; }
  [[nodiscard]] std::filesystem::path descriptor_path() const { return path_ / "descriptor.json"; }
  [[nodiscard]] std::filesystem::path genesis_path() const { return setting("genesis", path_ / "genesis.json"); }
  [[nodiscard]] std::filesystem::path network_path() const { return setting("network", path_ / "network.json"); }
  // Records outside the store that the store has been initialised.
  [[nodiscard]] std::filesystem::path joined_path() const { return path_ / "joined"; }
  // DIRECTORY.suffix, for a secret that a copy of the directory must not contain.
  [[nodiscard]] std::filesystem::path beside(const std::string& suffix) const;
  // Whether a generated passphrase can be written to `file`, and would last as long as the directory. Errors: invalid_input.
  [[nodiscard]] Result<void> check_passphrase_place(const std::filesystem::path& file) const;
  [[nodiscard]] const config::File& file() const { return file_; }

  // The value that the validator's processes get from the file and the environment, or `otherwise`.
  [[nodiscard]] std::string setting(const std::string& key, const std::string& otherwise = "") const;
  // The value that one role, such as "balancer", gets from the file and the environment; "" if it has none.
  [[nodiscard]] std::string setting_of(const std::string& role, const std::string& key) const;
  // The value in the file alone; "" if it has none.
  [[nodiscard]] std::string written(const std::string& key) const;
  // Whether the key is in the directory of a signer, and so must stay out of this one.
  [[nodiscard]] bool has_separate_signer() const {
    return written("key").empty() && !(written("signer").empty() && setting("signer").empty());
  }
  [[nodiscard]] bool accepts_rollback_risk() const { return setting("accept-rollback-risk") == "true"; }
  // The number of workers among which a new store divides the shards.
  [[nodiscard]] std::uint64_t initial_workers() const;
  // A path as the file spells it: relative if it is inside the directory, otherwise absolute.
  [[nodiscard]] std::string spelling_of(const std::filesystem::path& path) const;
  // Creates or replaces the configuration file, keeping its mode.
  [[nodiscard]] Result<void> write(const std::string& text) const;

 private:
  ValidatorDirectory(std::filesystem::path path, files::FileLock lock)
      : path_(std::move(path)), lock_(std::move(lock)) {}

  std::filesystem::path path_;
  files::FileLock lock_;
  config::File file_;
  std::map<std::string, std::string> settings_;
  std::map<std::string, std::string> written_;
  std::map<std::string, std::map<std::string, std::string>> role_settings_;
};

[[nodiscard]] bool is_present(const std::filesystem::path& path);
// The default listeners of a validator with this public address.
[[nodiscard]] config::Listeners listeners_for(const std::string& address, const std::string& signer);

}  // namespace zef::setup
