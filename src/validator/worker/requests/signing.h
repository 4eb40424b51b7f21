// Signs a worker's responses. One Merkle batch signature covers all votes and account states of a tick.
//
// Signing may be asynchronous (crypto/signer.h). Responses then wait in the release queue for both the signature and
// the WAL, while later ticks accumulate into the next batch. At most one signature is in flight, so a slow signer costs
// latency but not throughput. `period` limits the rate of expensive signatures.
//
// Any response of a batch reveals the signature of all its votes, so none leaves before the records of the batch's last
// tick are durable.
//
// An in-process key signs at the end of each tick, unless the tick is *held*: while a WAL write is in flight, later
// ticks share the next slot and one signature. It is made while that slot is being written, so it adds no latency.
//
// A KMS bills each signature, and queries are free. So batches without a new record have a budget of their own
// (ledger::SigningPace). Beyond it they wait for the next vote, or for the budget; votes never wait for it.
//
// Thread rule: one thread.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/executor.h"
#include "crypto/root_cache.h"
#include "crypto/signer.h"
#include "protocol/messages.h"
#include "protocol/tick_hashes.h"
#include "worker/state/release.h"
#include "worker/state/shard_table.h"
#include "worker/state/stages.h"

namespace zef::worker {

class Signing {
 public:
  // All must outlive it.
  struct Parts {
    Executor& executor;
    const protocol::Network& network;
    protocol::ValidatorIndex validator;
    const crypto::Signer& key;
    ShardTable& shards;
    ReleaseQueue& releases;
    StageClock& stages;
    // Called when a signature arrives after its tick, so that the worker checks the release queue.
    std::function<void()> on_late;
    Duration period = Duration::zero();
    // Receives the signed root of each batch with a vote, so that certificates need no verification of that vote.
    // nullptr for a key outside the process: a faulty signer must not make this worker accept an invalid certificate.
    crypto::RootCache* own_roots = nullptr;
  };
  // The burst size of the budget for free queries, in batches.
  static constexpr int free_burst = 60;
  // One signature covers all responses that wait for the budget, so only those beyond a batch are refused. A balancer
  // admits fewer, and shares them among its clients.
  static constexpr std::size_t free_waiting_max = crypto::BatchSignature::batch_size_max;

  explicit Signing(const Parts& parts);
  ~Signing() { parts_.executor.cancel(timer_); }
  Signing(const Signing&) = delete;
  Signing& operator=(const Signing&) = delete;

  // A response of the current tick that needs a signature.
  using What = std::variant<shard::VoteToSign, protocol::AccountState, protocol::Standing, protocol::Testimony,
                            protocol::RoundVote, shard::StandingToSign, protocol::ChangesPage>;
  // `shard` matters only for a vote, whose signature the shard keeps.
  void add(Caller caller, protocol::ShardId shard, What what) { current_.push_back({caller, shard, std::move(what)}); }
  // Puts the tick's responses into the release queue, signed now or later. `after`: as in ReleaseQueue::push(). With
  // `hold`, signing waits for sign_held() or for a tick that is not held.
  void end_tick(ledger::RecordNumber after, bool hold = false);
  // Signs held ticks, after the current iteration has sent its responses and its WAL write.
  void sign_held();

 private:
  struct Item {
    Caller caller;
    protocol::ShardId shard;
    What what;
  };
  struct Part {  // the items of one tick, up to the batch size
    std::vector<Item> items;
    ReleaseQueue::Reservation reservation;
  };
  struct Batch;
  void sign_gathered();
  void shed_free_queries();
  void sign_next();
  void finish(Batch& batch, const Result<crypto::Signature>& signature);
  [[nodiscard]] ClientAnswer answer(Item& item, crypto::BatchSignature signature);

  Parts parts_;
  Bytes prefix_;                                     // of the signed message
  protocol::TickHashes leaves_;                      // of the next batch
  std::vector<Item> current_;                        // of the current tick
  std::vector<Item> spare_;                          // empty; reused for its capacity
  std::vector<Part> gathered_;                       // of finished ticks
  std::size_t gathered_count_ = 0;                   // of their items
  std::shared_ptr<Batch> batch_;                     // in flight
  MonotonicTime next_{};                             // earliest time of the next signature
  MonotonicTime free_spent_ = MonotonicTime::min();  // until then, the budget for free queries is spent
  ledger::RecordNumber logged_ = 0;                  // at the end of the last tick
  bool paid_ = false;                                // a gathered tick has appended a record
  TimerId timer_ = TimerId::none;
  bool held_ = false;
  bool in_tick_ = false;  // a signature that comes now is not late
  bool failing_ = false;  // the failure was logged
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace zef::worker
