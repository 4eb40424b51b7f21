// Reads the executed requests of many accounts of one shard from its books, with a few ranged GETs in parallel. Workers
// use it for their own books, and catch-ups for published ones, so the books are not trusted.
//
// Thread rule: one executor. The shelf must outlive the tasks.
#pragma once

#include <functional>
#include <memory>

#include "base/executor.h"
#include "base/task.h"
#include "books/book.h"

namespace zef::books {

// The books of one shard.
struct Shelf {
  Executor& executor;
  protocol::ShardId shard;
  std::vector<std::shared_ptr<const Index>> books;  // oldest first
  std::function<Task<Result<Bytes>>(std::size_t book, store::Range)> read;
  std::function<Error(std::size_t book, Error)> name_error;
  std::function<Task<>()> yield;  // awaited before each block is parsed
};

// Consecutive requests of one account.
struct RequestRun {
  protocol::Uid account;
  protocol::SequenceNumber end;  // after the last of them
  std::vector<Certified> executed{};

  // Adds what continues the history, and ignores anything else. Returns whether it was added.
  bool extend(Certified next);
};

// Extends the histories, which ascend by account and have no requests yet. The work is bounded, so later accounts may get a part or nothing.
// The first one grows if the books continue it.
Task<Result<void>> read_histories(const Shelf& shelf, std::span<RequestRun> histories);

// As few proofs as possible, of at most `bytes_max` in all unless there is only one.
[[nodiscard]] std::vector<protocol::Proof> proofs_of(const protocol::NetworkId& network,
                                                     std::span<const RequestRun> histories, std::size_t bytes_max);

}  // namespace zef::books
