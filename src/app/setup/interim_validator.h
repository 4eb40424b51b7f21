// The `zef validator` that a recovery runs while no other process serves the new key. It is a child, so it ends with
// this process. It takes its shards at its first query, so it does not disturb servers elsewhere.
//
// Thread rule: the main thread.
#pragma once

#include "localnet/managed_process.h"
#include "setup/recovery_record.h"

namespace zef::setup {

// The flags that `zef validator` needs from the tables of separate processes, to serve `address` and to use the key and
// the store. `directory` may have been read while its listeners were still those for `old_address`.
[[nodiscard]] std::map<std::string, std::string> inherited_flags(const ValidatorDirectory& directory,
                                                                 const std::string& old_address,
                                                                 const std::string& address);

class InterimValidator {
 public:
  // It opens the new key itself: a configured signer is stopped, or still has the old key.
  InterimValidator(net::Loop& loop, const ValidatorDirectory& directory, const RecoveryRecord& record);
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
