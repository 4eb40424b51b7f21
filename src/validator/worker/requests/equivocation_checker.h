// Detects equivocation in proofs of requests that shards no longer hold in memory, by comparing them with the history.
// Two certified requests with one sequence number are evidence against validators (C5). The check is best effort: the
// client does not wait for it, and proofs are dropped when the queue is full.
//
// Thread rule: one executor.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "worker/requests/history_reader.h"
#include "worker/state/book_access.h"

namespace zef::worker {

class EquivocationChecker {
 public:
  static constexpr std::size_t proofs_max = 64;  // in the queue

  struct Parts {
    Executor& executor;
    BookAccess& books;
    const protocol::Network& network;
    ShardTable& shards;
    // Called if the account executed a different request at this sequence number.
    std::function<void(std::shared_ptr<const protocol::Proof>, protocol::SequenceNumber)> on_equivocation;
  };
  explicit EquivocationChecker(Parts parts) : parts_(std::move(parts)), work_(parts_.executor, bytes_per_iteration) {}

  // `end` is the next WAL record number. The account's row must be working or pinned.
  void compare(std::shared_ptr<const protocol::Proof> proof, ledger::RecordNumber end);

 private:
  static constexpr std::size_t bytes_per_iteration = 16U << 10;
  struct Waiting {
    std::shared_ptr<const protocol::Proof> proof;
    ledger::RecordNumber end = 0;
    std::uint64_t executed = 0;  // the account's request count, copied because its row may cool
  };
  Task<> run();
  Task<> compare_with_history(Waiting waiting);

  Parts parts_;
  PageWork work_;
  std::deque<Waiting> waiting_;
  bool running_ = false;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
