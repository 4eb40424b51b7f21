// Serves the validator's report (protocol/reports.h), and casts the Adopt vote that its operator has consented to. The
// report is cached, so a probe costs no store request, and it is signed once per change.
//
// Thread rule: one executor.
#pragma once

#include <optional>

#include "base/executor.h"
#include "crypto/signer.h"
#include "protocol/messages.h"
#include "worker/state/epoch_keeper.h"
#include "worker/state/lost_votes.h"

namespace zef::worker {

class ReportKeeper {
 public:
  // Writers send a prompt, so the cache expires only in case that one was lost.
  static constexpr Duration cache_lasts = std::chrono::minutes(10);
  // The least time between two reads of the store, because any client can send a prompt.
  static constexpr Duration read_gap = std::chrono::milliseconds(500);

  // All must outlive it.
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    const protocol::Network& network;
    const crypto::Signer& key;
    EpochKeeper& epochs;
    const LostVotes& lost_votes;
  };
  explicit ReportKeeper(Parts parts) : parts_(parts) {}

  // `shard_epoch`: that of shard 0, whose owner receives the prompts. A change shows that some may have gone elsewhere.
  Task<protocol::Answer> respond(protocol::QueryReport query, std::uint64_t shard_epoch);
  // Errors: those of ledger::adopt_consented(), and refused (lost votes).
  Task<Result<void>> adopt(protocol::Approval approval);

 private:
  [[nodiscard]] bool is_outdated() const;
  Task<> update();
  Task<Result<protocol::SignedReport>> read_and_sign();

  Parts parts_;
  Result<protocol::SignedReport> latest_;
  MonotonicTime next_read_ = MonotonicTime::min();
  MonotonicTime cached_until_ = MonotonicTime::min();
  std::uint64_t shard_epoch_ = 0;
  std::uint64_t prompted_ms_ = 0;
  // A query that needs a read raises `wanted_`. It is served by the first update that begins afterwards.
  std::uint64_t wanted_ = 0;
  std::uint64_t served_ = 0;
  bool updating_ = false;
  Event updated_{parts_.executor};  // set and reset at once
  TaskScope scope_;                 // last: its task uses everything above
};

}  // namespace zef::worker
