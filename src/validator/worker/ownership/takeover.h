// A starting worker's takeover of the shards of earlier workers with its name (docs/internals/storage.md#the-shard-map). A single
// worker also checks the store against what its process remembers, which exposes a rollback without an anchor (A8).
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <optional>
#include <span>

#include "ledger/identity/seat.h"
#include "ledger/identity/store_id.h"
#include "ledger/ownership/footprint.h"
#include "ledger/ownership/takeover.h"
#include "worker/ownership/succession.h"
#include "worker/state/format_watch.h"
#include "worker/state/lost_votes.h"

namespace zef::worker {

class Takeover {
 public:
  // All must outlive it.
  struct Parts {
    Executor& executor;
    Rng& rng;
    store::ObjectStore& store;
    const protocol::NetworkId& network;
    const protocol::PublicKey& key;
    const ledger::WorkerIdentity& self;  // must be complete before run()
    ledger::BlockedShards& blocked;      // receives the shards that damage keeps this worker from taking
    LostVotes& lost_votes;
    FormatWatch& format;
    Successor successor;  // with a `wait` of zero, a running predecessor is sealed without a check
    std::function<void(std::span<const ledger::OwnedShard>)> on_taken;  // the map names this worker
  };
  // WorkerOptions describes these.
  struct Options {
    bool single = false;
    bool rotates_watermark = false;
    std::optional<ledger::StoreId> store_id;
    std::optional<ledger::Footprint> predecessor;
    std::function<Task<Result<void>>()> check_anchor;
  };
  Takeover(Parts parts, Options options) : parts_(std::move(parts)), options_(std::move(options)) {}

  // Seals the predecessors, and returns the shards that the map now assigns to this worker. They are not loaded yet.
  Task<Result<std::vector<ledger::OwnedShard>>> run(ledger::FoundSeat seat);
  // Fails if the store, or one of these entries, lacks what this process remembers.
  Task<Result<void>> check_remembered(std::span<const ledger::OwnedShard> taken = {});

 private:
  Task<Result<void>> unless_anchored(Result<void> remembered);
  Task<Result<void>> check_taken(std::span<const ledger::OwnedShard> taken);
  Task<Result<ledger::MapSurvey>> survey_remembered_store();

  Parts parts_;
  Options options_;
};

}  // namespace zef::worker
