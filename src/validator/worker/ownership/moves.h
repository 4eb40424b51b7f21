// Moves shards to and from a running worker: adoption of shards that the map assigns to it, planned moves, and failover
// of sealed workers (docs/internals/storage.md#the-shard-map).
//
// Invariants. A shard is served only at a shard epoch for which the map names this worker. Each epoch starts at most
// once (known_), so a stale map cannot restore an old state. A hand-over removes the shard from the shard table, which
// stops all its messages, acknowledgements, effects and timers. It returns only at a new epoch that this worker itself
// wrote to the map.
//
// Thread rule: one executor.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "base/backoff.h"
#include "ledger/map/directory.h"
#include "ledger/ownership/follow.h"
#include "ledger/ownership/ownership.h"
#include "ledger/peer_messages.h"
#include "net/transport.h"
#include "protocol/genesis.h"
#include "worker/ownership/anchoring.h"
#include "worker/state/epoch_keeper.h"
#include "worker/state/release.h"
#include "worker/state/shard_table.h"
#include "worker/upkeep/checkpointer.h"

namespace zef::worker {

struct MoveOptions {
  Duration cancel_after = std::chrono::seconds(5);       // after a durable hand-over that the map does not show
  Duration save_time_max = std::chrono::seconds(10);     // for checkpoints that shorten the replay
  Duration prepare_time_max = std::chrono::seconds(60);  // for the receiver to catch up
  Duration watch_period = std::chrono::seconds(1);       // between fencing checks, with queries but no WAL writes
  Duration watch_idle_period = std::chrono::minutes(1);  // likewise, without queries
  Duration failover_after = std::chrono::seconds(3);     // gives a successor of the same name priority
  Duration successor_wait{};  // how long a drain keeps serving while no other worker can take its shards
};

// Whether one of these shards depends on an epoch that the store has lost.
[[nodiscard]] bool lacks_epoch(const ledger::BlockedShards& blocked);

class Moves {
 public:
  // All must outlive it.
  struct Parts {
    Executor& executor;
    Rng& rng;
    store::ObjectStore& store;
    net::Transport& internal_transport;
    const protocol::Network& network;
    const protocol::Genesis& genesis;
    ledger::Directory& directory;
    ledger::WorkerIdentity self;
    ShardTable& shards;
    ledger::Wal& log;
    Checkpointer& checkpoints;
    EpochKeeper& epochs;
    Anchoring& anchoring;
    std::function<std::uint64_t()> queries;  // handled by this worker so far
  };
  struct Handlers {
    std::function<void(protocol::ShardId)> on_added;    // the shard is served, and may have effects to send
    std::function<void(protocol::ShardId)> on_removed;  // the shard is no longer served
    std::function<void()> on_arrived;                   // shards have arrived, and need a tick
    std::function<void(Error why)> on_sealed;           // this worker was sealed, and must stop at once
    std::function<void()> on_came_back;                 // after on_added, if the shard's move was cancelled
    std::function<bool()> is_repairing;  // only this worker's memory can repair the store, so its shards must stay
  };
  Moves(Parts parts, Handlers handlers, MoveOptions options);

  // Loads these shards' checkpoints, replays their lineage and serves them. Skips shards that this worker has already
  // served at the same or a later epoch. Damage blocks the shards that it affects.
  Task<Result<void>> adopt(std::vector<ledger::OwnedShard> owned);
  // Starts watching the shard map and this worker's head.
  void start() { scope_.spawn(watch()); }
  void refresh_soon() { wanted_.set(); }

  // The giver's side of a move. Returns when the map shows the outcome. Errors: refused (not owned, already moving, or
  // declined by the receiver), unavailable, fenced.
  Task<Result<void>> give(std::vector<protocol::ShardId> shards, ledger::WorkerId to);
  // The receiver's part.
  Task<TakeAnswer> prepare(Take take);
  Task<HandedOverAnswer> receive(HandedOver handed);
  // Moves all shards to other workers, if any, and accepts no more. Bounded by `limit` and `successor_wait`.
  Task<void> give_all(Duration limit);

  // Sets whether a controller is emptying this worker, which then accepts no shards.
  void retire(bool away) { retiring_ = away; }

  [[nodiscard]] std::size_t leaving_count() const { return leaving_.size(); }
  [[nodiscard]] bool draining() const { return draining_ || retiring_; }
  [[nodiscard]] bool retiring() const { return retiring_; }
  [[nodiscard]] std::uint64_t replayed() const { return replayed_; }

 private:
  // A shard that is not served yet, and the checkpoints that its state was loaded from.
  struct Arrival {
    ServedShard owned;
    Checkpointer::Chain chain;
    std::optional<ledger::ShardCheckpoint> loaded;  // empty: the genesis
    std::size_t parts = 0;                          // objects that hold state; the last object may only list books
    bool handed_off = false;                        // the last record replayed was a hand-over
  };
  using Arriving = std::map<protocol::ShardId, Arrival>;
  // What a receiver holds between Take and HandedOver.
  struct Session {
    MonotonicTime since;
    Arriving arriving;
    std::unique_ptr<ledger::LogFollower> follower;
  };

  Task<> watch();
  [[nodiscard]] bool head_check_due();
  Task<> poll_map();
  [[nodiscard]] bool is_here(protocol::ShardId shard) const;  // served, or in a move
  Task<> adopt_named();
  Task<> fail_over_sealed();
  // Returns the shards that this worker may now serve.
  Task<Result<std::vector<ledger::OwnedShard>>> take_and_claim(std::vector<ledger::OwnerChange> changes);
  struct Draining;
  Task<std::vector<ledger::WorkerId>> find_siblings(Draining& state);
  Task<> give_some(std::vector<protocol::ShardId> shards, ledger::WorkerId to, std::shared_ptr<Draining> state);
  Task<Result<void>> hand_over(const std::vector<protocol::ShardId>& shards, ledger::WorkerId to);
  // Checkpoints the groups in which a new owner would have a long replay.
  Task<> shorten_tails(std::vector<protocol::ShardId> shards);
  Task<> save_groups(std::vector<std::size_t> groups, std::shared_ptr<Event> done);
  // Logs a hand-over for each shard that is still served, and returns those shards.
  std::vector<protocol::ShardId> freeze(const std::vector<protocol::ShardId>& shards);
  Task<Result<std::vector<protocol::ShardId>>> freeze_verified(std::vector<protocol::ShardId> shards);
  Task<> settle(std::vector<protocol::ShardId> shards, ledger::Slot end, MonotonicTime cancel_at);
  // Resolves the hand-overs whose outcome the entries show. Returns true if none remains open.
  Task<bool> sort_out(const std::vector<ledger::OwnedShard>& entries);
  void come_back(const ledger::OwnedShard& one);
  // Whether this worker may start to serve at this entry. Check it after the last suspension before begin().
  [[nodiscard]] bool may_begin(const ledger::OwnedShard& one) const;
  void begin(const ledger::OwnedShard& one, ServedShard owned);
  void arrive(const ledger::OwnedShard& one, Arrival arrival);

  // Loads each shard from its checkpoint, or from the genesis.
  Task<Result<Arriving>> load(const std::vector<ledger::OwnedShard>& shards, ledger::BlockedShards* blocked = nullptr);
  Task<Result<Arriving>> load_and_replay(const std::vector<ledger::OwnedShard>& shards, ledger::BlockedShards& blocked);
  Task<Result<void>> note_blocked(ledger::BlockedShards blocked);
  Result<void> replay(Arriving& arriving, protocol::ShardId id, const ledger::ReadPosition& position,
                      ByteView body) const;

  Parts parts_;
  Handlers handlers_;
  MoveOptions options_;
  std::vector<std::vector<std::uint64_t>> genesis_accounts_;  // by shard
  std::array<std::uint64_t, protocol::shard_count> known_{};  // by shard: the last epoch begun here
  std::map<protocol::ShardId, ServedShard> leaving_;
  std::map<std::pair<ledger::WorkerId, std::uint64_t>, std::shared_ptr<Session>> sessions_;  // by giver and move
  std::uint64_t last_move_ = 0;
  std::set<protocol::ShardId> being_given_;  // for the whole duration of give()
  std::set<protocol::ShardId> being_received_;
  std::map<ledger::WorkerId, MonotonicTime> sealed_since_;  // owners in the map whose head is not Active
  std::uint64_t replayed_ = 0;
  Backoff blocked_delays_{std::chrono::seconds(1), std::chrono::minutes(1)};
  MonotonicTime retry_blocked_at_;
  // When this worker last knew that it was not sealed.
  struct Unsealed {
    MonotonicTime at;
    ledger::Slot confirmed = 0;
    std::uint64_t queries = 0;
  };
  Unsealed unsealed_;
  bool draining_ = false;  // this process is exiting
  bool retiring_ = false;
  Event wanted_;
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::worker
