#include "setup/interim_validator.h"

#include <csignal>

#include "net/http_address.h"

namespace zef::setup {
namespace {

std::vector<std::string> arguments_for(const ValidatorDirectory& directory, const RecoveryRecord& record) {
  const daemon::KeyFlags key = record.new_key.flags(directory);
  std::vector<std::string> arguments{"validator", "--config=" + directory.config_path().string(), "--key=" + key.key};
  if (!key.passphrase.file.empty()) arguments.push_back("--passphrase-file=" + key.passphrase.file.string());
  if (directory.accepts_rollback_risk()) arguments.emplace_back("--accept-rollback-risk");  // it gets no ZEF_ variable
  for (const auto& [flag, value] : inherited_flags(directory, record.old_address, record.address))
    arguments.push_back(fmt::format("--{}={}", flag, value));
  return arguments;
}

}  // namespace

std::map<std::string, std::string> inherited_flags(const ValidatorDirectory& directory, const std::string& old_address,
                                                   const std::string& address) {
  std::map<std::string, std::string> flags;
  const auto lacks = [&](const char* flag) { return directory.setting_of("validator", flag).empty(); };
  const auto take = [&](const char* flag, const char* role, const char* key) {
    const std::string value = directory.setting_of(role, key);
    return !value.empty() && flags.emplace(flag, value).second;
  };
  const auto take_certificate = [&](const char* role) {
    return take("certificate", role, "certificate") && take("certificate-key", role, "certificate-key");
  };
  // The recovery writes the key, the store and the anchor at the top level.
  for (const char* key : {"genesis", "pin-refusal-file", "key-signatures-per-second", "free-signatures-per-second",
                          "flushes-per-second", "log-to", "log-days", "garbage-grace-s"})
    if (lacks(key)) take(key, "worker", key);

  const bool is_http = net::is_http(address), is_tls = address.starts_with("tls://");
  if (is_http && lacks("http-listen") && take("http-listen", "gateway", "listen") && take_certificate("gateway"))
    flags.emplace("https", "true");
  if (is_tls && lacks("tls-listen") && take("tls-listen", "balancer", "tls-listen")) take_certificate("balancer");
  // These two may be at the top level, unlike their certificates.
  if (directory.setting_of("validator", "https") == "true" && lacks("certificate")) take_certificate("gateway");
  if (!lacks("tls-listen") && lacks("certificate")) take_certificate("balancer");
  if ((is_http && !lacks("http-listen")) || (is_tls && !lacks("tls-listen"))) return flags;

  // `zef validator init` writes one default into both tables, so the operator uses the table that differs from it.
  const std::string usual = listeners_for(address, "").clients;
  const auto is_usual = [&](const char* role) {
    const std::string listen = directory.setting_of(role, "listen");
    return listen == usual || listen == listeners_for(old_address, "").clients;
  };
  if (lacks("listen") && is_usual("balancer")) flags.emplace("listen", usual);
  if ((lacks("listen") || is_usual("validator")) && !is_usual("balancer")) take("listen", "balancer", "listen");
  return flags;
}

InterimValidator::InterimValidator(net::Loop& loop, const ValidatorDirectory& directory, const RecoveryRecord& record)
    : loop_(loop),
      process_(loop, record.path(directory).filename(),
               {localnet::ProcessKind::worker, "validator", record.path(directory) / "validator.log",
                arguments_for(directory, record)},
               /*restart_delay=*/std::chrono::milliseconds(500), [] {}) {}

Result<void> InterimValidator::start() {
  process_.want();
  for (poll(); !process_.ready(); poll())
    if (auto failure = process_.start_failure()) {
      stop();
      return std::unexpected(std::move(*failure));
    }
  return {};
}

void InterimValidator::stop() {
  process_.release();
  while (process_.signal(SIGTERM)) poll();
}

void InterimValidator::poll() {
  loop_.turn(std::chrono::milliseconds(20));
  process_.poll();
}

}  // namespace zef::setup
