// Compares proofs of old requests, which shards have forgotten, with what was executed: two certified requests for one
// number are evidence against validators (C5). Whoever sent the proof has his answer already, and nobody waits for
// this: so few wait here, and beyond them a proof is not compared.
//
// Thread rule: one executor.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "worker/bookkeeper.h"
#include "worker/history_reader.h"

namespace zef::worker {

class Comparer {
 public:
  static constexpr std::size_t proofs_max = 64;  // that wait

  struct Parts {
    Executor& executor;
    ledger::SegmentCache& segments;
    Bookkeeper& books;
    const protocol::Network& network;
    ShardTable& shards;
    // Another request was executed at this number than the one that the proof vouches for.
    std::function<void(std::shared_ptr<const protocol::Proof>, protocol::SequenceNumber)> on_conflict;
  };
  explicit Comparer(Parts parts) : parts_(std::move(parts)), work_(parts_.executor, bytes_per_iteration) {}

  // All records that this worker has made so far are below `end`. The account's row is working or lent.
  void compare(std::shared_ptr<const protocol::Proof> proof, ledger::RecordNumber end);

 private:
  static constexpr std::size_t bytes_per_iteration = 16U << 10;
  struct Waiting {
    std::shared_ptr<const protocol::Proof> proof;
    ledger::RecordNumber end = 0;
    std::uint64_t executed = 0;  // by the account, which may cool meanwhile
  };
  Task<> run();
  Task<> look(Waiting waiting);

  Parts parts_;
  PageWork work_;
  std::deque<Waiting> waiting_;
  bool running_ = false;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
