// The tick: processes a batch of messages in one iteration of the event loop.
//
//   add(...) for each message  ->  run():  1. look up what needs no signature check
//                                          2. verify all signatures together
//                                          3. hand each message to its shard, in the order of arrival; log the records
//                                          4. have all new votes and account states signed (worker/requests/signing.h)
//                                          5. apply the effects between this worker's own shards
//                                          6. put everything that leaves into the release queue (output commit)
//
// A message that needs a cold row which is not cached leaves the tick, and joins a later one with that row.
//
// Thread rule: one thread. The tick reads no socket or store, and the caller supplies the monotonic time. Only signing has a
// timer.
#pragma once

#include <set>
#include <vector>

#include "crypto/signer.h"
#include "ledger/wal/wal.h"
#include "protocol/messages.h"
#include "protocol/verification.h"
#include "worker/requests/cold_reads.h"
#include "worker/requests/credit_waiters.h"
#include "worker/requests/delivery.h"
#include "worker/requests/listings.h"
#include "worker/requests/signing.h"
#include "worker/state/epoch_keeper.h"
#include "worker/state/format_watch.h"
#include "worker/state/lost_votes.h"
#include "worker/state/release.h"
#include "worker/state/shard_table.h"
#include "worker/state/stages.h"

namespace zef::worker {

class Tick {
 public:
  // All must outlive the tick.
  struct Parts {
    Executor& executor;
    const protocol::Network& network;
    protocol::ValidatorIndex validator;
    const crypto::Signer& key;
    protocol::RootCaches& caches;
    ShardTable& shards;
    ledger::Wal& log;
    ReleaseQueue& releases;
    EffectDelivery& delivery;
    StageClock& stages;
    LostVotes& lost_votes;
    const FormatWatch& format;
    EpochKeeper& epochs;
    ColdReads& cold;
    Listings& listings;
    CreditWaiters& waiters;
    std::function<bool(const shard::Shard&)> is_full;  // no order may add a working row to this shard
    std::function<void()> on_rows_read;                // a message has its cold rows, and needs a tick
    // Receives valid proofs of requests that are no longer in memory, to check them for equivocation (C5).
    std::function<void(std::shared_ptr<const protocol::Proof>)> on_forgotten;
    std::function<void(Caller, protocol::QueryReport, std::uint64_t shard_epoch)> on_report;        // responds later
    std::function<void(Caller, protocol::QueryContacts, std::uint64_t shard_epoch)> on_contacts{};  // likewise
    std::function<void()> on_signed_late;  // Signing::Parts::on_late
    Duration signing_period;               // zero: each tick is signed at its end
    bool key_in_process = false;           // its signatures are immediate and need no verification; see sign_held()
  };
  explicit Tick(Parts parts);

  // These queue messages for the next run().
  // `follows`: a proof may continue the previous query's, so it is not refused for the account's present state.
  void add(Caller caller, protocol::Query query, bool follows = false) {
    messages_.emplace_back(FromClient{caller, std::move(query), {}, follows});
  }
  void add(Caller caller, DeliverEffects effects) { messages_.emplace_back(FromPeer{caller, std::move(effects)}); }
  void add(Caller caller, ConfirmedAnswer what) { messages_.emplace_back(FromHistory{caller, std::move(what)}); }
  // Another worker's response to a batch of effects.
  void add_result(DeliveryResult result) { messages_.emplace_back(std::move(result)); }
  void add_fee_totals() { messages_.emplace_back(FeeTime{}); }
  // Evidence of equivocation (C5): the history has a different request than the proof at this sequence number.
  void add_evidence(std::shared_ptr<const protocol::Proof> proof, protocol::SequenceNumber at) {
    messages_.emplace_back(Evidence{std::move(proof), at});
  }

  [[nodiscard]] bool empty() const { return messages_.empty() && !parts_.delivery.has_work(); }
  // `now` times the rounds of instances (L5). A backlog of local effects may remain, so check empty() afterwards.
  void run(MonotonicTime now);
  // Responds with the totals of the shards owned now. Call between runs.
  void answer_totals(Caller caller);
  // Logs records that no message has caused. Call between runs.
  void commit(ServedShard& owned, std::vector<shard::Record> records);
  // With a key in this process: to be called whenever the WAL confirms a slot.
  void sign_held() { signing_.sign_held(); }

  // Whether a message since the last call was for a shard that is not here, which suggests a stale shard map.
  [[nodiscard]] bool take_stale_route() { return std::exchange(stale_route_, false); }

  struct Metrics {
    std::uint64_t ticks = 0, queries = 0, votes = 0, executions = 0, refusals = 0, effects_applied = 0, rejected = 0;
    std::uint64_t client_queries = 0;       // without probes
    std::uint64_t signatures_verified = 0;  // in batches; cached roots do not count
    std::uint64_t peer_messages = 0;        // with effects, received
  };
  [[nodiscard]] const Metrics& metrics() const { return metrics_; }

 private:
  struct FromClient {
    Caller caller;
    protocol::Query query;
    std::unique_ptr<ColdRows> cold{};
    bool follows = false;
  };
  struct FromPeer {
    Caller caller;
    DeliverEffects effects;
  };
  struct FeeTime {};
  struct Evidence {
    std::shared_ptr<const protocol::Proof> proof;
    protocol::SequenceNumber at;
    std::unique_ptr<ColdRows> cold{};
  };
  struct Effects {
    shard::VerifiedEffects batch;
    bool own = false;  // its source is in this worker, and waits for the result
    std::unique_ptr<ColdRows> cold{};
  };
  struct FromHistory {
    Caller caller;
    ConfirmedAnswer confirmed;
  };
  using Message = std::variant<FromClient, FromPeer, DeliveryResult, FeeTime, Evidence, FromHistory, Effects>;

  // A result that needs no verification.
  using Early = std::variant<protocol::Refusal, protocol::Vote, shard::VoteToSign, protocol::AccountState>;
  struct Prepared {
    protocol::ShardId shard;           // that a client's message is about
    std::optional<std::size_t> index;  // of the order, proof or message to an instance to verify
    std::unique_ptr<Early> early;
    bool waits = false;                                              // the message has left this tick
    std::optional<std::pair<shard::RowKind, protocol::Uid>> cold{};  // its row, if that is in the tables
    std::vector<std::vector<std::size_t>> batches;  // for each effect batch, the indexes of its proofs in batch_

    [[nodiscard]] std::size_t batch_index() const {
      ZEF_CHECK(index);  // a signed message reaches its shard only through the verification batch
      return *index;
    }
    void settle(Early result) { early = std::make_unique<Early>(std::move(result)); }
  };

  // A shard that was found earlier in this tick.
  [[nodiscard]] ServedShard& served(protocol::ShardId id);
  // Moves whatever needs verification into batch_.
  Prepared prepare(Message& message);
  [[nodiscard]] bool decided_here(const protocol::RequestOrder& order) const;
  Prepared prepare_query(FromClient& message);
  void prepare_with_row(Prepared& prepared, FromClient& message, const ServedShard& owned);
  void handle_client(FromClient& message, Prepared& prepared);
  void end_earlier_epochs(ServedShard& owned);
  void list_accounts(Caller caller, SweepListing query);

  // tick_rows.cpp
  // Pins the query's cold row, if it exists. Returns a refusal, or sets Prepared::waits, if it cannot.
  [[nodiscard]] std::optional<protocol::Refusal> pin_needed_row(FromClient& message, shard::RowId id,
                                                                Prepared& prepared, ServedShard& owned);
  [[nodiscard]] bool pin_row(ServedShard& owned, const shard::Row& row);
  // Makes the pinned row, if any, a working one, and logs it so that a replay needs no table (T3).
  void log_pinned_row(ServedShard& owned);
  // Makes the targets working rows. Returns false if some have not been read.
  [[nodiscard]] bool fetch_targets(Effects& effects, ServedShard& owned);
  void wait_for_rows(std::optional<net::FlowId> client, ColdRows& rows, Message message);
  void record_equivocation(Evidence& evidence);

  void prepare_order(Prepared& prepared, protocol::RequestOrder& order, const ServedShard& owned);
  void prepare_round_message(Prepared& prepared, const protocol::RoundOrder& order, auto& message,
                             const ServedShard& owned);
  void prepare_proof(Prepared& prepared, protocol::Proof& proof, bool follows, const ServedShard& owned);
  void prepare_instance_message(Prepared& prepared, protocol::InstanceMessage message, const ServedShard& owned);
  void handle(Message& message, Prepared& prepared);
  void deliver();
  void handle_query(FromClient& message, Prepared& prepared);
  void handle_proof(const FromClient& message, const Prepared& prepared);
  void handle_release(Caller caller, const Prepared& prepared);
  void show_standings(Caller caller, protocol::ShardId id,
                      const protocol::RuleResult<protocol::VerifiedStandings>& standings);
  void testify(Caller caller, protocol::ShardId id, const protocol::AskTestimony& query);
  // `count`: the account's requests or credits now.
  void read_history(HistoryRead read, std::uint64_t count);
  void finish_client(Caller caller, protocol::ShardId id, shard::ShardOutput outcome);
  [[nodiscard]] DeliveryResult apply_batch(const shard::EffectBatch& effects, protocol::Epoch learned,
                                           std::span<const std::size_t> indexes);
  [[nodiscard]] DeliveryResult not_mine(protocol::ShardId source, protocol::ShardId destination);
  // Returns nullopt for local effects that wait for cold rows.
  [[nodiscard]] std::optional<DeliveryResult> apply_effects(Effects effects);
  void resume_effects(Effects effects);
  void apply_result(const DeliveryResult& result);
  // Whether this validator's key is in the committee of that epoch.
  [[nodiscard]] bool has_seat(protocol::Epoch epoch) const;
  // Refuses orders and standings for an epoch in which this validator has no seat.
  [[nodiscard]] std::optional<protocol::Refusal> seat_problem(const protocol::Query& query,
                                                              const shard::Shard& shard) const;
  // Reports a vote by this validator that is in the certificate but not in the store.
  void detect_lost_vote(const protocol::VerifiedProof& proof, const ServedShard& owned);
  [[nodiscard]] bool has_signed(const decltype(protocol::Certificate::votes)& votes) const;
  // `executed_from`: the first newly executed request, if the records are of an execution.
  void log_records(protocol::ShardId id, ServedShard& owned, std::vector<shard::Record> records,
                   protocol::SequenceNumber executed_from = {});
  void answer(Caller caller, const protocol::Answer& answer, bool made_record = true);

  Parts parts_;
  protocol::VerificationBatch batch_;  // of this tick
  Signing signing_;
  std::vector<Message> messages_;
  // Buffers of the current tick, reused for their capacity.
  std::vector<Message> current_;
  std::vector<Prepared> prepared_;
  Bytes record_;       // encoding buffer
  MonotonicTime now_;  // of this tick
  WallTime wall_now_;
  std::vector<ledger::LogRecord> late_causes_;  // for a mutant
  // The sources and destinations of effects that wait for cold rows.
  std::set<std::pair<protocol::ShardId, protocol::ShardId>> fetching_;
  std::size_t fetching_effects_ = 0;
  bool stale_route_ = false;
  bool running_ = false;  // within run()
  Metrics metrics_;
};

}  // namespace zef::worker
