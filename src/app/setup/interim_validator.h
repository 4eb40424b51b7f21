// The `zef validator` that a recovery runs while no other process serves the new key. It is a child, so it ends with
// this process. It takes its shards at its first query, so it does not disturb servers elsewhere.
//
// Thread rule: the main thread.
#pragma once

#include "daemon/validator_key.h"
#include "localnet/managed_process.h"

namespace zef::setup {

class InterimValidator {
 public:
  // It opens `key` itself: a configured signer is stopped, or still has the old key.
  InterimValidator(net::Loop& loop, const std::filesystem::path& config, const daemon::KeyFlags& key,
                   const std::filesystem::path& log);
  InterimValidator(const InterimValidator&) = delete;
  InterimValidator& operator=(const InterimValidator&) = delete;
  ~InterimValidator() { stop(); }

  // Returns once the process listens. Idempotent; it restarts a process that has exited.
  [[nodiscard]] Result<void> start();
  // Waits for the process, whose shutdown has a deadline of its own.
  void stop();

 private:
  void poll();

  net::Loop& loop_;
  localnet::ManagedProcess process_;
};

}  // namespace zef::setup
