// Sends effects to the other workers of this validator. Each has its own queue and pipelined connection, so an
// unavailable worker delays no other. The outboxes hold all state: failures are reported, and EffectDelivery retries.
//
// Thread rule: one executor.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "ledger/map/directory.h"
#include "ledger/peer_messages.h"
#include "net/rpc.h"
#include "worker/state/release.h"

namespace zef::worker {

class Peers {
 public:
  struct Options {
    std::size_t messages_in_flight_max = 4;  // to one worker
    Duration answer_time_max = std::chrono::seconds(10);
    std::size_t batches_wanted = 128;  // a message of this size is sent without lingering
  };
  struct Handlers {
    // Encodes the EffectBatch just before it is sent. Empty if nothing is left to send.
    std::function<Bytes(const EffectsOut& effects)> build;
    std::function<protocol::Epoch()> learned;       // DeliverEffects::learned, for all batches that were built
    std::function<void(DeliveryResult)> on_result;  // durable at the destination
    // The batch was not delivered, and should be retried after a delay.
    std::function<void(protocol::ShardId source, protocol::ShardId destination)> on_failed;
  };

  // `transport` authenticates both sides (mutual TLS). All must outlive this.
  Peers(Executor& executor, net::Transport& transport, ledger::Directory& directory, Handlers handlers,
        Options options);
  ~Peers();

  // Queues effects for the current owner of their destination. They wait at most `linger` to share a message; with
  // zero, until the end of the iteration.
  void send(const EffectsOut& effects, Duration linger);
  // Drops the connections to workers that the map no longer lists. Do not call it from a handler.
  void forget_gone();

 private:
  struct Peer {
    std::unique_ptr<net::RpcClient> client;
    std::deque<EffectsOut> queue;
    Bytes front;  // the queue's first batch, if it was built and did not fit the last message
    std::size_t in_flight = 0;
    bool due = false;     // the queue no longer lingers
    bool silent = false;  // the last message failed, and that was logged
  };
  void flush_due();
  void flush(const std::string& address, Peer& peer);
  void finish(const std::string& address, std::vector<std::pair<protocol::ShardId, protocol::ShardId>> sent,
              Result<Bytes> answer);

  Executor& executor_;
  net::Transport& transport_;
  ledger::Directory& directory_;
  Handlers handlers_;
  Options options_;
  std::map<std::string, Peer> peers_;  // by internal address
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  bool flush_scheduled_ = false;
  TimerId linger_timer_ = TimerId::none;  // makes all queues due
};

}  // namespace zef::worker
