// A worker's use of the anchor: it records its shards there before it serves them, so that a stale map is detected (A4). It
// also keeps a watermark, so that lost WAL slots are detected (A5).
//
// Thread rule: one executor.
#pragma once

#include "ledger/anchor/anchor.h"
#include "ledger/anchor/watermark_writer.h"

namespace zef::worker {

class Anchoring {
 public:
  // All must outlive it.
  using Parts = ledger::WatermarkWriter::Parts;
  Anchoring(Parts parts, Rng& rng, ledger::WatermarkWriter::Options options);

  Task<Result<ledger::Anchored<ledger::Owners>>> read();
  // Returns the shards that must not be served. `owners` may be of any age.
  Task<Result<ledger::BlockedShards>> claim(ledger::Anchored<ledger::Owners> owners,
                                            std::span<const ledger::OwnedShard> shards);
  // The same, with a fresh read of the anchor.
  Task<Result<ledger::BlockedShards>> read_and_claim(std::span<const ledger::OwnedShard> shards);
  // For shards that this worker owns, but has blocked: gives up the ranges that it has never claimed.
  Task<Result<void>> give_up(std::vector<ledger::OwnedShard> shards);
  // Before a claim: replaces each entry whose range was given up with one of the next epoch, or drops it if it has changed.
  Task<Result<void>> renew(std::vector<ledger::OwnedShard>& shards);

  // Whether claim() was called for this entry, or for one of a later epoch.
  [[nodiscard]] bool has_claimed(const ledger::OwnedShard& one) const {
    return one.entry.epoch <= claimed_[one.shard.value()];
  }
  [[nodiscard]] ledger::WatermarkWriter& watermark() { return watermark_; }

 private:
  Task<Result<ledger::Anchored<ledger::Owners>>> read_and_fence_enrolment();

  Parts parts_;
  Rng& rng_;
  ledger::WatermarkWriter watermark_;
  // By shard: the highest shard epoch that may have been claimed, and that may have been given up.
  std::array<std::uint64_t, protocol::shard_count> claimed_{};
  std::array<std::uint64_t, protocol::shard_count> given_up_{};
};

}  // namespace zef::worker
