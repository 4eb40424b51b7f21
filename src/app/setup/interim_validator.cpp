#include "setup/interim_validator.h"

#include <csignal>

namespace zef::setup {
namespace {

std::vector<std::string> arguments_for(const std::filesystem::path& config, const daemon::KeyFlags& key) {
  std::vector<std::string> arguments{"validator", "--config=" + config.string(), "--key=" + key.key};
  if (!key.passphrase.file.empty()) arguments.push_back("--passphrase-file=" + key.passphrase.file.string());
  return arguments;
}

}  // namespace

InterimValidator::InterimValidator(net::Loop& loop, const std::filesystem::path& config, const daemon::KeyFlags& key,
                                   const std::filesystem::path& log)
    : loop_(loop),
      process_(loop, log.parent_path().filename(),
               {localnet::ProcessKind::worker, "validator", log, arguments_for(config, key)},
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
