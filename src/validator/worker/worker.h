// A worker process' life: begin (take over what earlier workers of its name own, replay), serve, and stop. Shards come
// and go while it serves (worker/moves). It wires the tick, the log, the release queue, the connections to other
// workers and the served history together; decisions are made below it.
//
// Thread rule: one executor. Destroying a worker at any moment is what a crash is: nothing acknowledged is lost.
#pragma once

#include <functional>
#include <memory>

#include "crypto/signer.h"
#include "ledger/directory.h"
#include "ledger/garbage.h"
#include "ledger/takeover.h"
#include "net/rpc.h"
#include "protocol/genesis.h"
#include "worker/checkpointer.h"
#include "worker/converter.h"
#include "worker/delivery.h"
#include "worker/history_desk.h"
#include "worker/moves.h"
#include "worker/publication.h"
#include "worker/stages.h"
#include "worker/tick.h"

namespace zef::worker {

struct WorkerOptions {
  std::string name;               // "w0": whose predecessors' shards it takes over at its start
  net::Address client_address;    // balancers connect here
  net::Address internal_address;  // other workers connect here, with mutual TLS
  // What the store tells others in the place of these two; an empty host, or port 0: what it listens at.
  net::Address client_advertised;
  net::Address internal_advertised;
  ledger::WorkerLog::Options log;
  ledger::Directory::Options directory;
  Delivery::Options delivery;
  Checkpointer::Options checkpoints;
  Duration garbage_grace = std::chrono::hours(1);  // kept so long after nobody needs it; zero: for ever
  MoveOptions moves;
  Duration drain_time_max = std::chrono::seconds(30);  // for giving all shards away
  double cores = 1;                                    // CPU that this process may use: what a controller reckons with
  std::uint64_t queries_max = 0;  // a second, if not the processor is what limits them; 0: not known
  // What this process has used, for reports; without it they say zero.
  struct Usage {
    Duration cpu{};
    std::uint64_t memory_bytes = 0;
    StoreUsage store;
  };
  std::function<Usage()> usage;
  // What is wrong with the store at this moment, "" if nothing; for operators who ask.
  std::function<Task<std::string>()> store_trouble;
  StageClock::Clocks clocks;  // to count where processor time goes; none: it is not counted
  // Where a signature costs more than that of a key in this process: no more than one is asked for in this time.
  Duration signing_period = Duration::zero();
  bool newcomer = false;  // its key is to have a seat in the next epoch: until then it executes, and does not vote
  Duration fee_period = std::chrono::seconds(10);
  std::size_t releases_max = 200'000;  // answers waiting for the log: beyond, clients are told Overloaded
  HistoryOptions history;
  Bookkeeper::Options books;
  Publication::Options publication;
  Converter::Options conversion;
  std::size_t segment_cache_bytes = 64U << 20;
  std::size_t validator_roots = 1U << 16;  // verified batch roots remembered
  std::size_t client_roots = 1U << 14;
  std::size_t busy_keys = 1U << 10;  // clients whose keys have tables, 9 KiB each
};

// What monitoring wants to know of a worker at one moment. Counters begin with the process.
struct Figures {
  bool serving = false;
  std::size_t shards = 0, leaving = 0;
  protocol::Totals totals;  // of the shards that are here
  Tick::Metrics turns;
  ledger::WorkerLog::Metrics log;
  std::size_t log_backlog_bytes = 0, log_slots_in_flight = 0;
  Duration log_waiting{};
  std::size_t answers_waiting = 0;  // for the log
  std::size_t connections = 0;      // of balancers
  std::uint64_t replayed_records = 0;
  std::uint64_t replayed_at_start = 0;  // a worker that ended in order leaves nothing to the next of its name
  Checkpointer::Metrics checkpoints;
  Duration oldest_checkpoint{};
  Bookkeeper::Metrics books;
  ledger::ReadCounts past_reads;  // of books, for questions about the past
  ledger::GarbageCollector::Metrics garbage;
  std::uint64_t public_heads = 0;
  bool lost_votes = false;  // its store once had forgotten votes: it votes no more
};

class Worker {
 public:
  // What a worker needs from the world; all must outlive it.
  struct World {
    Executor& executor;
    Rng& rng;
    store::ObjectStore& store;
    net::Transport& client_transport;
    net::Transport& internal_transport;
  };
  Worker(World world, const protocol::Genesis& genesis, const crypto::Signer& key, WorkerOptions options);
  ~Worker();

  // Listens, takes its shards over, replays, and serves once this has returned. Errors: refused (the key is not of the
  // committee, a foreign store), io (a busy port), corrupt (a damaged log), unavailable (the store), fenced.
  Task<Result<void>> start();
  // Called once when this process must stop at once: another one has taken its log over.
  void on_fatal(std::move_only_function<void(Error why)> callback);
  // Gives all shards to the other workers, if there are any; then takes no new requests, answers those under way, waits
  // until all is durable and seals its log.
  Task<Result<void>> drain();
  // Gives shards to another worker (docs/map.md, "Planned moves"). Returns when the map has told what became of it:
  // given, or cancelled. Errors: refused, unavailable, fenced.
  Task<Result<void>> give(std::vector<protocol::ShardId> shards, ledger::WorkerId to);

  [[nodiscard]] net::Address client_address() const;
  [[nodiscard]] net::Address internal_address() const;
  [[nodiscard]] protocol::Totals totals() const;
  // What this worker has executed since it started, and this validator's share of the fees.
  struct Done {
    std::uint64_t operations = 0;
    protocol::Balance fees = 0;
  };
  [[nodiscard]] Done done() const;
  [[nodiscard]] std::size_t shard_count() const;
  [[nodiscard]] bool serves(protocol::ShardId shard) const;
  [[nodiscard]] bool moving() const;  // shards that were handed over may come back
  [[nodiscard]] ledger::WorkerId id() const;
  [[nodiscard]] Report report();
  [[nodiscard]] Figures figures() const;
  [[nodiscard]] const StageClock& stages() const;
  [[nodiscard]] std::uint64_t replayed_records() const;
  [[nodiscard]] Checkpointer::Metrics checkpoint_metrics() const;
  [[nodiscard]] ledger::GarbageCollector::Metrics garbage_metrics() const;
  [[nodiscard]] Bookkeeper::Metrics book_metrics() const;
  [[nodiscard]] std::uint64_t public_heads() const;
  [[nodiscard]] std::uint64_t converted_shards() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace zef::worker
