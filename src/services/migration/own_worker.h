// What a healer needs from its validator's workers: signatures with the validator's key, which it never holds itself.
//
// Thread rule: the executor's thread.
#pragma once

#include <functional>
#include <map>

#include "base/task.h"
#include "client/connection/priority_semaphore.h"
#include "ledger/peer_messages.h"

namespace zef::migration {

// Sends a request to the internal port of shard 0's worker, and returns the encoded response.
using WorkerCall = std::function<Task<Result<Bytes>>(ledger::peer::PeerRequest)>;

// Errors: unavailable.
[[nodiscard]] Task<Result<protocol::BatchSignature>> sign_as_validator(WorkerCall call,
                                                                       ledger::peer::HealerStatement statement);

// The credentials with which the healer's bulk queries use its validator's budget at each recipient (H4).
class Credentials {
 public:
  Credentials(Executor& executor, WorkerCall call, const protocol::PublicKey& own)
      : executor_(executor), call_(std::move(call)), own_(own) {}

  // Empty while no worker signs. The query then goes as any client's.
  [[nodiscard]] Task<std::optional<protocol::Credential>> get(protocol::PublicKey recipient);

 private:
  struct Entry {
    std::optional<protocol::Credential> credential;
    WallTime renew_at{};
  };

  Executor& executor_;
  WorkerCall call_;
  protocol::PublicKey own_;
  client::PrioritySemaphore signing_{executor_, 1};
  std::map<protocol::PublicKey, Entry> entries_;
};

}  // namespace zef::migration
