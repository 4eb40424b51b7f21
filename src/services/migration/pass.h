// One pass: has a validator execute everything that one peer had executed when the pass began
// (docs/internals/healing.md, H3). Internal to Lag (lag.h). The peer need not be honest.
//
// A pass goes through all shards in *laps*. An account that is not open yet has its parent among the peer's changes, or
// below the cursors. Its shard therefore waits for the next lap, and so does a shard that another pass is uploading.
//
// Thread rule: the executor's thread. What it is given outlives it.
#pragma once

#include <bitset>
#include <deque>
#include <unordered_set>

#include "client/connection/priority_semaphore.h"
#include "migration/history_upload.h"
#include "migration/lag_state.h"
#include "migration/pace.h"

namespace zef::migration {

// Counts the accounts that were advanced, each once. It keeps a hash of each, so only a command has one.
class AdvancedAccounts {
 public:
  void add(const Uid& account) { hashes_.insert(std::hash<Uid>()(account)); }
  [[nodiscard]] std::uint64_t count() const { return hashes_.size(); }

 private:
  std::unordered_set<std::size_t> hashes_;
};

struct LagMetrics {
  UploadCounts uploads;
  std::uint64_t listed = 0;   // entries in the peers' changes
  std::uint64_t shards = 0;   // cursors that were moved
  std::uint64_t skipped = 0;  // entries that the validator cannot execute, and that a quorum has not executed
};

// What the passes of one validator share.
struct PassContext {
  BatchLinks& links;
  ValidatorConnection& own;
  const LagState& state;
  Pace pace;
  Duration settle_time;  // for which a request may still be on its way from its client
  OnAvoided on_avoided;
  AdvancedAccounts* advanced = nullptr;
  LagMetrics metrics{};
  std::vector<std::size_t> uploading = std::vector<std::size_t>(shard_count);       // passes, by shard
  std::vector<std::uint64_t> own_counts = std::vector<std::uint64_t>(shard_count);  // as last seen
};

class Pass {
 public:
  struct Share {
    std::size_t first = 0;  // the position in spread_shard()'s order at which it starts
    std::size_t width = 1;  // shards that it uploads at a time
  };
  Pass(PassContext& context, BatchLink& peer, PeerState& state, const std::vector<HistorySource*>& buckets,
       Share share);

  // Advances the peer's cursors as shards are completed. Errors: those of BatchLink::read_changes().
  [[nodiscard]] Task<Result<void>> run();
  // After a failure: whether the peer has caused it, and has supplied nothing new before.
  [[nodiscard]] bool blames_peer() const { return !own_failed_ && !has_advanced_; }

 private:
  struct Todo {
    ShardCursor cursor;
    std::uint64_t count = 0;  // on the shard's first page
    bool waits = false;       // for the next lap
  };
  struct Listed {
    Todo todo;
    ShardChanges changes;
  };
  Task<> run_lap(bool skips_completed);
  Task<> run_lane();
  Task<> take_step(std::size_t shards_max);
  [[nodiscard]] std::vector<Listed> match(std::vector<Todo> asked, std::vector<ShardChanges> found);
  Task<> drop_covered(std::vector<Listed>& all);
  Task<> finish_page(Listed& listed);
  Task<> upload_entries(Todo& todo, std::span<const ChangedAccount> entries);
  Task<Result<void>> upload_within_memory(ShardId shard, std::span<HistoryGoal> goals);
  Task<> resolve(const HistoryGoal& goal);
  Task<> wait_for_other_passes();
  void spend(double entries);
  void stop(Error why, bool is_own = false);

  PassContext& context_;
  Executor& executor_;
  BatchLink& peer_;
  PeerState& state_;
  Share share_;
  HistoryUpload upload_;
  PrioritySemaphore uploads_{executor_, share_.width};
  std::uint64_t requests_in_flight_ = 0;  // in the pages of its uploads, at most
  Event upload_ended_{executor_};         // set and reset at once
  MonotonicTime began_ = executor_.now();
  std::deque<Todo> todos_;
  std::vector<std::uint64_t> highest_counts_ = state_.cursors;  // by shard
  std::bitset<shard_count> completed_;                          // in any lap
  std::vector<ShardId> left_to_others_;
  std::size_t lap_ = 0;
  bool is_last_lap_ = false;
  bool yields_ = true;  // to a pass that is uploading the same shard
  bool has_advanced_ = false;
  bool own_failed_ = false;
  std::optional<Error> failure_;
};

}  // namespace zef::migration
