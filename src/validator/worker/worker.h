// A worker's life cycle: it takes over and replays the shards of earlier workers of its name, serves, and stops. This
// class connects the parts of the module, which make the decisions (docs/internals/architecture.md). To follow a
// payment, start at worker/requests/request_server.h instead.
//
// Thread rule: one executor. Destruction at any moment is equivalent to a crash, and loses nothing acknowledged.
#pragma once

#include <functional>
#include <memory>

#include "crypto/signer.h"
#include "ledger/checkpoints/garbage.h"
#include "ledger/identity/seat.h"
#include "ledger/identity/store_id.h"
#include "ledger/map/directory.h"
#include "ledger/ownership/footprint.h"
#include "ledger/ownership/takeover.h"
#include "net/rpc.h"
#include "protocol/genesis.h"
#include "worker/health.h"
#include "worker/ownership/moves.h"
#include "worker/ownership/takeover.h"
#include "worker/publication/publication.h"
#include "worker/requests/request_server.h"
#include "worker/state/stages.h"
#include "worker/upkeep/checkpointer.h"
#include "worker/upkeep/cooler.h"
#include "worker/upkeep/scrubber.h"

namespace zef::worker {

struct WorkerOptions {
  std::string name;               // such as "w0"; it takes over from earlier workers of this name
  net::Address client_address;    // balancers connect here
  net::Address internal_address;  // other workers connect here, with mutual TLS
  // The addresses advertised in the store. An empty host or port 0 defaults to that of the listener.
  net::Address client_advertised;
  net::Address internal_advertised;
  ledger::Wal::Options log;
  ledger::WatermarkWriter::Options watermark;
  bool rotates_watermark = false;  // the anchor allows only one write per second and object
  Duration scrub_period = std::chrono::hours(1);
  ledger::Directory::Options directory;
  Pacer::Options pacing;
  EffectDelivery::Options delivery;
  Checkpointer::Options checkpoints;
  TableOptions tables;
  Duration garbage_grace = std::chrono::hours(1);  // retention of unreferenced objects; zero: never delete
  MoveOptions moves;
  Duration drain_time_max = std::chrono::seconds(20);  // for giving all shards away
  double cores = 1;                                    // CPU capacity, for the autoscaler
  std::uint64_t queries_max = 0;                       // capacity per second, if not CPU-bound; 0: unknown
  // The resource usage of this process. Reports contain zeros if `usage` is empty.
  struct Usage {
    Duration cpu{};
    std::uint64_t memory_bytes = 0;
    StoreUsage store;
  };
  std::function<Usage()> usage;
  bool has_external_anchor = false;
  // Tests the store and that anchor, and returns the error or "".
  std::function<Task<std::string>()> store_error;
  std::function<std::string()> known_store_error;  // the last known error, without a request
  std::function<std::string()> refused_object;     // likewise: a read or deletion that the store refuses
  // How long the running worker of this name may take to respond before it is sealed (worker/ownership/succession.h). Zero: seal
  // it without a check.
  Duration predecessor_wait = Duration::zero();
  // This is the validator's only worker, and may run for just minutes (worker/on_demand.h). It takes all shards, and
  // persists the garbage collector's observations in the store.
  bool single = false;
  // Single worker: what the store must still contain, according to this process.
  std::optional<ledger::StoreId> store_id;
  std::optional<ledger::Footprint> predecessor;
  std::function<Task<Result<void>>()> check_anchor;  // of a single worker, before its first write; may be empty
  std::function<void()> on_taken;                    // the map names this worker, which has yet to load its shards
  StageClock::Clocks clocks;                         // for CPU time by stage; optional
  // The minimum interval between signatures, for keys that are expensive to use.
  Duration signing_period = Duration::zero();
  bool newcomer = false;  // the key joins the committee in the next epoch; until then it executes but does not vote
  Duration fee_period = std::chrono::seconds(10);
  std::size_t releases_max = 200'000;  // responses awaiting the WAL or the anchor; further queries get Overloaded
  // Reads all that a balancer admits: a pause would hold orders behind queries that wait for the signing budget.
  net::RpcServerOptions server{.limits = {}, .calls_per_connection_max = Signing::free_waiting_max};
  HistoryOptions history;
  Bookkeeper::Options books;
  Publication::Options publication;
  std::size_t validator_roots = 1U << 16;  // verified batch roots remembered
  std::size_t client_roots = 1U << 14;
  std::size_t busy_keys = 1U << 10;  // clients whose keys have tables, 9 KiB each
};

// A snapshot of a worker's metrics. Counters start at zero with the worker.
struct Metrics {
  bool serving = false;
  std::size_t shards = 0, leaving = 0;
  protocol::Totals totals;  // of the shards that are here
  Tick::Metrics ticks;
  ledger::Wal::Metrics log;
  std::size_t log_backlog_bytes = 0, log_slots_in_flight = 0;
  Duration log_waiting{};
  std::size_t answers_waiting = 0;  // for the WAL
  std::size_t connections = 0;      // of balancers
  std::uint64_t replayed_records = 0;
  std::uint64_t replayed_at_start = 0;  // zero after the predecessor's clean shutdown
  Checkpointer::Metrics checkpoints;
  Duration oldest_checkpoint{};
  Bookkeeper::Metrics books;
  ledger::ReadCounts history_reads;  // of books, for history queries
  ledger::GarbageCollector::Metrics garbage;
  std::uint64_t working_rows = 0, table_bytes = 0;
  ColdReads::Metrics cold_reads;
  tables::TableReader::Metrics table_reads;
  Cooler::Metrics cooling;
  std::uint64_t public_heads = 0;
  bool lost_votes = false;  // the store has lost votes, so the validator no longer votes
};

class Worker {
 public:
  // The worker's environment. All must outlive it.
  struct World {
    Executor& executor;
    Rng& rng;
    store::ObjectStore& store;
    net::Transport& client_transport;
    net::Transport& internal_transport;
  };
  Worker(World world, const protocol::Genesis& genesis, const crypto::Signer& key, WorkerOptions options);
  ~Worker();

  // Listens, takes over its shards, replays them and starts serving. Errors: refused (key not in the committee, or a
  // foreign store), io (port in use), corrupt (all shards blocked, and none by a missing epoch), unavailable (the store), fenced.
  Task<Result<void>> start();
  // The callback runs once, when this worker is fenced and must stop immediately.
  void on_fatal(std::move_only_function<void(Error why)> callback) { fatal_ = std::move(callback); }
  // Moves all shards to other workers, if any. Then refuses new queries, completes those in flight, and flushes and
  // seals the WAL.
  Task<Result<void>> drain();
  // The drain of a single worker, whose caller has stopped its clients: delivers fee totals and effects, and ends the
  // WAL. The caller then destroys the worker and seals its log, which has at least slots_confirmed() slots.
  Task<Result<void>> rest();
  // After rest(), and optional: saves all groups, and publishes what the catalogs lack, for at most
  // `publication_time_max`. It may be cancelled.
  Task<Result<void>> save_and_publish(Duration publication_time_max);
  // Call before cancelling save_and_publish(). Lets the saves that the shard map may name look for their objects.
  Task<> finish_verifying(Duration time_max) { return checkpointer_->finish_verifying(time_max); }
  // Errors: corrupt (a loss is not repaired), unavailable (a save could not look for its objects).
  [[nodiscard]] Result<void> check_writes_kept() const;
  [[nodiscard]] ledger::Slot slots_confirmed() const { return log_ ? log_->slots_confirmed() : 0; }
  [[nodiscard]] ledger::Footprint footprint() const { return {self_.id, slots_confirmed(), taken_at_}; }
  // Whether a single worker is collecting garbage, scrubbing or publishing after its start.
  [[nodiscard]] bool maintaining() const { return maintaining_ || (scrubber_ && scrubber_->resuming()); }
  // Whether its memory may hold the only copy of objects that the store has lost.
  [[nodiscard]] bool is_repairing() const { return scrubber_ && scrubber_->is_repairing(); }
  // To be called while a single worker is idle. Whether it is still cooling accounts, which shortens the next wake.
  [[nodiscard]] bool delays_rest() { return cooler_->delays_rest(ticks().queries); }

  // The known faults. Makes no request.
  [[nodiscard]] std::vector<WorkerFault> faults() const;
  [[nodiscard]] std::string publication_failure() const;
  [[nodiscard]] const ledger::BlockedShards& blocked() const { return shards_.blocked(); }
  // The faults after a test write and signature, each skipped if one succeeded within `fresh_for`. Takes at most 4 s.
  Task<WorkerHealth> check_health(Duration fresh_for);
  // Verifies and repairs all of its stored state in the background, if it serves. Its next publication also restores
  // the books that the public bucket has lost.
  void scrub_soon() {
    if (!serving_) return;
    scrubber_->scrub_all_soon();
    publication_->check_books();
  }

  // Moves shards to another worker; see Moves::give().
  Task<Result<void>> give(std::vector<protocol::ShardId> shards, ledger::WorkerId to) {
    return moves_->give(std::move(shards), to);
  }

  [[nodiscard]] net::Address client_address() const { return client_address_; }
  [[nodiscard]] net::Address internal_address() const { return internal_address_; }
  [[nodiscard]] protocol::Totals totals() const { return shards_.totals(); }
  // What this worker has executed since it started, and this validator's share of the fees.
  using Done = ExecutionTotals;
  [[nodiscard]] Done done() const { return shards_.done(); }
  [[nodiscard]] std::size_t shard_count() const { return shards_.size(); }
  [[nodiscard]] bool serves(protocol::ShardId shard) const { return shards_.find(shard) != nullptr; }
  // Whether a hand-over is unresolved, so that its shards may return.
  [[nodiscard]] bool moving() const { return moves_ && moves_->leaving_count() > 0; }
  [[nodiscard]] ledger::WorkerId id() const { return self_.id; }
  [[nodiscard]] LoadReport report();
  [[nodiscard]] Metrics metrics() const;
  [[nodiscard]] const Tick::Metrics& ticks() const { return requests_.ticks(); }
  [[nodiscard]] const StageClock& stages() const { return stages_; }
  [[nodiscard]] StageClock& stages() { return stages_; }
  [[nodiscard]] std::uint64_t replayed_records() const { return moves_ ? moves_->replayed() : 0; }
  [[nodiscard]] std::uint64_t kms_signatures() const { return health_.billed(); }

 private:
  // worker_commands.cpp
  void on_command(Caller caller, PeerRequest request);
  template <class T>
  Task<> answer_when_done(Caller caller, Task<T> task);
  Task<HealerSignature> sign_for_healer(HealerStatement statement);
  Task<CommandAnswer> adopt_epoch(protocol::Approval approval);
  Task<> give_asked(std::vector<protocol::ShardId> ids, ledger::WorkerId to);

  // worker.cpp
  HealthWatch::Parts health_parts();
  RequestServer make_request_server();
  Takeover make_takeover();
  void open_log(protocol::ValidatorIndex index);
  void make_moves();
  void make_publication_and_scrubber();
  void start_background_work(protocol::ValidatorIndex index);
  void broadcast_lost_votes();
  Task<> ask_to_check_health(net::Address worker);
  Task<Result<void>> release_last_output();
  Task<> save_for_successor();
  Task<> collect_garbage();
  Task<> run_maintenance();
  Task<Result<void>> save_long_lineage(const std::vector<ledger::OwnedShard>& owned);
  void schedule_fee_totals();
  void check_ownership();
  void stop_at_once(Error why);
  std::function<void(Error)> stopper() {
    return [this](Error why) { stop_at_once(std::move(why)); };
  }

  World world_;
  const protocol::Genesis& genesis_;
  const crypto::Signer& key_;
  WorkerOptions options_;
  protocol::Network network_;
  protocol::RootCaches caches_;
  ledger::WorkerIdentity self_;
  StageClock stages_{options_.clocks};
  StagedExecutor log_executor_{world_.executor, stages_, Stage::log};
  ShardTable shards_;
  ledger::Directory directory_;
  Bookkeeper books_;
  LostVotes lost_votes_;
  FormatWatch format_{world_.executor, world_.store};
  HealthWatch health_;  // signatures go through it
  EpochKeeper epochs_;
  ReportKeeper report_keeper_{{world_.executor, world_.store, network_, health_, epochs_, lost_votes_}};
  ContactKeeper contact_keeper_{{world_.executor, world_.store, network_, epochs_}};
  tables::TableReader tables_{world_.executor, world_.store, options_.tables.cache_bytes,
                              [this](const tables::TableId& table) {
                                if (scrubber_) scrubber_->suspect(table);
                              }};
  RequestServer requests_;
  net::Address client_address_;
  net::Address internal_address_;
  std::unique_ptr<ledger::Wal> log_;
  std::unique_ptr<Anchoring> anchoring_;
  std::unique_ptr<Checkpointer> checkpointer_;
  std::unique_ptr<Cooler> cooler_;
  std::unique_ptr<ledger::GarbageCollector> garbage_;
  std::move_only_function<void(Error)> fatal_;
  std::unique_ptr<Moves> moves_;
  std::unique_ptr<Publication> publication_;
  std::unique_ptr<Scrubber> scrubber_;
  std::uint64_t reports_ = 0;
  std::uint64_t replayed_at_start_ = 0;
  TimerId fee_timer_ = TimerId::none;
  MonotonicTime leader_asked_ = world_.executor.now();
  bool maintaining_ = false;
  std::map<protocol::ShardId, std::uint64_t> taken_at_;  // shard epochs of the takeover
  bool serving_ = false;
  bool stopped_ = false;  // fenced: sends nothing more
  TaskScope scope_;
};

}  // namespace zef::worker
