// Delivers effects from the outboxes of this worker's shards, until the destination has durably applied them:
//
//   touch(source)    marks a shard whose outboxes may have effects to send.
//   queue()          puts one batch per idle destination into the release queue. A local batch goes straight to
//                    take_own(): its record follows its cause in the same WAL, so it is never durable alone.
//   leave(batch)     sends a batch whose records are durable (worker/requests/peers.h), or passes it to take_own() if the
//                    destination has become local.
//   settle(result)   drops an applied batch from the outbox and touches the source. A failed batch is rebuilt later.
//
// The outboxes hold all state: until it is sent, a batch is only an index range. A shard that moves therefore takes its
// pending effects along, and failures are retried indefinitely. A destination that must read cold rows responds
// Fetching, applies the batch when they arrive, and acknowledges the retry.
//
// Thread rule: one executor.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "worker/requests/peers.h"
#include "worker/state/release.h"
#include "worker/state/shard_table.h"

namespace zef::worker {

class EffectDelivery {
 public:
  struct Options {
    Peers::Options peers;
    Duration retry_delay = std::chrono::milliseconds(200);
  };
  // All must outlive it.
  struct Parts {
    Executor& executor;
    net::Transport& transport;  // authenticates both sides (mutual TLS)
    ledger::Directory& directory;
    const protocol::Network& network;
    ShardTable& shards;
    ReleaseQueue& releases;
  };
  struct Handlers {
    std::function<void()> on_work;                  // requests a tick, because has_work() is true
    std::function<void(DeliveryResult)> on_result;  // from another worker; pass it to settle() in the next tick
  };
  EffectDelivery(Parts parts, Handlers handlers, Options options);
  ~EffectDelivery() { *alive_ = false; }

  void touch(protocol::ShardId source) { touched_.insert(source); }
  // Drops the delivery state of a shard that has left this worker.
  void forget(protocol::ShardId source);

  // Whether a tick has batches to queue or apply. A large backlog of local effects takes several ticks.
  [[nodiscard]] bool has_work() const { return !touched_.empty() || !own_.empty(); }
  // Call at the end of a tick. `after`: as in ReleaseQueue::push().
  void queue(ledger::RecordNumber after);
  // Returns the local batches for one tick. Call after queue().
  [[nodiscard]] std::vector<shard::VerifiedEffects> take_own();
  // A batch for another worker waits for at most `linger` to share a message, unless more effects wait behind it.
  void leave(const EffectsOut& batch, Duration linger = Duration::zero());
  // Whether a batch can only be sent once this result is settled.
  [[nodiscard]] bool holds_up_effects(const DeliveryResult& result) const;
  // Returns the acknowledgement's WAL records; none if the batch failed or its source has left.
  [[nodiscard]] std::vector<shard::Record> settle(const DeliveryResult& result);

  // Drops the connections to workers that the shard map no longer lists.
  void forget_gone_workers() { peers_.forget_gone(); }

 private:
  [[nodiscard]] std::optional<shard::EffectBatch> build(const EffectsOut& batch) const;
  [[nodiscard]] bool has_effects_from(protocol::ShardId source, protocol::ShardId destination,
                                      std::uint64_t index) const;
  void retry_later(protocol::ShardId source, protocol::ShardId destination);

  Parts parts_;
  Handlers handlers_;
  Duration retry_delay_;
  shard::ShardSet touched_;
  std::vector<shard::ShardSet> in_flight_;  // by source: destinations with a batch in flight or awaiting a retry
  std::deque<EffectsOut> own_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  protocol::Epoch learned_ = protocol::first_epoch;  // the newest of any shard whose effects have left this worker
  Peers peers_;
};

}  // namespace zef::worker
