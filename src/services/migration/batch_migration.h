// Migrates ordinary accounts in batches: those for which a quorum of standings agrees and names no order. A validator
// that lags is sent the missing history first. Every other account is left to QuorumDriver::migrate_to_newest().
//
// Thread rule: the executor's thread. Calls may overlap. The links outlive it.
#pragma once

#include "client/quorum/gathering.h"
#include "migration/history_upload.h"

namespace zef::migration {

class BatchMigration {
 public:
  explicit BatchMigration(BatchLinks& links) : quorum_(links.quorum()), links_(links) {}

  // `accounts` ascend and belong to the shard. Returns how many validators have moved each, or 0 if it needs more care.
  [[nodiscard]] Task<std::vector<std::size_t>> migrate(ShardId shard, std::span<const Uid> accounts);
  // Whether the standings of some page lacked this member's.
  [[nodiscard]] bool has_missed(const ValidatorConnection& member) const { return missed_.contains(&member); }

 private:
  struct Page;
  Task<std::vector<BatchedQuery>> collect_standings(ShardId shard, std::span<const Uid> accounts, Epoch left);
  Task<void> wait_for_stragglers(Broadcast& broadcast, const std::vector<BatchLink*>& members,
                                 const std::set<const BatchLink*>& finished);
  Task<bool> show(BatchLink& validator, Page& page);
  Task<Result<void>> catch_up(HistoryUpload& upload, std::map<Uid, SequenceNumber> ends);
  Task<void> catch_up_shard(HistoryUpload& upload, std::vector<HistoryGoal>& goals, Result<void>& outcome);

  QuorumDriver& quorum_;
  BatchLinks& links_;
  UploadCounts uploaded_;
  std::map<const BatchLink*, HistoryUpload> uploads_;
  std::set<const ValidatorConnection*> missed_;
  std::set<const BatchLink*> late_;  // missed the last wait, so the next one is short
};

}  // namespace zef::migration
