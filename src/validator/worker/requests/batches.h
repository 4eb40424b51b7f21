// Splits each QueryBatch into its queries, passes them to the tick, and combines their responses. The rules for a query
// are therefore the same in a batch and alone.
//
// Batches pay no fee, so they yield to payments: only a slice of their queries joins each tick. They also wait while
// the effects of earlier proofs pile up, which bounds the memory of a catch-up.
//
// Thread rule: one executor.
#pragma once

#include "net/fair_queue.h"
#include "tables/reader.h"
#include "worker/requests/bulk_budget.h"
#include "worker/state/page_work.h"
#include "worker/state/release.h"
#include "worker/state/shard_table.h"

namespace zef::worker {

class Batches {
 public:
  // All must outlive it.
  struct Parts {
    tables::TableReader& reader;
    const ShardTable& shards;
    BulkBudget& budget;  // for prefetching cold rows
    // Queues a query for the next tick. `follows`: the previous one was about the same account.
    std::function<void(Caller, protocol::Query, bool follows)> add;
    std::function<void(Caller, ByteView)> respond;
    std::function<bool()> admits_proofs;  // false while checkpoints have to free memory first
  };
  explicit Batches(Parts parts);

  // `bytes`: the length of the encoded batch.
  void ask(Caller caller, protocol::QueryBatch batch, std::size_t bytes);
  // Takes the response for a caller that has a `part`. It is durable and signed.
  void collect(Caller caller, ByteView answer);

 private:
  struct Open {
    Caller caller;
    std::size_t weight = 0;
    std::vector<Bytes> answers{};
    std::size_t missing = 0;
    std::size_t answer_bytes = 0;
  };
  using OpenBatches = std::map<std::uint64_t, Open>;  // by number
  Task<> feed(std::uint64_t number, protocol::QueryBatch batch, std::size_t bytes);
  Task<bool> wait_for_memory();
  Task<bool> prefetch_rows(Caller caller, const protocol::QueryBatch& batch);
  void finish(OpenBatches::iterator batch, const Bytes& answer);

  Parts parts_;
  PageWork work_;
  net::FairShares held_;  // KiB
  OpenBatches open_;
  std::uint64_t last_number_ = 0;
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::worker
