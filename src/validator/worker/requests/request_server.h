// The request path of a worker, from its sockets to the WAL and back:
//
//   on_client_call()  decodes a query and adds it to the next tick. The pacer decides when that runs.
//   run_tick()        verifies and handles the queries, appends their records to the WAL, and queues their responses.
//   release()         runs when the WAL has confirmed records, and sends the responses and effects that waited for them.
//
// Effects from other workers take the same path from the internal port. Queries that read history or list accounts run
// between ticks. This class serves whichever shards are in the shard table, and does not know how they get there.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <memory>

#include "base/log_digest.h"
#include "ledger/anchor/watermark_writer.h"
#include "net/rpc.h"
#include "worker/requests/batches.h"
#include "worker/requests/change_listings.h"
#include "worker/requests/equivocation_checker.h"
#include "worker/requests/history_queue.h"
#include "worker/requests/pacer.h"
#include "worker/requests/peer_budgets.h"
#include "worker/requests/tick.h"
#include "worker/state/contact_keeper.h"
#include "worker/state/report_keeper.h"

namespace zef::worker {

class RequestServer {
 public:
  // All must outlive it.
  struct Parts {
    Executor& executor;
    net::Transport& client_transport;
    net::Transport& internal_transport;
    const protocol::Network& network;
    const ledger::WorkerId& self;
    const crypto::Signer& key;
    protocol::RootCaches& caches;
    ShardTable& shards;
    StageClock& stages;
    ledger::Directory& directory;
    tables::TableReader& tables;
    BookAccess& books;
    LostVotes& lost_votes;
    const FormatWatch& format;
    EpochKeeper& epochs;
    ReportKeeper& reports;
    ContactKeeper& contacts;
    const bool&
        serving;  // false until the worker has started, and while the worker drains: queries and effects are refused
    const bool& stopped;  // the worker is fenced, and must send nothing more
  };
  struct Handlers {
    // Receives each request on the internal port other than effects. Respond with respond_to_peer().
    std::function<void(Caller, PeerRequest)> on_command;
    std::function<void()> on_confirmed;                // the WAL has confirmed a slot
    std::function<bool(const shard::Shard&)> is_full;  // see Tick::Parts
    std::function<bool()> admits_proofs;               // see Batches::Parts
  };
  // WorkerOptions describes these.
  struct Options {
    net::RpcServerOptions server;
    Pacer::Options pacing;
    EffectDelivery::Options delivery;
    HistoryOptions history;
    std::size_t cold_reads_max = 0;
    std::size_t releases_max = 0;
    std::size_t backlog_bytes_max = 0;  // of the WAL
    Duration signing_period{};
    bool key_in_process = false;  // see Tick::Parts
  };
  RequestServer(Parts parts, Handlers handlers, Options options);

  // Each returns the address that it has bound.
  [[nodiscard]] Result<net::Address> listen_for_clients(const net::Address& at) { return clients_.listen(at); }
  [[nodiscard]] Result<net::Address> listen_for_peers(const net::Address& at) { return internals_.listen(at); }
  // Connects the WAL, which exists only after the takeover. Once the WAL or the watermark is destroyed, the server may
  // only be destroyed too.
  void open(protocol::ValidatorIndex validator, ledger::Wal& log, ledger::WatermarkWriter& watermark);

  // Sends whatever waits only for records that are durable and, where the store requires it, anchored. Call after open().
  void release();
  void respond_to_peer(Caller caller, ByteView body) { internals_.respond(caller.connection, caller.request_id, body); }
  void schedule_tick() { pacer_.tick_now(); }
  // Logs records that no message has caused, and schedules a tick for their effects.
  void commit(ServedShard& owned, std::vector<shard::Record> records);
  // Schedules a tick that sends the fee totals that have changed.
  void send_fee_totals();
  [[nodiscard]] EffectDelivery& delivery() { return delivery_; }

  // From now on, no tick is delayed and no query waits for a credit.
  void stop_waiting();
  // Stops reading from balancers, and calls `done` when all their queries have a response.
  void drain(Callback done) { clients_.drain(std::move(done)); }

  [[nodiscard]] const Tick::Metrics& ticks() const;
  [[nodiscard]] const ColdReads::Metrics& cold_reads() const { return cold_.metrics(); }
  [[nodiscard]] std::size_t responses_waiting() const { return releases_.size(); }
  [[nodiscard]] std::size_t connections() const { return clients_.connections(); }  // of balancers

 private:
  EquivocationChecker::Parts equivocation_parts();
  HistoryQueue::Parts history_parts();
  Batches::Parts batch_parts();
  net::RpcServer::Handlers client_handlers();

  void on_client_call(Caller caller, ByteView body);
  void sum_totals(Caller caller, ByteView call);
  Task<> respond_later(Caller caller, Task<protocol::Answer> task);
  void on_peer_call(Caller caller, ByteView body);
  void on_delivery_result(DeliveryResult result);
  void run_tick();
  void leave(Release& item);
  void log_response(const ClientAnswer& answer);
  void respond(Caller caller, ByteView body);
  void respond_when_durable(Caller caller, const protocol::Answer& answer);
  void sign_and_respond(Caller caller, ConfirmedAnswer answer);

  Parts parts_;
  Handlers handlers_;
  Options options_;
  ledger::Wal* log_ = nullptr;
  ledger::WatermarkWriter* watermark_ = nullptr;
  StagedExecutor delivery_executor_{parts_.executor, parts_.stages, Stage::send};
  Pacer pacer_;
  ReleaseQueue releases_;
  EffectDelivery delivery_;
  EquivocationChecker equivocation_{equivocation_parts()};
  BulkBudget bulk_{parts_.executor, options_.history.bulk, options_.cold_reads_max};
  PeerBudgets peer_budgets_{
      {parts_.executor, parts_.tables.store(), parts_.network, parts_.key, parts_.caches.validators, parts_.shards},
      options_.cold_reads_max};
  ChangeListings changes_{{parts_.tables, parts_.shards, bulk_, std::bind_front(&RequestServer::sign_and_respond, this),
                           std::bind_front(&RequestServer::respond_when_durable, this)},
                          options_.history.page_bytes};
  HistoryQueue history_{history_parts(), options_.history};
  ColdReads cold_{parts_.tables, options_.cold_reads_max};
  Listings listings_{parts_.tables, parts_.shards, bulk_, std::bind_front(&RequestServer::respond_when_durable, this),
                     options_.cold_reads_max};
  Batches batches_{batch_parts()};
  CreditWaiters waiters_{parts_.executor, std::bind_front(&RequestServer::respond_when_durable, this)};
  net::RpcServer clients_;
  net::RpcServer internals_;
  std::unique_ptr<Tick> tick_;
  MonotonicTime slow_if_before_;                              // responses to earlier queries are logged as slow
  log::Digest slow_answers_{parts_.executor, "worker", 100};  // lines per minute
  TaskScope scope_;                                           // last: its tasks use everything above
};

}  // namespace zef::worker
