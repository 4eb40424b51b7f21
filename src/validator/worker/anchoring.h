// A worker's use of the anchor: it claims shards there before it serves them (A4), and keeps a watermark from its first
// claim in a store of format 5 (A5).
//
// Thread rule: one executor.
#pragma once

#include "ledger/watermark_writer.h"

namespace zef::worker {

class Anchoring {
 public:
  // All must outlive it.
  using Parts = ledger::WatermarkWriter::Parts;
  // `anchored`: the worker's head has the version of format 5 already.
  Anchoring(Parts parts, Rng& rng, ledger::WatermarkWriter::Options options, bool anchored);

  Task<Result<ledger::Anchored<ledger::Owners>>> read();
  // Returns the shards that must not be served. `owners` may be of any age.
  Task<Result<ledger::BlockedShards>> claim(ledger::Anchored<ledger::Owners> owners,
                                            std::span<const ledger::OwnedShard> shards);
  // Before the worker ends: removes its unclaimed ranges of these shards from the map, where no checkpoint would ever
  // replace them. From then on every claim fails.
  Task<Result<void>> release_unclaimed(ledger::WorkerIdentity self, ledger::BlockedShards shards);

  [[nodiscard]] ledger::WatermarkWriter& watermark() { return watermark_; }

 private:
  void start();

  Parts parts_;
  Rng& rng_;
  ledger::WatermarkWriter watermark_;
  std::array<std::uint64_t, protocol::shard_count> claimed_{};  // the highest shard epoch that may have been claimed
  bool released_ = false;
};

}  // namespace zef::worker
