// Queues history queries and serves them in order, between ticks. They are small and free, but their responses are
// large. HistoryOptions therefore bounds the queue length, waiting time, concurrent reads, work per iteration
// (worker/state/page_work.h), and unsent bytes per connection, which all clients of a balancer share. Excess queries are
// refused as Overloaded.
//
// QueryHistories is a bulk query, and waits for the worker's BulkBudget instead of this queue. Payments need the pages
// of one account, so those have a budget of their own, which bulk queries cannot spend. An address that has spent its
// share gets short pages, and waits only for a proof that no short page holds.
//
// Thread rule: one executor.
#pragma once

#include <deque>

#include "worker/requests/bulk_budget.h"
#include "worker/requests/history_reader.h"
#include "worker/state/book_access.h"
#include "worker/state/release.h"

namespace zef::worker {

struct HistoryOptions {
  std::size_t queries_max = 256;                        // in each of the two queues
  Duration wait_max = std::chrono::seconds(2);          // before a page is read, and again before it is sent
  std::size_t reads_max = 16;                           // pages at a time: each holds a few MiB
  std::size_t bytes_per_iteration = 64U << 10;          // of records and responses processed
  std::size_t unsent_bytes_max = std::size_t{1} << 20;  // per connection; above this, pages are throttled
  std::size_t page_bytes = page_bytes_max;              // of history and of epochs
  BulkOptions bulk{};
  BulkOptions pages{};  // only their bytes are counted
};

class HistoryQueue {
 public:
  // All must outlive the queue.
  struct Parts {
    Executor& executor;
    BookAccess& books;
    const protocol::NetworkId& network;
    const ShardTable& shards;
    BulkBudget& budget;
    std::function<std::size_t(Caller, const protocol::Answer&)> answer;  // returns the bytes sent
    std::function<std::uint64_t(net::ConnectionId)> unsent_bytes;
    std::function<void(Caller, ConfirmedAnswer)> sign;  // signs and sends the response
    std::function<ledger::RecordNumber()> durable;      // the records below it may leave the worker
  };
  HistoryQueue(Parts parts, HistoryOptions options) : parts_(std::move(parts)), options_(options) {}

  // Queues the query, or refuses it if the queue is full.
  void ask(HistoryRead query);
  // Call when a connection has drained its send buffer or closed.
  void on_drained() { drained_.set(); }

 private:
  struct WaitingQuery {
    HistoryRead read;
    MonotonicTime asked;
  };
  void begin_next();
  Task<> serve(WaitingQuery request, std::uint64_t number);
  Task<> serve_within(BulkBudget& budget, HistoryRead read);
  Task<protocol::Answer> read_page(WaitingQuery request, std::uint64_t number, bool is_funded, std::size_t& gets);
  void confirm(const HistoryRead& read, const protocol::ExecutedPage& page);
  Task<bool> wait_for_space(net::ConnectionId connection);

  Parts parts_;
  HistoryOptions options_;
  BulkBudget page_budget_{parts_.executor, options_.pages};
  PageWork work_{parts_.executor, options_.bytes_per_iteration};
  // Balancers limit the pages of each client, but cannot tell which proofs (C1) or batches need the history. The two kinds
  // therefore wait separately and alternate, so that replayed proofs cannot displace pages.
  std::deque<WaitingQuery> pages_;
  std::deque<WaitingQuery> proofs_;
  std::size_t reading_ = 0;
  bool proofs_are_next_ = true;
  bool beginning_ = false;
  std::uint64_t last_number_ = 0;
  MonotonicTime next_page_{};  // when the next page may be sent on a full connection
  Event drained_{parts_.executor};
  TaskScope scope_;  // last: its tasks use all of the above
};

}  // namespace zef::worker
