// Where questions about the past wait and are answered, in their order, beside everything else that a worker does. They
// are small, cost nothing, and their answers are large, so everything about them is bounded: how many wait and for how
// long, how many pages are read at a time, how much work they take in a turn (worker/page_work.h), and how many bytes
// of answers are on their way on one connection, which a balancer shares among all its clients. Beyond, the answer is
// Overloaded.
//
// Thread rule: one executor.
#pragma once

#include <deque>

#include "worker/bookkeeper.h"
#include "worker/history_reader.h"
#include "worker/release.h"

namespace zef::worker {

struct HistoryOptions {
  std::size_t queries_max = 256;                        // that wait, in each of the two queues
  Duration wait_max = std::chrono::seconds(2);          // before a page is begun, and again before it leaves
  std::size_t reads_max = 16;                           // pages at a time: each holds a few MiB
  std::size_t bytes_per_iteration = 64U << 10;          // of records and answers worked on
  std::size_t unsent_bytes_max = std::size_t{1} << 20;  // of a connection; pages are slowed while more wait there
  std::size_t page_bytes = page_bytes_max;              // of history and of epochs
};

class HistoryQueue {
 public:
  // What the desk needs from its worker.
  struct Worker {
    std::move_only_function<const OwnedShard*(protocol::ShardId)> shard;  // nullptr: it is not here
    std::move_only_function<void(Caller, const protocol::Answer&)> answer;
    std::move_only_function<std::uint64_t(net::ConnectionId)> unsent_bytes;
    std::move_only_function<void(Caller, ConfirmedAnswer)> sign = {};  // signs it, and answers with it
  };
  HistoryQueue(Executor& executor, ledger::SegmentCache& segments, Bookkeeper& books,
               const protocol::NetworkId& network, Worker worker, HistoryOptions options);

  // Answered later, or at once if too many wait.
  void ask(HistoryRead query);
  // All that was sent on some connection has left, or a connection has closed.
  void on_drained() { drained_.set(); }

 private:
  struct WaitingQuery {
    HistoryRead read;
    MonotonicTime asked;
  };
  void begin_next();
  Task<> serve(WaitingQuery request, std::uint64_t number);
  void confirm(const HistoryRead& read, const protocol::ExecutedPage& page);
  Task<bool> room_on(net::ConnectionId connection);

  Executor& executor_;
  ledger::SegmentCache& segments_;
  Bookkeeper& books_;
  const protocol::NetworkId& network_;
  Worker worker_;
  HistoryOptions options_;
  PageWork work_;
  // Balancers limit the pages of each client, but cannot tell which proofs need the history (C1). The two kinds
  // therefore wait separately and alternate, so that replayed proofs cannot displace pages.
  std::deque<WaitingQuery> pages_;
  std::deque<WaitingQuery> proofs_;
  std::size_t reading_ = 0;
  bool beginning_ = false;
  std::uint64_t last_number_ = 0;
  MonotonicTime next_page_{};  // from then on, one page may leave on a full connection
  Event drained_;
  TaskScope scope_;  // last: its tasks use all of the above
};

}  // namespace zef::worker
