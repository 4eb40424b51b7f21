// Signs what a worker answers: all votes and account states of a turn under one Merkle batch signature.
//
// Whoever holds the validator's key may need time (crypto/signer.h): the answers of a turn then wait in the release
// queue for the signature as well as for the log, and what later turns want signed is gathered meanwhile and signed
// together. So there is never more than one signature under way, and a slow signer costs latency, not throughput. Where
// signatures are dear, they have a period: no more than one is asked for in this time. A key in this process signs each
// turn at its end, unless the turn is *held*: while a WAL write is in flight, later turns share the next slot, and can
// share one signature too. That signature is made while their slot is being written, so it adds no latency.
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
#include "ledger/wal.h"
#include "protocol/messages.h"
#include "protocol/tick_hashes.h"
#include "worker/release.h"
#include "worker/shard_table.h"
#include "worker/stages.h"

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
    // A signature came after its turn: the release queue may have something.
    std::function<void()> on_late;
    Duration period = Duration::zero();
    // Receives the signed root of each batch with a vote, so that certificates need no verification of that vote.
    // nullptr for a key outside the process: a faulty signer must not make this worker accept an invalid certificate.
    crypto::RootCache* own_roots = nullptr;
  };
  // A quiet worker may sign so many batches of free queries at once.
  static constexpr int free_burst = 60;
  // One signature covers all responses that wait for the budget, so only those beyond a batch are refused. A balancer
  // admits fewer, and shares them among its clients.
  static constexpr std::size_t free_waiting_max = crypto::BatchSignature::batch_size_max;

  explicit Signing(const Parts& parts);
  ~Signing() { parts_.executor.cancel(timer_); }
  Signing(const Signing&) = delete;
  Signing& operator=(const Signing&) = delete;

  // What is to be signed for whom, in the turn that runs.
  using What = std::variant<shard::VoteToSign, protocol::AccountState, protocol::Standing, protocol::Testimony>;
  void add(Caller caller, protocol::ShardId shard, What what) { current_.push_back({caller, shard, std::move(what)}); }
  // Puts the answers of the turn into the release queue, signed now or later. `after`: as in ReleaseQueue::push().
  // With `hold`, signing waits for sign_held() or for a turn that is not held.
  void end_tick(ledger::RecordNumber after, bool hold = false);
  // Signs held turns, once the executor's current turn has sent its responses and its WAL write.
  void sign_held();

 private:
  struct Item {
    Caller caller;
    protocol::ShardId shard;
    What what;
  };
  struct Part {  // of a turn, or all of it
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
  Bytes prefix_;                                     // of what a batch signature signs
  protocol::TickHashes leaves_;                      // of what is signed next
  std::vector<Item> current_;                        // of the turn that runs
  std::vector<Item> room_;                           // an empty vector that keeps its memory
  std::vector<Part> gathered_;                       // of turns that have ended
  std::size_t gathered_count_ = 0;                   // of their items
  std::shared_ptr<Batch> batch_;                     // that is being signed
  MonotonicTime next_{};                             // no signature is asked for before
  MonotonicTime free_spent_ = MonotonicTime::min();  // until then, the budget for free queries is spent
  ledger::RecordNumber logged_ = 0;                  // at the end of the last turn
  bool paid_ = false;                                // a gathered turn has made a record
  TimerId timer_ = TimerId::none;
  bool held_ = false;
  bool in_tick_ = false;  // a signature that comes now is not late
  bool failing_ = false;  // told already
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace zef::worker
